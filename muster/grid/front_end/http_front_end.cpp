#include "muster/grid/front_end/http_front_end.hpp"

#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/front_end/exchanges.hpp"
#include "muster/grid/front_end/forwarded_exchange.hpp"
#include "muster/grid/front_end/grid_tokens.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::grid::front_end {
namespace {

constexpr duration queue_time_max = std::chrono::seconds{10};

api::admission_rules admission_rules_of(const daemon::registry_settings& settings,
                                        const registry::replica_runtime& runtime) {
  api::admission_rules out{api::front_end_kind::replica, api::parse_right(settings.access.anonymous_right).value()};
  out.grid_requires_token = [&runtime] { return runtime.current()->requires_token; };
  if (const auto& http = settings.http) {
    out.hosts = {http->host_names, settings.services.dns.domain, "Muster.Registry.Http.Hosts"};
    out.hosts.names.insert(out.hosts.names.end(), {os::host_name(), http->host});
  }
  return out;
}

}  // namespace

http_front_end::http_front_end(const std::function<api::backend(executor&)>& backend_on, api::forwarder to_master,
                               event_log& log)
    : replica_{with_token_support(backend_on(strand_))},
      to_master_{std::move(to_master)},
      log_{log},
      tokens_{replica_.settings.access.token_file, log},
      authenticator_{admission_rules_of(replica_.settings, replica_.runtime),
                     {.strand = strand_,
                      .log = log,
                      .find_token = std::bind_front(&http_front_end::owner_of, this),
                      .verify = std::bind_front(&http_front_end::verify, this)}} {
  strand_.at_turn_end([this] {
    is_awake_ = false;
    strand_.wake_at(std::min(consul_.turn(), feed_.turn()));
  });
  first_token_.start();
}

void http_front_end::wake() {
  if (!is_awake_.exchange(true)) strand_.post([] {});
}

void http_front_end::set_verifier(password_verifier verifier) {
  strand_.post([this, verifier = std::move(verifier)] { verifier_ = verifier; });
}

void http_front_end::stop() {
  is_stopping_ = true;
  strand_.stop();
  authenticator_.refuse_waiting();
}

void http_front_end::post(task work, const api::responder& done) {
  auto in_time = [this, work = std::move(work), done, deadline = strand_.now() + queue_time_max]() mutable {
    if (!is_stopping_ && strand_.now() < deadline) return work();
    done(api::to_response({errc::unavailable, "the replica is overloaded or shutting down; try again"}));
  };
  if (const auto posted = strand_.try_post(std::move(in_time)); !posted) done(api::to_response(posted.error()));
}

void http_front_end::take(const std::shared_ptr<daemon::http_exchange>& exchange) {
  const auto& request = exchange->request();
  const auto refuse = [&](const error& cause) { responder_of(exchange)(api::to_response(cause)); };
  if (!is_for_consul(request.target) && !request.target.starts_with("/api/")) {
    return refuse({errc::not_found, "no such path; this replica serves /ui/, /health, /metrics, /api/v1/ and /v1/"});
  }
  auto sender = sender_of(request, authenticator_.rules(), replica_.settings.http->uses_tls);
  if (!sender) return refuse(sender.error());
  if (request.method != "GET" && sender->is_on_this_machine) sender->replica = replica_.settings.replica_name;
  take_screened(exchange, *sender);
}

void http_front_end::take_from_agent(registry::agent_call call) {
  const auto granted = api::parse_right(call.request.granted).value_or(api::right::none);
  const auto exchange = exchange_of(std::move(call));
  auto sender = credentials_of(exchange->request());
  sender.granted = granted;
  take_screened(exchange, sender);
}

bool http_front_end::is_from_root(const daemon::http_request& request, const api::credentials& sender) const {
  return api::needs_of({request.method, request.target}).admits_root && root_token_.is_shown_by(sender);
}

void http_front_end::take_screened(const std::shared_ptr<daemon::http_exchange>& exchange,
                                   const api::credentials& sender) {
  const auto done = responder_of(exchange);
  if (const auto state = replica_.runtime.current(); !state->is_serving && !is_from_root(exchange->request(), sender)) {
    const auto cause = state->status_message.empty() ? "; /health says why" : ": " + state->status_message;
    const auto refusal = api::to_response({errc::unavailable, "this replica does not serve yet" + cause});
    return done(with_token_file(refusal, replica_, sender));
  }
  if (is_for_consul(exchange->request().target)) {
    return post([this, exchange, sender] { consul_.take(exchange, sender); }, done);
  }
  post([this, exchange, sender] { admit(exchange, sender); }, done);
}

void http_front_end::admit(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender) {
  const auto& request = exchange->request();
  const auto needs = api::needs_of({request.method, request.target});
  if (needs.admits_root && root_token_.is_shown_by(sender)) return admit_root(exchange, sender, needs.right);
  authenticator_.admit(sender, needs.right, [this, exchange, sender, needs](const auto& admission) {
    if (!admission) return responder_of(exchange)(with_token_file(admission.error(), replica_, sender));
    if (needs.kind == api::route_kind::stream) return open_stream(exchange, sender, *admission);
    if (needs.right == api::right::read) return serve(exchange, sender, *admission, /*body=*/{});
    exchange->read_body([this, exchange, sender, needs, user = *admission](std::string body) {
      auto serve_if_allowed = [this, exchange, sender, needs, user, body = std::move(body)]() mutable {
        // A client can take a minute to send a large body.
        const auto current = authenticator_.recheck(sender, user, needs.right);
        current ? serve(exchange, sender, user, std::move(body)) : responder_of(exchange)(current.error());
      };
      post(std::move(serve_if_allowed), responder_of(exchange));
    });
  });
}

