#include "muster/grid/ice/admin/session_host.hpp"

#include <optional>
#include <utility>

#include <IceUtil/Time.h>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_router.hpp"
#include "muster/grid/ice/admin/admin_servant.hpp"
#include "muster/grid/ice/admin/session_servants.hpp"
#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

Ice::Identity new_identity(const std::string& instance) { return {Ice::generateUUID(), instance}; }

}  // namespace

// The Ice objects of one session.
struct session_host::session_objects {
  session_objects(Ice::ObjectAdapterPtr serving_adapter, Ice::Identity session_identity)
      : adapter{std::move(serving_adapter)}, session{std::move(session_identity)} {}

  Ice::ObjectAdapterPtr adapter;
  Ice::Identity session;
  std::optional<Ice::Identity> admin;
  std::shared_ptr<admin_access> access;
  std::shared_ptr<routed_session> routed;  // null unless the session was made through a Glacier2 router

  // The identities and categories that a Glacier2 router lets the client call for as long as the session lasts.
  [[nodiscard]] registry::session::filter_entries permanent_filter_entries(const std::string& instance) const {
    using registry::process_kind;
    using registry::session::filter_kind;
    registry::session::filter_entries entries{{filter_kind::identity, "Query", instance},
                                              {filter_kind::identity, session.name, session.category}};
    if (!admin) return entries;
    entries.insert({filter_kind::identity, admin->name, admin->category});
    entries.insert({filter_kind::category, session.name});  // the category of the session's file iterators
    for (const auto kind : {process_kind::server, process_kind::node, process_kind::replica}) {
      entries.insert({filter_kind::category, admin_category(instance, kind)});
    }
    return entries;
  }

  void remove_all() const {
    remove(session);
    if (admin) remove(*admin);
    if (access) access->close();
  }

 private:
  void remove(const Ice::Identity& object) const {
    try {
      adapter->removeAllFacets(object);
    } catch (const Ice::LocalException&) {
      // The adapter has been destroyed, which has already removed the object.
    }
  }
};

// The state of one session. `id` is set, and `objects` are added to their adapter, only after `sessions().create` has
// succeeded.
struct session_host::session_state {
  open_request request;
  registry::session::session_id id{};
  session_objects objects;
};

session_host::session_host(const servant_context& context, std::shared_ptr<registry::administration> administration)
    : settings_{context.settings},
      communicator_{context.communicator},
      runtime_{context.runtime},
      administration_{std::move(administration)},
      router_{admin_router::serve(context, administration_)},
      server_adapter_{context.server},
      background_{context.background},
      locator_{context.locator},
      log_{context.log},
      watch_{std::make_shared<connection_watch>(sessions(), session_timeout())} {}

void session_host::trace(std::string_view event_name, registry::session::session_kind kind,
                         const std::string& user) const {
  if (settings_.trace.session < 1) return;
  log_.write(event{severity::info, event_name}.with("kind", registry::session::to_string(kind)).with("user", user));
}

session_host::exception_callback session_host::with_denial_trace(registry::session::session_kind kind,
                                                                 const std::string& user,
                                                                 exception_callback on_failed) {
  if (settings_.trace.session < 1) return on_failed;
  return
      [self = shared_from_this(), kind, user, on_failed = std::move(on_failed)](const std::exception_ptr& exception) {
        self->log_.write(event{severity::info, "session_denied"}
                             .with("kind", registry::session::to_string(kind))
                             .with("user", user)
                             .with("message", to_denial_text(exception)));
        on_failed(exception);
      };
}

duration session_host::session_timeout() const {
  return settings_.sessions.session_timeout ? duration{*settings_.sessions.session_timeout} : duration{};
}

std::shared_ptr<Ice::Object> session_host::with_keep_alive(std::shared_ptr<Ice::Object> servant) const {
  // Use `owned_object` only for its request callback. The empty `session_owner` accepts every caller.
  return std::make_shared<owned_object>(
      session_owner{}, std::move(servant),
      [watch = watch_](const Ice::Current& current) { watch->handle_request(current); });
}

