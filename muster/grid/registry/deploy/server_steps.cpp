#include "muster/grid/registry/deploy/server_steps.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/services/problems/redaction.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <IceGrid/Descriptor.h>

namespace muster::grid::registry {
namespace {

std::int64_t last_failure_time(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  return reported != nullptr ? reported->status.condition.last_failure.time_ms : 0;
}

void fail_soon(replica_runtime& replica, const std::string& message, const admin_answer<void>& answer) {
  replica.strand().post([answer, message] { answer(registry::refuse({errc::conflict, message})); });
}

void explain_failure(replica_runtime& replica, const std::string& server, const error& cause, std::int64_t since_ms,
                     const admin_answer<void>& answer) {
  const auto state = replica.current();
  const auto* reported = state->nodes.servers.find(server);
  const auto found =
      reported != nullptr ? services::problems::examine_server(*reported) : services::problems::findings{};
  if (found.empty()) {
    const auto message = fmt::format("server '{}' does not serve: {}", server, cause.message);
    return fail_with_last_lines(replica, server, message, since_ms, answer);
  }
  const auto& [kind, summary, secret_detail] = found.front();
  const auto& failure = reported->status.condition.last_failure;
  if (kind == services::problems::kind::server_check_failed) {
    return fail_with_last_lines(replica, server, summary, failure.time_ms, answer);
  }
  // The problem of a failed process includes its output, once the node has read that.
  const bool is_complete = kind == services::problems::kind::installation_failed || !failure.output.empty();
  is_complete ? fail_soon(replica, services::problems::write_failure({summary, secret_detail}), answer)
              : fail_with_last_lines(replica, server, summary, /*since_ms=*/0, answer);
}

/// Returns a message if the server fails its check, or has failed after `failure_time_ms` (by its node's clock).
/// Otherwise returns an empty string.
std::string failure_since(const published_state& state, const std::string& server, std::int64_t failure_time_ms) {
  const auto* reported = state.nodes.servers.find(server);
  if (reported == nullptr) return {};
  const auto& condition = reported->status.condition;
  const auto& cause =
      condition.last_failure.time_ms > failure_time_ms ? condition.last_failure.cause : condition.check_failure;
  return cause.empty() ? "" : fmt::format("server '{}' has failed after its update: {}", server, cause);
}

struct server_batch : std::enable_shared_from_this<server_batch> {
  void advance() {
    constexpr std::size_t running_max = 256;
    for (; outcome && running < running_max && next < servers.size(); ++running) {
      step(servers[next++], [self = shared_from_this()](const admin_result<void>& stepped) {
        self->strand->post([self, stepped] {
          if (self->outcome) self->outcome = stepped;
          --self->running;
          self->advance();
        });
      });
    }
    if (running == 0) answer(outcome);
  }

