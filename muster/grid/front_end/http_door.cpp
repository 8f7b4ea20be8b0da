#include "muster/grid/front_end/http_door.hpp"

#include "muster/grid/front_end/grid_tokens.hpp"
#include "muster/grid/http/bearer_token.hpp"

namespace muster::front_end {
namespace {

constexpr duration queue_time_max = std::chrono::seconds{10};

api::responder responder_of(const std::shared_ptr<os::http_exchange>& exchange) {
  return [exchange](api::response answer) {
    os::http_response response{answer.status, "application/json", std::move(answer.body) + '\n'};
    if (answer.status == 401) {
      response.headers = {{"WWW-Authenticate", R"(Basic realm="Muster", charset="UTF-8")"},
                          {"WWW-Authenticate", R"(Bearer realm="Muster")"}};
    }
    if (answer.status == 405) response.headers = {{"Allow", api::allowed_methods(exchange->request().target)}};
    exchange->respond(std::move(response));
  };
}

api::credentials credentials_of(const os::http_request& request) {
  bool is_proxied = false;
  for (const auto* name : {"forwarded", "x-forwarded-for", "x-real-ip", "via"}) {
    is_proxied |= !request.header(name).empty();
  }
  return {std::string{request.header("authorization")}, request.address, request.is_from_loopback && !is_proxied,
          is_proxied};
}

}  // namespace

http_door::http_door(const std::function<api::backend(executor&)>& backend_on, const std::string& machine_name,
                     api::forwarder to_master, event_log& log)
    : replica_{with_token_support(backend_on(strand_))},
      to_master_{std::move(to_master)},
      log_{log},
      tokens_{replica_.settings.access.token_file, log},
      gatekeeper_{api::parse_right(replica_.settings.access.anonymous_right).value(),
                  {.strand = strand_,
                   .log = log,
                   .find_token =
                       [this](std::string_view token) {
                         tokens_.refresh();
                         return owner_of(os::hash_of_token(token));
                       },
                   .verify = std::bind_front(&http_door::verify, this)}} {
  if (const auto& http = replica_.settings.http) {
    own_names_ = http->host_names;
    own_names_.insert(own_names_.end(), {machine_name, http->host});
  }
  strand_.at_turn_end([this] {
    is_awake_ = false;
    if (const auto now = strand_.now(); now >= tokens_expire_) {
      tokens_expire_ = now + std::chrono::milliseconds{50};
      tokens_.refresh();  // for the streams
    }
    strand_.wake_at(std::min(consul_.turn(), feed_.turn()));
  });
  first_token_.start();
}

void http_door::wake() {
  if (!is_awake_.exchange(true)) strand_.post([] {});
}

void http_door::set_verifier(password_verifier verifier) {
  strand_.post([this, verifier = std::move(verifier)] { verifier_ = verifier; });
}

void http_door::stop() {
  is_stopping_ = true;
  strand_.stop();
  gatekeeper_.refuse_waiting();
}

void http_door::post(task work, const api::responder& done) {
  auto in_time = [this, work = std::move(work), done, deadline = strand_.now() + queue_time_max]() mutable {
    if (!is_stopping_ && strand_.now() < deadline) return work();
    done(api::to_response({errc::unavailable, "the replica is overloaded or shutting down; try again"}));
  };
  if (const auto posted = strand_.try_post(std::move(in_time)); !posted) done(api::to_response(posted.error()));
}

void http_door::take(const std::shared_ptr<os::http_exchange>& exchange) {
  const auto& request = exchange->request();
  const bool is_for_consul = request.target.starts_with(consul::path_prefix);
  const auto done = is_for_consul ? consul_door::responder_of(exchange) : responder_of(exchange);
  if (!is_for_consul && !request.target.starts_with("/api/")) {
    return done(api::to_response({errc::not_found, "this replica serves /ui/, /health, /metrics, /api/v1/ and /v1/"}));
  }
  const auto checked =
      api::check_origin({request.header("host"), request.header("origin"), request.header("sec-fetch-site")},
                        own_names_, replica_.settings.http->uses_tls);
  if (!checked) return done(api::to_response(checked.error()));
  if (!replica_.service.current()->is_serving) {
    return done(api::to_response({errc::unavailable, "this replica does not serve yet; /health says why"}));
  }
  if (is_for_consul) {
    return post([this, exchange] { consul_.take(exchange, credentials_of(exchange->request())); }, done);
  }
  post([this, exchange] { admit(exchange); }, done);
}

void http_door::admit(const std::shared_ptr<os::http_exchange>& exchange) {
  const auto& request = exchange->request();
  const auto needs = api::needs_of({request.method, request.target});
  gatekeeper_.admit(credentials_of(request), needs.right, [this, exchange, needs](const auto& admission) {
    if (!admission) {
      return responder_of(exchange)(with_token_file(admission.error(), replica_, credentials_of(exchange->request())));
    }
    if (needs.kind == api::route_kind::stream) return open_stream(exchange);
    if (needs.right == api::right::read) return serve(exchange, *admission, /*body=*/{});
    exchange->read_body([this, exchange, user = *admission](std::string body) {
      post([this, exchange, user, body = std::move(body)]() mutable { serve(exchange, user, std::move(body)); },
           responder_of(exchange));
    });
  });
}

void http_door::serve(const std::shared_ptr<os::http_exchange>& exchange, const api::principal& user,
                      std::string body) {
  const auto& request = exchange->request();
  const api::request asked{request.method, request.target, std::move(body)};
  const auto state = replica_.service.current();
  const auto kind = api::needs_of(asked).kind;
  const bool is_for_master =
      kind == api::route_kind::change || (kind == api::route_kind::promotion && !state->master_name.empty());
  if (is_for_master && state->role == replication::role::slave) {
    return to_master_(credentials_of(request), asked, responder_of(exchange));
  }
  api::handle(replica_, requester_of(user.name, credentials_of(request)), user.right, asked, responder_of(exchange));
}

void http_door::take_forwarded(const api::credentials& sender, const api::request& asked, const api::responder& done) {
  const bool is_for_consul = asked.target.starts_with(consul::path_prefix);
  if (is_for_consul && asked.method == "GET") return consul_.confirm(done);
  const auto answer = [=, this](const api::gatekeeper::admission& user) {
    if (user && is_for_consul) return consul_.take_forwarded(requester_of(user->name, sender), asked, done);
    if (user) return api::handle(replica_, requester_of(user->name, sender), user->right, asked, done);
    if (user.error().status != 401) return done(user.error());
    done(api::to_response({errc::permission_denied, "the master does not accept this login or token"}));
  };
  const auto needed = is_for_consul ? api::right::register_services : api::needs_of(asked).right;
  post([this, sender, needed, answer] { gatekeeper_.admit(sender, needed, answer); }, done);
}

void http_door::open_stream(const std::shared_ptr<os::http_exchange>& exchange) {
  const auto sender = api::parse_authorization(exchange->request().header("authorization"));
  auto token_hash = sender ? os::hash_of_token(sender->secret) : "";
  if (sender && sender->user && !owner_of(token_hash)) token_hash.clear();  // a verifier has accepted the login
  feed_.subscribe([this, exchange, token_hash](const api::live_feed::event_text& event) {
    return (token_hash.empty() || owner_of(token_hash)) && exchange->send_event(event);
  });
}

std::optional<api::principal> http_door::owner_of(const std::string& token_hash) const {
  const auto state = replica_.service.current();
  const auto* stored = state->view.state.tokens().get(token_hash);
  return stored != nullptr ? principal_of(stored->content) : tokens_.owner_of(token_hash);
}

void http_door::verify(const api::authorization& login, bool is_local, const std::function<void(result<bool>)>& done) {
  if (!verifier_) return done(fail(errc::unavailable, "this replica checks no logins before it serves"));
  // Many grids have the null verifier, and an HTTP port that was opened only for metrics.
  if (!verifier_->check || (verifier_->accepts_all && !is_local)) return done(false);
  verifier_->check(*login.user, login.secret, [&log = log_, done](const result<bool>& verdict) {
    if (verdict) return done(*verdict);
    log.write(event{severity::warning, "permissions_verifier_failed"}.with("message", verdict.error().message));
    done(fail(errc::unavailable, "the permissions verifier has not answered"));
  });
}

}  // namespace muster::front_end
