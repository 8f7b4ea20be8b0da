#include "muster/grid/ice/locate/encoded_proxies.hpp"

#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/ice/base/byte_range.hpp"

namespace muster::grid::ice {

catalog::encoded_proxy to_encoded(const std::shared_ptr<Ice::ObjectPrx>& proxy) {
  if (!proxy) return {};
  Ice::OutputStream out{proxy->ice_getCommunicator(), Ice::Encoding_1_1};
  out.write(proxy);
  const auto content = out.finished();
  auto encoded = catalog::encoded_proxy::read(muster::ice::to_view(content));
  MUSTER_INVARIANT(encoded.has_value(), "`encoded_proxy::read` accepts every proxy that Ice writes");
  return *std::move(encoded);
}

catalog::encoded_proxy published_endpoints(const Ice::ObjectAdapterPtr& adapter) {
  if (!adapter) return {};
  return to_encoded(adapter->createDirectProxy({"endpoints", ""}));
}

}  // namespace muster::grid::ice
