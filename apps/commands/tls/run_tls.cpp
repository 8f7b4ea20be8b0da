#include <fmt/ranges.h>

#include "apps/subcommands.hpp"
#include "muster/grid/daemon/certificates.hpp"

namespace muster::apps {

int run(const config::make_authority& command) {
  const std::filesystem::path folder = command.folder;
  if (const auto made = os::create_authority(folder, std::chrono::days{command.days}); !made) {
    print_error("muster tls authority", made.error().message);
    return 1;
  }
  fmt::print(
      "Made an authority in '{0}'. Keep {1} secret; no machine of the grid needs it.\n"
      "Next, for each machine: muster tls certificate NAME --ca {0} [--server] --host ADDRESS\n",
      folder.string(), os::authority_key_file);
  return 0;
}

int run(const config::make_certificate& command) {
  const os::certificate_order order{
      .identity = {command.name, command.is_for_server ? os::machine_role::server : os::machine_role::agent},
      .hosts = command.hosts,
      .authority_folder = command.authority_folder,
      .folder = command.folder.empty() ? command.name : command.folder,
      .lifetime = std::chrono::days{command.days}};
  const auto issued = os::issue_certificate(order);
  if (!issued) {
    print_error("muster tls certificate", issued.error().message);
    return 1;
  }
  fmt::print("Made the folder '{}' for the {} '{}', valid until {} for {}.\n", order.folder.string(),
             to_string(order.identity.role), command.name, issued->last_day, fmt::join(issued->hosts, ", "));
  return 0;
}

}  // namespace muster::apps
