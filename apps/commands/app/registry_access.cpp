#include "apps/commands/app/registry_access.hpp"

#include "apps/common/application_file.hpp"
#include "apps/common/unused_options.hpp"
#include "muster/grid/catalog/transfer/registry_data.hpp"

namespace muster::apps::app {

result<grid_connection*> registry_access::connect() {
  if (connection_) return connection_.get();
  if (const auto* agent = login_->address() ? login_->address()->agent_for_changes() : nullptr) {
    login_->address()->warn_of_options_for_ice();
    connection_ = connect_by_http(*agent, purpose_);
  } else if (const auto session = login_->client()) {
    connection_ = connect_by_ice(*login_);
  } else {
    return fail(session.error());
  }
  return connection_.get();
}

void registry_access::disconnect() {
  connection_.reset();
  login_.emplace(line_.properties, purpose_);
}

result<grid::catalog::state> registry_access::copy_applications(const std::string& only) {
  return connect()
      .and_then([&](grid_connection* grid) { return grid->applications(only); })
      .and_then(grid::catalog::transfer::build_catalog);
}

result<boost::json::value> registry_access::read_list(std::string_view name, const operate::pairs& selection) {
  return connect().and_then([&](const grid_connection* grid) { return grid->call_route("GET", {name}, selection); });
}

grid::catalog::descriptor::xml::options registry_access::reader_options() {
  auto options = grid::catalog::descriptor::xml::options_from(line_.targets_and_variables);
  options.default_templates = [this]() -> result<IceGrid::ApplicationDescriptor> {
    has_read_templates_ = true;
    if (!line_.default_templates.empty()) return read_default_templates(line_.default_templates);
    auto defaults = connect().and_then(&grid_connection::default_templates);
    if (!defaults) {
      defaults.error().message +=
          " (--default-templates FILE reads the default templates from a file instead of the registry)";
    }
    return defaults;
  };
  return options;
}

void registry_access::warn_of_unused_template_options(bool needs_no_registry) const {
  if (!has_read_templates_ && !line_.default_templates.empty()) {
    warn_of_unused("--default-templates", "on files that do not import the default templates");
  }
  if (needs_no_registry && !(has_read_templates_ && line_.default_templates.empty())) {
    warn_of_unused_except(line_.properties, {}, "on files that need no templates from the registry");
  }
}

}  // namespace muster::apps::app