  executor* strand{};
  std::vector<std::string> servers;
  server_step step;
  admin_answer<void> answer;
  admin_result<void> outcome;
  std::size_t next{0};
  std::size_t running{0};
};

}  // namespace

bool runs_or_fails(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  if (reported == nullptr) return false;
  if (!services::problems::examine_server(*reported).empty()) return true;
  return reported->status.pid != 0 && reported->status.state != node::protocol::server_state::deactivating;
}

bool serves(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  if (reported == nullptr || is_down(state, reported->node)) return false;
  const auto& status = reported->status;
  return status.state == node::protocol::server_state::active && !status.condition.awaits_check &&
         status.condition.check_failure.empty();
}

bool is_outdated(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  return reported != nullptr && node::protocol::says_server_is_outdated(reported->status.warning);
}

std::string_view service_name_of(const catalog::descriptor::server_entry& server) {
  std::string_view name;
  for (const auto& property : server.server->propertySet.properties) {
    if (property.name == "Muster.Service.Name") name = property.value;
  }
  return name;
}

bool is_member(const published_state& state, const std::string& server) {
  const auto* deployed = state.view.state.find_server(server);
  if (deployed == nullptr) return false;
  if (!service_name_of(deployed->entry).empty()) return true;
  const auto& adapters = state.view.state.find_application(deployed->application->text())->owned->adapters;
  return std::ranges::any_of(
      adapters, [&](const auto& adapter) { return adapter.server == server && !adapter.replica_group.empty(); });
}

bool should_run(const published_state& state, const std::string& server, bool was_running, bool is_wanted) {
  const auto* deployed = state.view.state.find_server(server);
  if (deployed == nullptr) return false;
  const auto& mode = deployed->entry.server->activation;
  return mode == "always" || (was_running && mode != "session") || (is_wanted && mode == "on-demand");
}

bool is_down(const published_state& state, const std::string& node) {
  const auto* found = state.nodes.activity.nodes.find(node);
  return found == nullptr || found->presence == locator::node_presence::silent;
}

bool is_drained(const published_state& state, const std::string& node) {
  const auto* found = state.nodes.nodes.find(node);
  return found != nullptr && found->condition.is_drained;
}

bool has_failing_disk(const published_state& state, const std::string& node) {
  const auto* found = state.nodes.nodes.find(node);
  return found != nullptr && found->condition.daemon.has_failing_disk();
}

void check_next_start(replica_runtime& replica, const catalog::descriptor::server_entry& next,
                      const admin_answer<void>& answer) {
  const auto conclude = [&strand = replica.strand(), answer, id = next.id, node = next.node](result<void> checked) {
    if (!checked) {
      checked.error().message.insert(
          0,
          fmt::format("server '{}' was left running, because its replacement cannot start on node '{}': ", id, node));
    }
    strand.post([answer, checked] { answer(checked ? admin_result<void>{} : registry::refuse(checked.error())); });
  };
  const auto state = replica.current();
  if (!serves(*state, next.id)) return conclude({});
  const auto* node = state->nodes.nodes.find(next.node);
  if (node == nullptr) return conclude(fail(errc::unavailable, "the node is down"));
  // The plan may hold secrets, so it goes only to a node that may run programs.
  if (!node->may_run_programs) {
    return conclude(fail(errc::unavailable, "the node's certificate does not allow it to run programs"));
  }
  auto plan = catalog::descriptor::make_plan(next, node->facts, state->nodes.owner_of(next.id));
  if (!plan) return conclude(fail(plan.error()));
  replica.nodes().send(next.node, node::protocol::check_start{*std::move(plan)}, [conclude](const auto& outcome) {
    conclude(outcome ? result<void>{} : fail(outcome.error().cause));
  });
}

void withdraw(replica_runtime& replica, const std::string& server, duration delay, const std::function<void()>& then) {
  const auto state = replica.current();
  auto& strand = replica.strand();
  const auto* reported = state->nodes.servers.find(server);
  if (reported == nullptr || !is_member(*state, server)) {
    strand.post(then);
    return;
  }
  replica.nodes().send(reported->node, node::protocol::withdraw_server{server, delay},
                       [&strand, then](const deployment::request_outcome&) { strand.post(then); });
}

void reinstate(replica_runtime& replica, const std::string& server, const std::function<void()>& then) {
  if (!serves(*replica.current(), server)) {
    replica.strand().post(then);
    return;
  }
  const auto finish = [then](const auto&) { then(); };
  await_ready(replica, server, /*stable_time=*/{}, [=, &replica](const auto&) {
    const auto state = replica.current();
    if (!serves(*state, server) || !state->nodes.servers.find(server)->status.condition.is_withdrawn) return then();
    // `await_ready` ends a withdrawal only after its delay. A withdrawal without a delay cancels what is left of that.
    withdraw(replica, server, /*delay=*/{},
             [=, &replica] { await_ready(replica, server, /*stable_time=*/{}, finish); });
  });
}

void await_ready(replica_runtime& replica, const std::string& server, duration stable_time,
                 const admin_answer<void>& answer) {
  const auto since_ms = last_failure_time(*replica.current(), server);
  const auto conclude = [=, &replica](const deployment::request_outcome& outcome) {
    if (!outcome && outcome.error().cause.code != errc::conflict) {  // `conflict`: the server is already active
      return explain_failure(replica, server, outcome.error().cause, since_ms, answer);
    }
    replica.strand().post([=, &replica] { observe(replica, server, stable_time, answer); });
  };
  const auto state = replica.current();
  const auto* deployed = state->view.state.find_server(server);
  if (deployed == nullptr) return conclude({});
  replica.nodes().send(deployed->entry.node, node::protocol::await_server_ready{server}, conclude);
}

void observe(replica_runtime& replica, const std::string& server, duration stable_time,
             const admin_answer<void>& answer) {
  const auto passed = replica.current();
  const auto* reported = passed->nodes.servers.find(server);
  if (stable_time == duration{} || reported == nullptr || !reported->status.is_enabled) return answer({});
  const auto since = last_failure_time(*passed, server);
  const auto find_failure = [&replica, server, node = reported->node, since] {
    const auto state = replica.current();
    return is_down(*state, node) ? fmt::format("node '{}' of server '{}' has gone down", node, server)
                                 : failure_since(*state, server, since);
  };
  auto& strand = replica.strand();
  const auto pid = reported->status.pid;
  const auto conclude = [=, &replica, &strand](const result<void>& waited) {
    const auto failure = find_failure();
    if (!failure.empty()) return fail_with_last_lines(replica, server, failure, since, answer);
    // Finally wait for one more passing health check (`await_ready`). The server may have just begun to fail, which its
    // node reports only after several failed checks.
    const auto state = replica.current();
    const auto* latest = state->nodes.servers.find(server);
    if (waited && latest != nullptr && pid != 0 && latest->status.pid == pid) {
      return await_ready(replica, server, /*stable_time=*/{}, answer);
    }
    strand.post([answer, waited] { answer(waited ? admin_result<void>{} : registry::refuse(waited.error())); });
  };
  replica.nodes().waiters().add([find_failure] { return !find_failure().empty(); }, strand.now() + stable_time,
                                conclude);
}

void fail_with_last_lines(replica_runtime& replica, const std::string& server, const std::string& message,
                          std::int64_t since_ms, const admin_answer<void>& answer) {
  const auto state = replica.current();
  const auto* reported = state->nodes.servers.find(server);
  if (reported == nullptr || is_down(*state, reported->node)) return fail_soon(replica, message, answer);
  const auto conclude = [=, &replica](const deployment::request_outcome& read) {
    const auto* chunk = read ? std::get_if<node::protocol::file_chunk>(&*read) : nullptr;
    std::string lines = chunk != nullptr ? chunk->text : "";
    // Prefer the output in the node's failure report, because after a crash the lines just read may come from the
    // restarted process.
    const auto latest = replica.current();
    if (const auto* now = latest->nodes.servers.find(server); now != nullptr) {
      const auto& failure = now->status.condition.last_failure;
      if (failure.time_ms > since_ms) lines = failure.output;
    }
    fail_soon(replica, services::problems::write_failure({message, services::problems::output_detail(lines)}), answer);
  };
  const node::protocol::file_read read{node::protocol::file_kind::log, std::string{node::protocol::last_lines_log}};
  replica.nodes().send(reported->node, node::protocol::inspect{server, read}, conclude);
}

void for_all_servers(std::vector<std::string> servers, server_step step, admin_answer<void> answer, executor& strand) {
  const auto batch = std::make_shared<server_batch>();
  batch->strand = &strand;
  batch->servers = std::move(servers);
  batch->step = std::move(step);
  batch->answer = std::move(answer);
  strand.post([batch] { batch->advance(); });
}

}  // namespace muster::grid::registry
