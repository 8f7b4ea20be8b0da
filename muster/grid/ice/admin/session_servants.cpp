#include "muster/grid/ice/admin/session_servants.hpp"

#include <utility>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/observer_links.hpp"
#include "muster/grid/registry/clients/allocations.hpp"

namespace muster::grid::ice {
namespace {

template <typename Exception, typename... Args>
std::exception_ptr make_exception(Args&&... args) {
  return std::make_exception_ptr(Exception{std::forward<Args>(args)...});
}

// Converts the error of a session's operation to an Ice exception. `not_found` means that the session has just ended.
// The caller gets ObjectNotExistException, as for any call to an ended session. After any other error the session may
// still exist, so the caller gets UnknownException.
std::exception_ptr to_exception(const error& cause, const Ice::Current& current) {
  if (cause.code != errc::not_found) return make_exception<Ice::UnknownException>(__FILE__, __LINE__, cause.message);
  return make_exception<Ice::ObjectNotExistException>(__FILE__, __LINE__, current.id, current.facet, current.operation);
}

std::function<void(const result<void>&)> session_reply_callback(std::function<void()> response,
                                                                std::function<void(std::exception_ptr)> exception,
                                                                const Ice::Current& current) {
  return [response = std::move(response), exception = std::move(exception), current](const result<void>& outcome) {
    outcome ? response() : exception(to_exception(outcome.error(), current));
  };
}

}  // namespace

// --- AdminSession ---

admin_session_servant::admin_session_servant(std::shared_ptr<session_host> host, registry::requester session,
                                             const std::shared_ptr<Ice::ObjectPrx>& admin,
                                             std::shared_ptr<admin_access> access)
    : host_{std::move(host)},
      session_{std::move(session)},
      admin_{Ice::uncheckedCast<IceGrid::AdminPrx>(admin)},
      access_{std::move(access)} {}

void admin_session_servant::destroyAsync(done response, exception_callback exception, const Ice::Current& current) {
  host_->sessions().destroy(session_.id, session_reply_callback(std::move(response), std::move(exception), current));
}

void admin_session_servant::keepAliveAsync(done response, exception_callback exception, const Ice::Current& current) {
  host_->sessions().keep_alive(session_.id, session_reply_callback(std::move(response), std::move(exception), current));
}

void admin_session_servant::getAdminAsync(std::function<void(const std::shared_ptr<IceGrid::AdminPrx>&)> response,
                                          exception_callback, const Ice::Current&) const {
  response(admin_);
}

void admin_session_servant::getAdminCallbackTemplateAsync(
    std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)> response, exception_callback,
    const Ice::Current&) const {
  response(access_->callback_template());
}

void admin_session_servant::setObserversAsync(std::shared_ptr<IceGrid::RegistryObserverPrx> registries,
                                              std::shared_ptr<IceGrid::NodeObserverPrx> nodes,
                                              std::shared_ptr<IceGrid::ApplicationObserverPrx> applications,
                                              std::shared_ptr<IceGrid::AdapterObserverPrx> adapters,
                                              std::shared_ptr<IceGrid::ObjectObserverPrx> objects, done response,
                                              exception_callback exception, const Ice::Current& current) {
  auto links = link_observers(*host_, {std::move(registries), std::move(nodes), std::move(applications),
                                       std::move(adapters), std::move(objects)});
  host_->runtime().observers().set(session_, std::move(links),
                                   session_reply_callback(std::move(response), std::move(exception), current));
}

void admin_session_servant::setObserversByIdentityAsync(Ice::Identity registries, Ice::Identity nodes,
                                                        Ice::Identity applications, Ice::Identity adapters,
                                                        Ice::Identity objects, done response,
                                                        exception_callback exception, const Ice::Current& current) {
  auto links = link_observers(
      *host_,
      {std::move(registries), std::move(nodes), std::move(applications), std::move(adapters), std::move(objects)},
      current);
  host_->runtime().observers().set(session_, std::move(links),
                                   session_reply_callback(std::move(response), std::move(exception), current));
}

void admin_session_servant::startUpdateAsync(std::function<void(int)> response, exception_callback exception,
                                             const Ice::Current&) {
  host_->administration().start_update(session_, reply_callback(std::move(response), std::move(exception)));
}

void admin_session_servant::finishUpdateAsync(done response, exception_callback exception, const Ice::Current&) {
  host_->administration().finish_update(session_, reply_callback(std::move(response), std::move(exception)));
}

void admin_session_servant::getReplicaNameAsync(std::function<void(const std::string&)> response, exception_callback,
                                                const Ice::Current&) const {
  response(host_->settings().replica_name);
}

// --- Session ---

void client_session_servant::destroyAsync(done response, exception_callback exception, const Ice::Current& current) {
  auto reply = session_reply_callback(std::move(response), std::move(exception), current);
  host_->sessions().destroy(session_.id, [self = shared_from_this(), reply](const result<void>& outcome) {
    if (!outcome) return reply(outcome);
    self->host_->runtime().allocation_service().await_end(self->session_.id, [self, reply] {
      // Ignore a failed filter update: an unreachable router is usually ending its own session.
      self->routed_ ? self->routed_->update_filters([reply](const result<void>&) { reply({}); }) : reply({});
    });
  });
}

void client_session_servant::keepAliveAsync(done response, exception_callback exception, const Ice::Current& current) {
  host_->sessions().keep_alive(session_.id, session_reply_callback(std::move(response), std::move(exception), current));
}

}  // namespace muster::grid::ice
