#include "apps/commands/registry_login.hpp"

#include "apps/common/configuration.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/ice/base/client_communicator.hpp"

namespace muster::apps {

result<ice::admin_client> registry_login::log_in() {
  auto properties = load_tool_properties("muster", properties_);
  if (!properties) return fail(properties.error());
  if (const auto usable = os::check_encrypted_key(*properties); !usable) return fail(usable.error());
  // Allow messages of 256 MiB, because a large application can exceed Ice's default limit of 1 MiB.
  properties->try_emplace("Ice.MessageSizeMax", "262144");
  // If a replica hangs, give up early enough to try the next endpoint of the locator.
  properties->try_emplace("Ice.Override.ConnectTimeout", "4000");
  auto communicator = ice::make_client_communicator(*properties, config::value_of(*properties, "Ice.Default.Locator"));
  if (!communicator) return fail(communicator.error());
  communicator_ = *std::move(communicator);
  if (!communicator_->getDefaultLocator()) {
    return fail(errc::invalid_argument, "no registry is specified; give --locator or the property Ice.Default.Locator");
  }
  return ice::admin_client::log_in(communicator_.communicator(), purpose_);
}

const result<ice::admin_client>& registry_login::client() {
  if (!client_) client_.emplace(log_in());
  return *client_;
}

}  // namespace muster::apps
