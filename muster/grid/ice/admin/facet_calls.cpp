#include "muster/grid/ice/admin/facet_calls.hpp"

#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

node::protocol::facet_call to_facet_call(byte_view parameters, const Ice::Current& current) {
  // Ice does not check the mode of a request. Replace an invalid mode, because the call may be forwarded to a node
  // daemon, which would react to that mode by closing its connection to the registry.
  const auto mode = current.mode <= Ice::OperationMode::Idempotent ? current.mode : Ice::OperationMode::Normal;
  node::protocol::facet_call call{.facet = current.facet,
                                  .operation = current.operation,
                                  .mode = static_cast<node::protocol::call_mode>(mode),
                                  .parameters = bytes(parameters.begin(), parameters.end())};
  for (const auto& [name, value] : current.ctx) call.context.push_back({name, value});
  return call;
}

void call_facet(const std::shared_ptr<Ice::ObjectPrx>& object, const node::protocol::facet_call& call,
                const node::protocol::inspection_done& done) {
  constexpr auto timeout_ms = static_cast<int>(std::chrono::milliseconds{node::protocol::facet_call_timeout}.count());
  Ice::Context context;
  for (const auto& [name, value] : call.context) context[name] = value;
  const auto on_reply = [done](bool is_ok, std::pair<const Ice::Byte*, const Ice::Byte*> results) {
    done(node::protocol::inspection_result{node::protocol::facet_reply{is_ok, bytes(results.first, results.second)}});
  };
  const auto on_failed = [done](const std::exception_ptr& exception) { done(fail(muster::ice::to_error(exception))); };
  try {
    const auto target = object->ice_facet(call.facet)->ice_twoway()->ice_invocationTimeout(timeout_ms);
    target->ice_invokeAsync(call.operation, static_cast<Ice::OperationMode>(call.mode),
                            muster::ice::to_range(call.parameters), on_reply, on_failed, nullptr, context);
  } catch (const Ice::LocalException&) {
    on_failed(std::current_exception());
  }
}

}  // namespace muster::grid::ice
