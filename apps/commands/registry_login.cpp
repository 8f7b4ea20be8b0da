#include "apps/commands/registry_login.hpp"

#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/ice/base/client_communicator.hpp"

namespace muster::apps {

result<ice::admin_client> registry_login::log_in() {
  if (!address()) return fail(address().error());
  auto needs_admin =
      fail(errc::permission_denied,
           "this command needs an administrator: set MUSTER_TOKEN to a token from `muster token create NAME --right "
           "admin`, or give --username and --password if the registry has a permissions verifier");
  const auto& agent = address()->agent;
  const bool lacks_login = agent && !address()->properties.contains("IceGridAdmin.Password");
  auto properties = address()->for_ice();
  if (!properties) return lacks_login && !agent->peer().is_admin ? needs_admin : fail(properties.error());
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
  auto client = ice::admin_client::log_in(communicator_.communicator(), purpose_);
  if (!client && client.error().code == errc::permission_denied && lacks_login) return needs_admin;
  return client;
}

const result<grid_address>& registry_login::address() {
  if (!address_) address_.emplace(find_grid("muster", properties_, needs_));
  return *address_;
}

const result<ice::admin_client>& registry_login::client() {
  if (!client_) client_.emplace(log_in());
  return *client_;
}

}  // namespace muster::apps
