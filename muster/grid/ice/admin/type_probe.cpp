#include "muster/grid/ice/admin/type_probe.hpp"

#include <utility>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

void probe_type(std::shared_ptr<Ice::ObjectPrx> object, const std::shared_ptr<Ice::LocatorPrx>& locator, int timeout_ms,
                std::function<void(result<std::string> type)> done) {
  const auto shared_done = std::make_shared<std::function<void(result<std::string>)>>(std::move(done));
  const auto proxy_text = object->ice_toString();
  const auto on_failed = [shared_done, proxy_text](const std::exception_ptr& exception) {
    (*shared_done)(fail(errc::unavailable, "failed to invoke ice_id() on proxy `{}':\n{}", proxy_text,
                        muster::ice::to_text(exception)));
  };
  try {
    auto target = object->ice_twoway()->ice_locator(locator)->ice_invocationTimeout(timeout_ms);
    if (!target->ice_getEndpoints().empty()) target = target->ice_timeout(timeout_ms);
    target->ice_idAsync([shared_done](std::string type) { (*shared_done)(std::move(type)); }, on_failed);
  } catch (const Ice::LocalException&) {
    on_failed(std::current_exception());
  }
}

}  // namespace muster::grid::ice
