#include "apps/app/registry_access.hpp"

#include "apps/application_file.hpp"
#include "apps/configuration.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/transfer/registry_data.hpp"
#include "muster/ice/base/client_communicator.hpp"

namespace muster::apps::app {

result<ice::admin_client> registry_access::log_in() {
  auto properties = load_tool_properties("muster", line_.properties);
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

const result<ice::admin_client>& registry_access::client() {
  if (!client_) client_.emplace(log_in());
  return *client_;
}

result<catalog::state> registry_access::copy_applications() {
  if (!client()) return fail(client().error());
  return client()->applications().and_then(transfer::build_catalog);
}

descriptor::xml::options registry_access::reader_options() {
  auto options = descriptor::xml::options_from(line_.targets_and_variables);
  options.default_templates = [this]() -> result<IceGrid::ApplicationDescriptor> {
    if (!line_.default_templates.empty()) return read_default_templates(line_.default_templates);
    auto defaults = client() ? client()->default_templates() : fail(client().error());
    if (!defaults) defaults.error().message += " (--default-templates FILE reads them from a file)";
    return defaults;
  };
  return options;
}

}  // namespace muster::apps::app
