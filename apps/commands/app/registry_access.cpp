#include "apps/commands/app/registry_access.hpp"

#include "apps/common/application_file.hpp"
#include "muster/grid/catalog/transfer/registry_data.hpp"

namespace muster::apps::app {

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
