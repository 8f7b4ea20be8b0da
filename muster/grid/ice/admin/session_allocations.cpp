// The operations of a client's session that allocate and release objects.

#include <utility>

#include "muster/grid/ice/admin/routed_session.hpp"
#include "muster/grid/ice/admin/session_servants.hpp"
#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

std::exception_ptr to_allocation_exception(const error& cause, const Ice::Identity& id) {
  if (cause.code == errc::not_found) return std::make_exception_ptr(IceGrid::ObjectNotRegisteredException{id});
  if (cause.code == errc::timed_out) return std::make_exception_ptr(IceGrid::AllocationTimeoutException{cause.message});
  return std::make_exception_ptr(IceGrid::AllocationException{cause.message});
}

}  // namespace

void client_session_servant::allocateObjectByIdAsync(Ice::Identity id, object_reply response,
                                                     exception_callback exception, const Ice::Current&) {
  host_->runtime().allocation_service().allocate(session_.id, id, allocation_timeout_,
                                                 allocation_callback(id, std::move(response), std::move(exception)));
}

void client_session_servant::allocateObjectByTypeAsync(std::string type, object_reply response,
                                                       exception_callback exception, const Ice::Current&) {
  host_->runtime().allocation_service().allocate(
      session_.id, std::move(type), allocation_timeout_,
      allocation_callback(/*id=*/{}, std::move(response), std::move(exception)));
}

void client_session_servant::releaseObjectAsync(Ice::Identity id, done response, exception_callback exception,
                                                const Ice::Current&) {
  auto respond = [self = shared_from_this(), id, response = std::move(response),
                  exception = std::move(exception)](const result<void>& outcome) {
    if (!outcome) return exception(to_allocation_exception(outcome.error(), id));
    self->trace_and_respond(event{severity::info, "object_released"}, id, response, exception);
  };
  host_->runtime().allocation_service().release(session_.id, id, std::move(respond));
}

void client_session_servant::setAllocationTimeoutAsync(int timeout, done response, exception_callback,
                                                       const Ice::Current&) {
  allocation_timeout_ = std::chrono::milliseconds{timeout};
  response();
}

std::function<void(const result<bytes>&)> client_session_servant::allocation_callback(const Ice::Identity& id,
                                                                                      object_reply response,
                                                                                      exception_callback exception) {
  return [self = shared_from_this(), id, response = std::move(response),
          exception = std::move(exception)](const result<bytes>& encoded) {
    if (!encoded) return exception(to_allocation_exception(encoded.error(), id));
    const auto proxy = muster::ice::to_proxy(self->host_->communicator(), *encoded);
    if (!proxy) return exception(to_allocation_exception(proxy.error(), id));
    const auto respond = [response, object = *proxy] { response(object); };
    self->trace_and_respond(event{severity::info, "object_allocated"}, (*proxy)->ice_getIdentity(), respond, exception);
  };
}

void client_session_servant::trace_and_respond(event trace, const Ice::Identity& id, const done& response,
                                               const exception_callback& exception) const {
  if (host_->settings().trace.object > 1) {
    host_->log().write(trace.with("object", catalog::to_text(catalog::view_of(id))).with("user", session_.user));
  }
  if (!routed_) return response();
  // Update the Glacier2 router's filters before replying, because they may let the client call an object only while the
  // client has it allocated.
  routed_->update_filters([response, exception](const result<void>& outcome) {
    outcome ? response() : exception(to_allocation_exception(outcome.error(), /*id=*/{}));
  });
}

}  // namespace muster::grid::ice
