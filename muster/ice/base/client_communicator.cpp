#include "muster/ice/base/client_communicator.hpp"

#include <Ice/Ice.h>

#include "muster/ice/base/start_failure.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::ice {

result<Ice::CommunicatorPtr> make_client_communicator(config::property_map properties, std::string_view locator) {
  configure_tls_plugin(properties, has_secure_endpoint(locator));
  properties.try_emplace("Ice.RetryIntervals", "-1");  // no retries
  properties.try_emplace("Ice.Override.CloseTimeout", "1000");
  properties.erase("Ice.Admin.Endpoints");
  properties.erase("Ice.PrintProcessId");
  try {
    // Register the TLS plug-in, which is linked into the program. Ice loads it only if Ice.Plugin.IceSSL is set.
    Ice::registerIceSSL(/*loadOnInitialize=*/false);
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties();
    for (const auto& [name, value] : properties) init_data.properties->setProperty(name, value);
    return Ice::initialize(init_data);
  } catch (const Ice::Exception&) {
    return fail(errc::invalid_argument, "{}", explain_start_failure(properties, std::current_exception()));
  }
}

}  // namespace muster::ice
