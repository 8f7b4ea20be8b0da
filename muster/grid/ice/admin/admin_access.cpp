#include "muster/grid/ice/admin/admin_access.hpp"

#include <utility>

#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/admin_router.hpp"
#include "muster/grid/ice/admin/file_iterator.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t iterators_max = 256;

}  // namespace

admin_access::admin_access(std::shared_ptr<session_host> host, const registry::requester& session,
                           const session_host::open_request& request, std::string category,
                           owned_object::request_callback on_request)
    : host_{std::move(host)},
      session_{session.id},
      owner_{request.owner},
      adapter_{request.adapter},
      category_{std::move(category)},
      on_request_{std::move(on_request)} {
  host_->router().add_session(owner_, session);
}

std::shared_ptr<Ice::ObjectPrx> admin_access::proxy_of(const Ice::Identity& id) const {
  const auto proxy = adapter_->createProxy(id);
  return owner_.certificate.empty() ? proxy : muster::ice::with_secure_endpoints_only(proxy);
}

std::shared_ptr<Ice::ObjectPrx> admin_access::admin_of(const registry::process_name& process) const {
  return proxy_of({process.name, admin_category(host_->settings().instance_name, process.kind)});
}

std::shared_ptr<Ice::ObjectPrx> admin_access::callback_template() {
  if (!owner_.connection) return nullptr;
  const mutex_guard lock{mutex_};
  if (is_closed_) throw Ice::ObjectNotExistException{__FILE__, __LINE__};
  if (!callback_router_) {
    callback_router_ = std::make_shared<callback_router>(owner_.connection, host_->connections());
    callback_category_ = fmt::format("{}-{}", host_->settings().instance_name, Ice::generateUUID());
    host_->server_adapter()->addDefaultServant(callback_router_, callback_category_);
  }
  return host_->server_adapter()->createProxy({"callback", callback_category_});
}

void admin_access::open_file(const registry::process_name& process, const node::protocol::file_read& request,
                             file_reply response, session_host::exception_callback exception) {
  auto on_found = [self = shared_from_this(), process, request, response = std::move(response),
                   exception](const node::protocol::file_chunk& chunk) {
    try {
      const auto id = self->add_iterator(process, {request.kind, request.log, chunk.next});
      response(Ice::uncheckedCast<IceGrid::FileIteratorPrx>(self->proxy_of(id)));
    } catch (const Ice::Exception&) {
      exception(std::current_exception());
    }
  };
  host_->administration().read_file(process, request, reply_callback(std::move(on_found), std::move(exception)));
}

Ice::Identity admin_access::add_iterator(const registry::process_name& process, node::protocol::file_read first_read) {
  Ice::Identity id{Ice::generateUUID(), category_};
  const auto iterator = std::make_shared<file_iterator>(host_, process, std::move(first_read),
                                                        [self = shared_from_this(), id] { self->remove_iterator(id); });
  const mutex_guard lock{mutex_};
  if (is_closed_) throw Ice::ObjectNotExistException{__FILE__, __LINE__};
  if (iterators_.size() == iterators_max) {
    throw IceGrid::FileNotAvailableException{fmt::format(
        "cannot open another file, because this session already has {} open files; destroy a FileIterator first",
        iterators_max)};
  }
  adapter_->add(std::make_shared<owned_object>(owner_, iterator, on_request_), id);
  iterators_.insert(id);
  return id;
}

void admin_access::remove_iterator(const Ice::Identity& id) {
  const mutex_guard lock{mutex_};
  if (iterators_.erase(id) != 0) adapter_->remove(id);
}

void admin_access::close() {
  host_->router().remove_session(owner_, session_);
  const mutex_guard lock{mutex_};
  is_closed_ = true;
  // At the registry's shutdown, do not wait for a client that leaves callbacks unanswered: abort its connection.
  if (callback_router_ && adapter_->isDeactivated()) callback_router_->abandon();
  try {
    for (const auto& id : std::exchange(iterators_, {})) adapter_->remove(id);
    if (callback_router_) host_->server_adapter()->removeDefaultServant(callback_category_);
  } catch (const Ice::LocalException&) {
    // Ignore the exception: the object adapters are shutting down, and will drop the servants anyway.
  }
}

}  // namespace muster::grid::ice
