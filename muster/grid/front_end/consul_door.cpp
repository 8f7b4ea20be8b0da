#include "muster/grid/front_end/consul_door.hpp"

#include <chrono>

namespace muster::front_end {

api::responder consul_door::responder_of(const std::shared_ptr<os::http_exchange>& exchange) {
  return [exchange](api::response answer) {
    auto plain = consul::as_plain_text(std::move(answer));
    exchange->respond({plain.status, "text/plain; charset=utf-8", std::move(plain.body)});
  };
}

void consul_door::take(const std::shared_ptr<os::http_exchange>& exchange, api::credentials sender) {
  const auto& request = exchange->request();
  auto routed = consul::route({request.method, request.target}, replica_.settings.services.datacenter);
  if (!routed) return responder_of(exchange)(routed.error());
  const auto needed = routed->right;
  if (needed == api::right::none) return read_consistently(exchange, routed->read);
  const auto token = routed->token.empty() ? request.header("x-consul-token") : routed->token;
  if (!token.empty()) sender.authorization = fmt::format("Bearer {}", token);
  gatekeeper_.admit(
      sender, needed, [this, exchange, sender, known = *std::move(routed)](const api::gatekeeper::admission& user) {
        if (!user) return responder_of(exchange)(user.error());
        if (!known.edit_from) return read_consistently(exchange, known.read);
        // From here on, an edit uses nothing that belongs to the strand.
        exchange->read_body([this, exchange, sender, name = user->name, edit_from = known.edit_from](std::string body) {
          const auto wanted = edit_from(body);
          const auto done = responder_of(exchange);
          if (wanted && replica_.service.current()->role == replication::role::slave) {
            return forward(sender, {exchange->request().method, exchange->request().target, std::move(body)}, *wanted,
                           done);
          }
          edit(api::requester_of(name, sender), wanted, done);
        });
      });
}

void consul_door::take_forwarded(const registry::requester& caller, const api::request& asked,
                                 const api::responder& done) const {
  const auto routed = consul::route(asked, replica_.settings.services.datacenter);
  if (!routed) return done(routed.error());
  edit(caller,
       routed->edit_from ? routed->edit_from(asked.body) : fail(errc::invalid_argument, "a slave answers reads itself"),
       done);
}

void consul_door::confirm(const api::responder& done) const {
  replica_.service.barrier([done](const result<replication::serial>& proof) {
    done(proof ? api::response{} : consul::refusal_of(proof.error()));
  });
}

void consul_door::read_consistently(const std::shared_ptr<os::http_exchange>& exchange, const consul::query& asked) {
  if (!asked.needs_master) return read(exchange, asked);
  // A master takes requests only from active slaves, and these have all that it has acknowledged. So the refusal of
  // release 0.2.0, which knows no such request, is a confirmation too.
  const auto on_answer = [this, exchange, asked](const api::response& answer) {
    if (answer.status != 200 && answer.status != 400 && answer.status != 403) return responder_of(exchange)(answer);
    strand_.post([this, exchange, asked] { read(exchange, asked); });
  };
  if (replica_.service.current()->role == replication::role::master) return confirm(on_answer);
  to_master_(/*sender=*/{}, {"GET", "/v1/status/leader"}, on_answer);
}

void consul_door::read(const std::shared_ptr<os::http_exchange>& exchange, const consul::query& asked) {
  const auto state = replica_.service.current();
  if (!state->knows_services) {
    strand_.at(strand_.now() + std::chrono::milliseconds{50}, [this, exchange, asked] { read(exchange, asked); });
    return;
  }
  auto respond = [exchange, &service = replica_.service](const result<consul::query_table::answer>& answer) {
    if (!answer) return responder_of(exchange)(consul::refusal_of(answer.error()));
    const auto staleness = std::chrono::duration_cast<std::chrono::milliseconds>(service.staleness());
    // ppconsul needs exactly this spelling.
    exchange->respond({200,
                       "application/json",
                       /*body=*/{},
                       {{"X-Consul-Index", std::to_string(answer->index)},
                        {"X-Consul-Knownleader", answer->knows_master ? "true" : "false"},
                        {"X-Consul-Lastcontact", std::to_string(staleness.count())}},
                       answer->body});
  };
  consul::query_table::caller from{std::move(respond), [client = exchange.get()] { return client->is_open(); }};
  if (queries_.handle_query(asked, std::move(from), state, strand_.now())) exchange->watch_client();
}

void consul_door::edit(const registry::requester& caller, const result<catalog::service_edit>& wanted,
                       const api::responder& done) const {
  if (!wanted) return done(consul::refusal_of(wanted.error()));
  replica_.service.instances().edit(caller, *wanted, consul::answer_with(done, *wanted));
}

void consul_door::forward(const api::credentials& sender, const api::request& asked,
                          const catalog::service_edit& wanted, const api::responder& done) const {
  if (!services::is_renewal(replica_.service.current()->view.state, wanted)) return to_master_(sender, asked, done);
  // A renewal succeeds even if the master is gone or silent: the next one grants a full TTL. But a master that lives
  // would let the check expire. An exchange takes only its first response.
  const auto answer_alone = [&service = replica_.service, done] {
    done(service.current()->is_cut_off
             ? api::to_response({errc::unavailable, "this replica does not reach the master; renew at another one"})
             : api::response{});
  };
  const auto patience = strand_.at(strand_.now() + std::chrono::seconds{1}, answer_alone);
  to_master_(sender, asked, [this, patience, answer_alone, done](const api::response& answer) {
    strand_.cancel(patience);
    // A master that cannot acknowledge changes still confirms renewals, unless the status is such a change.
    const auto state = replica_.service.current();
    const bool is_masters_word = state->phase == replication::phase::active && !state->is_writable();
    answer.status < 500 || is_masters_word ? done(answer) : answer_alone();
  });
}

}  // namespace muster::front_end
