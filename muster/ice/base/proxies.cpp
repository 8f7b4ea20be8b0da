#include "muster/ice/base/proxies.hpp"

#include "muster/ice/base/byte_range.hpp"

namespace muster::ice {

result<std::shared_ptr<Ice::ObjectPrx>> to_proxy(const Ice::CommunicatorPtr& communicator, byte_view encoded) {
  try {
    Ice::InputStream in{communicator, Ice::Encoding_1_1, to_range(encoded)};
    std::shared_ptr<Ice::ObjectPrx> proxy;
    in.read(proxy);
    return proxy;
  } catch (const Ice::Exception& exception) {
    return fail(errc::corrupt, "Ice cannot read a stored proxy: {}", exception.what());
  }
}

bool is_secure(const Ice::EndpointPtr& endpoint) {
  const auto info = endpoint->getInfo();
  return info && info->secure();
}

std::shared_ptr<Ice::ObjectPrx> with_secure_endpoints_only(const std::shared_ptr<Ice::ObjectPrx>& proxy) {
  auto endpoints = proxy->ice_getEndpoints();
  std::erase_if(endpoints, [](const auto& endpoint) { return !is_secure(endpoint); });
  return proxy->ice_endpoints(endpoints);
}

}  // namespace muster::ice
