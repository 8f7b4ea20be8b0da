#include "muster/grid/front_end/consul_front_end.hpp"

#include <algorithm>
#include <chrono>

namespace muster::grid::front_end {
namespace {

constexpr duration held_retry_interval = std::chrono::milliseconds{50};
constexpr std::string_view plain_text_type = "text/plain; charset=utf-8";

daemon::http_response to_http(const consul::query_table::answer& answer, const consul_backend::freshness& age,
                              bool is_text) {
  const auto since_contact = std::chrono::duration_cast<std::chrono::milliseconds>(age.since_contact);
  daemon::http_response out{answer.status, std::string{is_text ? plain_text_type : "application/json"}, /*body=*/{}};
  out.shared_body = answer.body;
  out.headers.reserve(3);
  // Keep the capitalisation of these headers, because the client library ppconsul compares it exactly.
  out.headers.emplace_back("X-Consul-Index", std::to_string(answer.index));
  out.headers.emplace_back("X-Consul-Knownleader", answer.knows_master ? "true" : "false");
  out.headers.emplace_back("X-Consul-Lastcontact", std::to_string(since_contact.count()));
  if (!answer.header.first.empty()) out.headers.push_back(answer.header);
  if (age.is_stale) out.headers.emplace_back("X-Muster-Stale", "true");
  return out;
}

}  // namespace

api::responder consul_front_end::responder_of(const std::shared_ptr<daemon::http_exchange>& exchange) {
  return [exchange](api::response answer) {
    auto plain = consul::as_plain_text(std::move(answer));
    const bool is_json = plain.status == 200 && !plain.body.empty();
    daemon::http_response out{plain.status, std::string{is_json ? "application/json" : plain_text_type},
                              std::move(plain.body)};
    if (out.status == 405) out.headers = {{"Allow", std::string{consul::allowed_methods(exchange->request().target)}}};
    exchange->respond(std::move(out));
  };
}

void consul_front_end::take(const std::shared_ptr<daemon::http_exchange>& exchange, api::credentials sender) {
  const auto& request = exchange->request();
  auto routed = consul::route({request.method, request.target}, self_.datacenter);
  if (!routed) return responder_of(exchange)(routed.error());
  const auto needed = routed->right;
  if (needed == api::right::none) return serve(exchange, sender, /*user=*/{}, *std::move(routed));
  const auto token = routed->token.empty() ? request.header("x-consul-token") : routed->token;
  if (!token.empty()) sender.authorization = fmt::format("Bearer {}", token);
  sender.renews_check = routed->renews_check;
  backend_.admit(
      sender, needed,
      [this, exchange, sender, known = *std::move(routed)](const api::authenticator::admission& user) mutable {
        user ? serve(exchange, sender, *user, std::move(known)) : responder_of(exchange)(user.error());
      });
}

void consul_front_end::serve(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
                             const api::principal& user, consul::routed_request routed) {
  if (routed.is_reload) return backend_.reload(responder_of(exchange));
  if (!routed.node_to_forget.empty()) {
    return backend_.administer(sender, user.name,
                               {"DELETE", "/api/v1/nodes/" + api::percent_encode(routed.node_to_forget)},
                               [done = responder_of(exchange)](const api::response& answer) {
                                 done(answer.status == 200 ? api::response{} : answer);
                               });
  }
  if (routed.edit_from) {
    // Read the body and apply the edit. The callback may run on any thread, because it uses no state of the strand.
    return exchange->read_body(
        [&backend = backend_, exchange, sender, user = user.name, edit_from = routed.edit_from](std::string body) {
          const auto wanted = edit_from(body);
          const auto done = responder_of(exchange);
          if (!wanted) return done(consul::refusal_of_body(wanted.error()));
          backend.edit(sender, user, {exchange->request().method, exchange->request().target, std::move(body)}, *wanted,
                       done);
        });
  }
  // Watch for a disconnect. Otherwise the request of a caller that has gone would keep restarting a failing program.
  if (routed.read.wakes) exchange->watch_client();
  const auto from = std::make_shared<const reader>(exchange, sender, user, routed.right);
  if (!routed.read.needs_master) return read(from, std::move(routed.read), strand_.now());
  backend_.confirm([this, from, asked = routed.read](const api::response& answer) {
    if (answer.status != 200) return responder_of(from->exchange)(answer);
    strand_.post([this, from, asked] { read(from, asked, strand_.now()); });
  });
}

bool consul_front_end::keeps_serving(const reader& from) const {
  const auto user = from.needed == api::right::none ? from.user : backend_.recheck(from.sender, from.user, from.needed);
  if (!user) responder_of(from.exchange)(user.error());
  return user && from.exchange->is_open();
}

void consul_front_end::read(const std::shared_ptr<const reader>& from, consul::query asked, instant arrival) {
  const auto& exchange = from->exchange;
  auto is_ready = backend_.can_answer(asked);
  if (asked.wakes && is_ready.value_or(false)) is_ready = wake_service(asked, arrival);
  if (!is_ready) return responder_of(exchange)(consul::refusal_of(is_ready.error()));
  if (!*is_ready) {
    held_.push_back({from, std::move(asked), arrival});
    return;
  }
  auto respond = [this, from, is_text = asked.wanted.wants_text](const result<consul::query_table::answer>& answer) {
    if (!keeps_serving(*from)) return;
    if (!answer) return responder_of(from->exchange)(consul::refusal_of(answer.error()));
    from->exchange->respond(to_http(*answer, backend_.age(), is_text));
  };
  consul::query_table::caller caller{std::move(respond), [this, from] { return keeps_serving(*from); }};
  const bool waits = queries_.handle_query(std::move(asked), std::move(caller), backend_.current(), strand_.now());
  if (waits) exchange->watch_client();
}

result<bool> consul_front_end::wake_service(const consul::query& asked, instant arrival) {
  const auto state = backend_.current();
  const services::wake_request wanted{asked.wanted.name, asked.wanted.tags};
  const auto sleepers = instances_to_wake(wanted, state->services);
  if (sleepers.empty()) return true;
  if (woken_.insert(wanted).second) backend_.start_service(wanted);
  if (strand_.now() < arrival + asked.wait) return false;
  return fail(errc::unavailable, "no instance of '{}' is healthy yet; instance '{}' is not ready because {}",
              wanted.service, sleepers.front()->id(), sleepers.front()->verdict.reason);
}

instant consul_front_end::turn() {
  const auto now = strand_.now();
  if (auto state = backend_.current(); !held_.empty() && (state != held_for_ || now >= retry_at_)) {
    held_for_ = std::move(state);
    retry_at_ = now + held_retry_interval;
    woken_.clear();
    for (const auto& [from, asked, arrival] : std::exchange(held_, {})) {
      if (keeps_serving(*from)) read(from, asked, arrival);
    }
  }
  if (held_.empty()) {
    held_for_.reset();
    woken_.clear();
  }
  return std::min(queries_.handle_turn(backend_.current(), now), held_.empty() ? instant_never : retry_at_);
}

}  // namespace muster::grid::front_end