void http_front_end::admit_root(const std::shared_ptr<daemon::http_exchange>& exchange, api::credentials sender,
                                api::right needed) {
  if (replica_.runtime.trust().is_refused()) {
    return responder_of(exchange)(api::to_response({errc::permission_denied,
                                                    "the other server agents reject this machine's certificate as "
                                                    "revoked; run the command on another server agent"}));
  }
  sender.authorization.clear();  // the root token must not leave this machine
  sender.is_root = true;
  sender.replica = replica_.settings.replica_name;
  serve(exchange, sender, {"root@" + sender.replica, needed}, /*body=*/{});
}

void http_front_end::serve(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
                           const api::principal& user, std::string body) {
  const auto& request = exchange->request();
  const api::request asked{request.method, request.target, std::move(body)};
  const auto state = replica_.runtime.current();
  const auto needs = api::needs_of(asked, replica_.settings.replica_name);
  const bool is_promotion = needs.kind == api::route_kind::promotion;
  const auto successor = is_promotion ? api::replica_named_by(asked) : "";
  const bool prefers_master = is_promotion || needs.kind == api::route_kind::disruption;
  const bool is_for_master = needs.kind == api::route_kind::change || (prefers_master && !state->master_name.empty());
  const bool is_for_successor = !successor.empty() && successor != replica_.settings.replica_name;
  if ((is_for_master || is_for_successor) && state->role == replication::role::slave) {
    return to_master_(sender, asked, responder_of(exchange));
  }
  api::handle(replica_, requester_of(user.name, sender), user.right, asked, responder_of(exchange));
}

void http_front_end::take_forwarded(const api::credentials& sender, const api::request& asked,
                                    const api::responder& done) {
  const bool is_edit = is_for_consul(asked.target);
  if (is_edit && asked.method == "GET") return backend_.confirm_as_master(done);
  const auto answer = [=, this](const api::authenticator::admission& user) {
    if (user && is_edit) return backend_.take_forwarded(requester_of(user->name, sender), asked, done);
    if (user) return api::handle(replica_, requester_of(user->name, sender), user->right, asked, done);
    if (user.error().status != 401) return done(user.error());
    done(api::to_response({errc::permission_denied, "the master does not accept this login or token"}));
  };
  if (sender.is_root && api::needs_of(asked).admits_root) {
    // Trust a slave's claim that the caller is root only if certificates prove roles. Otherwise any user could pose as
    // a slave.
    if (replica_.settings.requires_roles) {
      return post([=] { answer(api::principal{"root@" + sender.replica, api::right::admin}); }, done);
    }
    return done(api::to_response(
        {errc::permission_denied, fmt::format("without --tls, the master cannot trust root on another machine; set "
                                              "MUSTER_TOKEN, or run the command as root on the machine of '{}'",
                                              replica_.settings.replica_name)}));
  }
  const auto needed = is_edit ? api::right::register_services : api::needs_of(asked).right;
  post([this, sender, needed, answer] { authenticator_.admit(sender, needed, answer); }, done);
}

void http_front_end::open_stream(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
                                 const api::principal& user) {
  feed_.subscribe([this, exchange, sender, user](const api::live_feed::event_text& event) {
    return authenticator_.recheck(sender, user, api::right::read) && exchange->send_event(event);
  });
}

std::optional<api::principal> http_front_end::owner_of(std::string_view token) {
  tokens_.refresh();
  const auto token_hash = daemon::hash_of_token(token);
  const auto state = replica_.runtime.current();
  const auto* stored = state->view.state.tokens().get(token_hash);
  return stored != nullptr ? principal_of(stored->content) : tokens_.owner_of(token_hash);
}

void http_front_end::verify(const api::authorization& login, bool is_local,
                            const std::function<void(result<bool>)>& done) {
  if (!verifier_) {
    return done(fail(errc::unavailable,
                     "this replica cannot check logins until it has finished starting; try again, or use a token"));
  }
  // If the verifier accepts any password, reject logins from other machines. Many grids use Ice's null verifier, and
  // opening the HTTP port for metrics must not make everyone on the network an administrator.
  if (!verifier_->check || (verifier_->accepts_all && !is_local)) return done(false);
  verifier_->check(*login.user, login.secret, [&log = log_, done](const result<bool>& verdict) {
    if (verdict) return done(*verdict);
    log.write(event{severity::warning, "permissions_verifier_failed"}.with(
        "message", "cannot check an HTTP login: " + verdict.error().message));
    done(fail(errc::unavailable,
              "the permissions verifier has not answered, so the login cannot be checked; see the replica's log"));
  });
}

}  // namespace muster::grid::front_end
