#include "apps/common/application_file.hpp"

#include <filesystem>
#include <system_error>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

result<grid::catalog::descriptor::xml::source_file> read_source_file(const std::string& path, std::size_t bytes_max) {
  const auto content = os::read_file(path, bytes_max);
  if (!content) return fail(content.error());
  std::error_code failure;  // if there is no canonical path, as for a pipe, `path` is used as given
  const auto canonical = std::filesystem::canonical(path, failure);
  return grid::catalog::descriptor::xml::source_file{failure ? path : canonical.string(),
                                                     {content->begin(), content->end()}};
}

}  // namespace

result<grid::catalog::descriptor::xml::loaded_application> read_application_file(
    const std::string& path, const grid::catalog::descriptor::xml::options& options) {
  return grid::catalog::descriptor::xml::read_application(path, read_source_file, options);
}

result<IceGrid::ApplicationDescriptor> read_default_templates(const std::string& path) {
  auto loaded = read_application_file(path);
  if (!loaded) return fail(loaded.error());
  IceGrid::ApplicationDescriptor defaults;
  defaults.serverTemplates = std::move(loaded->descriptor.serverTemplates);
  defaults.serviceTemplates = std::move(loaded->descriptor.serviceTemplates);
  defaults.propertySets = std::move(loaded->descriptor.propertySets);
  return defaults;
}

result<std::vector<std::string>> deploy_application_file(const Ice::CommunicatorPtr& communicator,
                                                         const std::string& path,
                                                         std::span<const std::string> targets_and_variables,
                                                         const std::filesystem::path& last_deployed_file) {
  using location = grid::ice::admin_client::location;
  const bool is_collocated = communicator->getProperties()->getPropertyAsInt("IceGrid.Node.CollocateRegistry") > 0;
  const auto client = grid::ice::admin_client::log_in(communicator, grid::ice::admin_client::purpose::for_writing,
                                                      is_collocated ? location::collocated : location::remote);
  if (!client) return fail(client.error());
  auto options = grid::catalog::descriptor::xml::options_from(targets_and_variables);
  options.default_templates = [&] { return client->default_templates(); };
  auto loaded = read_application_file(path, options);
  if (!loaded) return fail(loaded.error());

  const bytes encoded = grid::catalog::descriptor::encode(loaded->descriptor);
  const auto last_deployed = os::read_file(last_deployed_file, encoded.size());
  if (!last_deployed && last_deployed.error().code == errc::io_error) return fail(last_deployed.error());
  if (last_deployed == encoded) {
    const auto deployed = client->application(loaded->descriptor.name);
    if (!deployed && deployed.error().code != errc::not_found) return fail(deployed.error());
    if (deployed && grid::catalog::descriptor::encode(deployed->descriptor) != encoded) {
      loaded->warnings.push_back(
          fmt::format("{}: not deployed again, because application '{}' has changed since the last deployment and this "
                      "file has not; to replace the application, run muster app sync",
                      path, loaded->descriptor.name));
    }
    if (deployed) return std::move(loaded->warnings);
  }
  auto stored = client->sync(loaded->descriptor, grid::ice::admin_client::restarts::allowed);
  if (!stored && stored.error().code == errc::not_found) stored = client->add(loaded->descriptor);
  if (!stored) return fail(stored.error().code, "{}: {}", path, stored.error().message);
  if (const auto saved = os::save_file(last_deployed_file, encoded); !saved) {
    loaded->warnings.push_back(saved.error().message);
  }
  return std::move(loaded->warnings);
}

}  // namespace muster::apps
