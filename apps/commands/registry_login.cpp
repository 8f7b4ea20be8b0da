#include "apps/commands/registry_login.hpp"

#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/ice/base/client_communicator.hpp"

namespace muster::apps {
namespace {

void warn_of_options_unused_by_ice(const property_arguments& arguments, const config::property_map& properties) {
  if (const auto ssl = config::value_of(properties, "IceGridAdmin.AuthenticateUsingSSL"); !ssl.empty() && ssl != "0") {
    warn_of_unused_among(arguments, {"IceGridAdmin.Username", "IceGridAdmin.Password"},
                         "in a login with a certificate");
  }
  auto others = arguments;
  std::erase_if(others, [&](const auto& argument) {
    const auto prefix = argument.first.substr(0, argument.first.find('.'));
    return (prefix == "Ice" && !argument.first.starts_with("Ice.Admin.")) || prefix == "IceSSL" ||
           properties.contains("Ice.Plugin." + prefix) || argument.first.starts_with("Muster.Tls.");
  });
  warn_of_unused_except(others,
                        {config::agent_property, "IceGridAdmin.Username", "IceGridAdmin.Password",
                         "IceGridAdmin.Replica", "IceGridAdmin.AuthenticateUsingSSL"},
                        "on this command");
}

}  // namespace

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
  warn_of_options_unused_by_ice(properties_, *properties);
  // Allow messages of 256 MiB, because a large application can exceed Ice's default limit of 1 MiB.
  properties->try_emplace("Ice.MessageSizeMax", "262144");
  // If a replica hangs, give up early enough to try another one.
  properties->try_emplace("Ice.Override.ConnectTimeout", "4000");
  const auto locator = config::value_of(*properties, "Ice.Default.Locator");
  auto communicator = ice::make_client_communicator(*properties, locator);
  if (!communicator && !locator.empty() && !config::parse_proxy(locator)) {
    return fail(ice::explain_bad_locator(locator));
  }
  if (!communicator) return fail(communicator.error());
  communicator_ = *std::move(communicator);
  if (!communicator_->getDefaultLocator()) {
    return fail(errc::invalid_argument, "no registry is specified; give --locator or the property Ice.Default.Locator");
  }
  return ice::admin_client::log_in(communicator_.communicator(), purpose_, ice::admin_client::location::remote,
                                   lacks_login ? std::optional{needs_admin.value()} : std::nullopt);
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
