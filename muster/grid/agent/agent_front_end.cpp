#include "muster/grid/agent/agent_front_end.hpp"

#include <chrono>
#include <utility>
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/front_end/exchanges.hpp"
#include "muster/grid/node/protocol/condition.hpp"

namespace muster::grid::agent {
namespace {

/// How long requests wait for the agent's own replica after a reload. A starting replica waits up to 15 s for the
/// agents.
constexpr duration replica_start_time_max = std::chrono::seconds{16};
constexpr duration replica_poll_interval = std::chrono::milliseconds{50};
constexpr duration hang_check_interval = std::chrono::seconds{1};

bool reads(const daemon::http_request& request, std::string_view path) {
  return request.method == "GET" && request.target.substr(0, request.target.find('?')) == path;
}

bool is_for_metrics(const daemon::http_request& request) { return reads(request, "/metrics"); }

/// Returns a sink that passes a replica's answer to the client unchanged.
agent_driver::call_sink relay_to(const std::shared_ptr<daemon::http_exchange>& exchange) {
  return [exchange, is_stream = false](result<services::agents::http_answer> answer) mutable {
    if (answer && answer->is_event) {
      is_stream = true;
      return exchange->send_event(std::make_shared<const std::string>(std::move(answer->body)));
    }
    if (is_stream) return false;  // dropping the exchange ends the stream
    if (!answer) {
      front_end::json_responder_of(exchange)(front_end::api::to_response(answer.error()));
      return false;
    }
    daemon::http_response out{answer->status, std::move(answer->content_type), std::move(answer->body)};
    for (auto& [name, value] : answer->headers) out.headers.emplace_back(std::move(name), std::move(value));
    exchange->respond(std::move(out));
    return false;
  };
}

}  // namespace

agent_front_end::agent_front_end(agent_driver& agent, const std::string& name, const daemon::agent_settings& settings,
                                 replica_front_end collocated, std::function<daemon::http_response()> metrics,
                                 std::function<std::vector<std::string>()> own_problems)
    : agent_{agent},
      collocated_{std::move(collocated)},
      metrics_{std::move(metrics)},
      own_problems_{std::move(own_problems)},
      backend_{agent, settings},
      consul_{backend_, {name, settings.services.datacenter, settings.address}, strand_} {
  strand_.at_turn_end([this] {
    is_awake_ = false;
    strand_.wake_at(consul_.turn());
  });
}

void agent_front_end::wake() {
  if (!is_awake_.exchange(true)) strand_.post([] {});
}

void agent_front_end::take(const std::shared_ptr<daemon::http_exchange>& exchange, bool uses_tls) {
  const auto& request = exchange->request();
  const bool is_for_consul = front_end::is_for_consul(request.target);
  const auto refuse = [&](const error& cause) {
    front_end::responder_of(exchange)(front_end::api::to_response(cause));
  };
  if (!is_for_consul && !request.target.starts_with("/api/") && !is_for_metrics(request)) {
    return refuse({errc::not_found, "unknown path; this agent serves /ui/, /health, /metrics, /api/v1/ and /v1/"});
  }
  auto sender = front_end::sender_of(request, backend_.rules(), uses_tls);
  if (!sender) return refuse(sender.error());
  if (!is_for_consul) return take_api(exchange, *sender);
  const auto posted =
      strand_.try_post([this, exchange, sender = *std::move(sender)] { consul_.take(exchange, sender); });
  if (!posted) refuse(posted.error());
}

void agent_front_end::take_api(const std::shared_ptr<daemon::http_exchange>& exchange,
                               const front_end::api::credentials& sender) {
  const auto& request = exchange->request();
  if (is_for_metrics(request)) {
    const auto user = backend_.judge(sender, front_end::api::right::read);
    return user ? exchange->respond(metrics_()) : front_end::json_responder_of(exchange)(user.error());
  }
  const auto wanted = front_end::api::read_instance_request({request.method, request.target});
  if (wanted && !*wanted) return front_end::json_responder_of(exchange)(front_end::api::to_response(wanted->error()));
  // Handle registrations and edits of this agent's own instances here. Forward other edits, because their instance may
  // be registered in the replicas' database.
  const bool is_own = wanted && (std::holds_alternative<catalog::register_instance>((*wanted)->edits.front()) ||
                                 agent_.current()->snapshot.local.instances.get((*wanted)->id) != nullptr);
  if (is_own) return edit(exchange, sender, **wanted);
  is_for_own_replica(request, sender) ? give_to_replica(exchange, sender) : pass_on(exchange, sender);
}

bool agent_front_end::is_for_own_replica(const daemon::http_request& request,
                                         const front_end::api::credentials& sender) const {
  if (!collocated_.take) return false;
  if (collocated_.is_from_root(request, sender)) return true;
  const auto known = agent_.current();
  if (!collocated_.is_empty()) return !known->is_own_replica_silent || !known->has_source;
  // A replica without data can only answer with an error, so use it only if no other replica is reachable.
  return !collocated_.has_lost_database() && !known->has_source && !reads(request, "/api/v1/services");
}

void agent_front_end::give_to_replica(const std::shared_ptr<daemon::http_exchange>& exchange,
                                      const front_end::api::credentials& sender) {
  const bool may_wait =
      agent_.has_resumed() && !collocated_.is_empty() && strand_.now() < opened_at_ + replica_start_time_max;
  if (may_wait && !collocated_.knows_services()) {
    strand_.post([this, exchange, sender] {
      strand_.at(strand_.now() + replica_poll_interval,
                 [this, exchange, sender] { give_to_replica(exchange, sender); });
    });
    return;
  }
  collocated_.take(exchange, sender);
  strand_.post([this, pending = std::weak_ptr{exchange}] { fail_if_replica_hangs(pending, strand_.now()); });
}

void agent_front_end::fail_if_replica_hangs(const std::weak_ptr<daemon::http_exchange>& pending, instant responded_at) {
  const auto exchange = pending.lock();
  if (!exchange || !exchange->is_open()) return;
  if (const auto known = agent_.current(); !known->is_own_replica_silent || !known->has_source) {
    responded_at = strand_.now();
  }
  if (strand_.now() >= responded_at + node::protocol::disk_timeout) {
    return front_end::json_responder_of(exchange)(front_end::api::to_response(
        {errc::outcome_unknown, "the replica on this machine has not responded; its disk may hang"}));
  }
  strand_.at(strand_.now() + hang_check_interval,
             [this, pending, responded_at] { fail_if_replica_hangs(pending, responded_at); });
}

void agent_front_end::edit(const std::shared_ptr<daemon::http_exchange>& exchange,
                           const front_end::api::credentials& sender, const front_end::api::instance_request& wanted) {
  const auto done = front_end::json_responder_of(exchange);
  if (const auto user = backend_.judge(sender, front_end::api::right::register_services); !user) {
    return done(user.error());
  }
  front_end::api::carry_out(wanted, std::bind_front(&agent_backend::edit_here, &backend_, sender), done);
}

void agent_front_end::pass_on(const std::shared_ptr<daemon::http_exchange>& exchange,
                              const front_end::api::credentials& sender) {
  const auto send = [this, exchange, sender](std::string body) {
    const auto& request = exchange->request();
    backend_.pass_on(sender, {request.method, request.target, std::move(body)},
                     with_own_problems(sink_for(exchange, sender)));
  };
  // Check the caller's rights before reading the body, so that an unauthorized caller can neither fill the agent's
  // memory nor cause traffic to the replica.
  const bool is_read = exchange->request().method == "GET";
  const auto user =
      backend_.judge(sender, is_read ? front_end::api::right::read : front_end::api::right::register_services);
  if (!user) {
    return front_end::json_responder_of(exchange)(
        front_end::api::with_token_file(user.error(), collocated_.token_file, sender));
  }
  is_read ? send(/*body=*/{}) : exchange->read_body(send);
}

agent_driver::call_sink agent_front_end::with_own_problems(agent_driver::call_sink sink) const {
  return [&agent = agent_, own_problems = own_problems_,
          sink = std::move(sink)](result<services::agents::http_answer> answer) {
    if (!answer && answer.error().code == errc::unavailable && !agent.current()->has_source) {
      const auto found = own_problems();
      answer.error().message =
          "this agent reaches no replica: " + (found.empty() ? "none answers" : registry::join_truncated(found, "; "));
    }
    return sink(std::move(answer));
  };
}

agent_driver::call_sink agent_front_end::sink_for(const std::shared_ptr<daemon::http_exchange>& exchange,
                                                  const front_end::api::credentials& sender) const {
  if (collocated_.take && reads(exchange->request(), "/api/v1/caller")) {
    return [exchange, sender, file = collocated_.token_file](const result<services::agents::http_answer>& answer) {
      const auto relayed =
          answer ? front_end::api::response{answer->status, answer->body} : front_end::api::to_response(answer.error());
      front_end::json_responder_of(exchange)(front_end::api::with_token_file(relayed, file, sender));
      return false;
    };
  }
  if (!reads(exchange->request(), "/api/v1/services")) return relay_to(exchange);
  return [&agent = agent_, exchange](result<services::agents::http_answer> answer) {
    const auto known = agent.current();
    const auto& view = known->snapshot.services;
    // Do not fall back to the agent's own list if it has no data at all: an empty list would wrongly say that no
    // services exist.
    const bool knows_nothing = !known->facts && view.by_name.empty();
    const bool needs_own_list = !answer || (answer->status == 200 && known->is_stale);
    if (knows_nothing || !needs_own_list) return relay_to(exchange)(std::move(answer));
    front_end::json_responder_of(exchange)(front_end::api::list_stale_services(view, exchange->request().target));
    return false;
  };
}

}  // namespace muster::grid::agent
