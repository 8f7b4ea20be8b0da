#include "muster/grid/ice/admin/callback_router.hpp"

#include "muster/grid/ice/admin/facet_calls.hpp"
#include "muster/ice/base/byte_range.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::size_t unanswered_callback_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t callback_overhead_bytes = 1024;

}  // namespace

void callback_router::ice_invokeAsync(byte_range parameters, std::function<void(bool, const byte_range&)> response,
                                      std::function<void(std::exception_ptr)> exception, const Ice::Current& current) {
  if (unanswered_bytes_ > unanswered_callback_bytes_max) throw Ice::ObjectNotExistException{__FILE__, __LINE__};
  const auto target = client_connection_->createProxy(current.id);
  const auto size = muster::ice::to_view(parameters).size() + callback_overhead_bytes;
  unanswered_bytes_ += size;
  call_facet(target, to_facet_call(muster::ice::to_view(parameters), current),
             [self = shared_from_this(), size, response = std::move(response),
              exception = std::move(exception)](const result<node::protocol::inspection_result>& outcome) {
               self->unanswered_bytes_ -= size;
               if (!outcome) {
                 return exception(std::make_exception_ptr(Ice::ObjectNotExistException{__FILE__, __LINE__}));
               }
               // The answer shows that the client is still alive.
               self->connections_->handle_answer(self->client_connection_);
               const auto& reply = std::get<node::protocol::facet_reply>(*outcome);
               response(reply.is_ok, muster::ice::to_range(reply.results));
             });
}

void callback_router::abandon() {
  if (unanswered_bytes_ > 0) client_connection_->close(Ice::ConnectionClose::Forcefully);
}

}  // namespace muster::grid::ice