void session_host::open(open_request request, open_done on_opened, exception_callback on_failed) {
  // Client sessions need the master, and `master_name` is empty if this master has stepped down. A new session would
  // then end immediately, and the client would not learn why. So refuse the session here, with the reason.
  if (const auto replica_state = runtime_.current();
      request.kind == registry::session::session_kind::client && replica_state->master_name.empty()) {
    return on_failed(to_permission_denied("client session creation is only allowed with the master registry: " +
                                          replica_state->status_message));
  }
  session_objects objects{request.adapter, new_identity(settings_.instance_name)};
  const auto state = std::make_shared<session_state>(session_state{std::move(request), /*id=*/{}, std::move(objects)});
  const auto self = shared_from_this();
  // An idle Ice 3.8 client sends a heartbeat after 30 s, which equals the default session timeout. The heartbeat
  // could thus come just too late, so the session ends only after one and a half times the timeout.
  registry::session_registry::request create_request{.kind = state->request.kind,
                                                     .user = state->request.user,
                                                     .timeout = session_timeout() * 3 / 2,
                                                     .on_ended = [self, state] { self->end(*state); },
                                                     .token_hash = state->request.token_hash};
  if (const auto& router = state->request.router) {
    create_request.timeout = router->check_interval;
    create_request.on_timeout = [state] { state->objects.routed->handle_session_timeout(); };
  }
  sessions().create(std::move(create_request),
                    [self, state, on_opened = std::move(on_opened),
                     on_failed = std::move(on_failed)](result<registry::session::session_id> id) {
                      if (!id) return on_failed(to_permission_denied(id.error().message));
                      state->id = *id;
                      try {
                        self->begin(*state, on_opened, on_failed);
                      } catch (const Ice::LocalException&) {
                        self->sessions().destroy(*id, [](const result<void>&) {});
                        on_failed(std::current_exception());
                      }
                    });
}

void session_host::begin(session_state& state, const open_done& on_opened, const exception_callback& on_failed) {
  const auto& request = state.request;
  const bool is_client = request.kind == registry::session::session_kind::client;
  trace("session_created", request.kind, request.user);
  auto& routed = state.objects.routed;
  registry::allocations::change_handler on_allocations_changed;
  if (request.router) {
    routed = std::make_shared<routed_session>(routed_session::ports{runtime_, log_, watch_}, state.id, request.user,
                                              *request.router);
    routed->record_request(request.router->connection);
    on_allocations_changed = [routed](const auto& effects) { routed->update_filters([effects](const auto&) {}); };
  }
  if (is_client) {
    runtime_.allocation_service().handle_created(state.id, request.user, std::move(on_allocations_changed));
  }
  const auto proxy = add_objects({state.id, request.user, request.owner.address()}, request, state.objects);
  if (request.owner.connection) watch_->add_client(request.owner.connection, state.id);
  if (!routed) return on_opened(proxy);
  if (is_client ? settings_.sessions.filters_clients : settings_.sessions.filters_administrators) {
    routed->enable_filters(state.objects.permanent_filter_entries(settings_.instance_name));
  }
  routed->update_filters([proxy, on_opened, on_failed](const result<void>& outcome) {
    outcome ? on_opened(proxy) : on_failed(to_permission_denied(outcome.error().message));
  });
}

void session_host::end(session_state& state) {
  const auto& request = state.request;
  if (request.owner.connection) watch_->remove(request.owner.connection, state.id);
  state.objects.remove_all();
  runtime_.observers().remove(state.id);
  runtime_.allocation_service().handle_ended(state.id);
  if (state.objects.routed) state.objects.routed->handle_ended();
  trace("session_ended", request.kind, request.user);
}

std::shared_ptr<Ice::ObjectPrx> session_host::add_objects(const registry::requester& session,
                                                          const open_request& request, session_objects& objects) {
  const bool is_traced = settings_.trace.admin > 0 && request.kind == registry::session::session_kind::admin;
  const owned_object::request_callback on_request = [watch = watch_, routed = objects.routed, is_traced, &log = log_,
                                                     user = request.user](const Ice::Current& current) {
    routed ? routed->handle_request(current.con) : watch->handle_request(current);
    if (is_traced) {
      log.write(event{severity::info, "admin_request"}.with("user", user).with("operation", current.operation));
    }
  };
  const auto add = [&](const std::shared_ptr<Ice::Object>& object, const Ice::Identity& id) {
    const auto proxy = request.adapter->add(std::make_shared<owned_object>(request.owner, object, on_request), id);
    // If a Glacier2 router has sent a certificate, the session's objects accept only requests with that certificate.
    // The router can send it only over TLS, so the router's proxies must have only TLS endpoints.
    return request.owner.certificate.empty() ? proxy : muster::ice::with_secure_endpoints_only(proxy);
  };
  const auto self = shared_from_this();
  if (request.kind == registry::session::session_kind::client) {
    return add(std::make_shared<client_session_servant>(self, session, objects.routed), objects.session);
  }
  objects.admin = new_identity(settings_.instance_name);
  objects.access = std::make_shared<admin_access>(self, session, request, objects.session.name, on_request);
  const auto admin = add(std::make_shared<admin_servant>(self, session, objects.access), *objects.admin);
  if (api_) {
    const auto servant = std::make_shared<api_servant>(api_, session);
    request.adapter->addFacet(std::make_shared<owned_object>(request.owner, servant, on_request), *objects.admin,
                              api_facet);
  }
  return add(std::make_shared<admin_session_servant>(self, session, admin, objects.access), objects.session);
}

}  // namespace muster::grid::ice
