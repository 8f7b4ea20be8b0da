#include <fmt/ranges.h>
#include <boost/json/value_from.hpp>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/certificates.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps {

int run(const config::make_authority& command) {
  const std::filesystem::path folder = command.folder;
  if (const auto made = os::create_authority(folder, std::chrono::days{command.days}); !made) {
    print_error("muster tls authority", made.error());
    return 1;
  }
  const auto text = fmt::format(
      "Created a certificate authority (CA) in '{0}'. Keep {1} secret; no machine of the grid needs it.\n"
      "Next, for each machine: muster tls certificate NAME --ca {0} [--server] --host ADDRESS\n",
      folder.string(), os::authority_key_file);
  print_result(command.writes_json, {{"folder", api::to_json_text(command.folder)}, {"days", command.days}}, text);
  return 0;
}

int run(const config::make_certificate& command) {
  const os::certificate_order order{
      .identity = {command.name, command.is_for_server ? os::machine_role::server : os::machine_role::agent,
                   /*may_run_programs=*/!command.forbids_programs},
      .hosts = command.hosts,
      .authority_folder = command.authority_folder,
      .folder = command.folder.empty() ? command.name : command.folder,
      .lifetime = std::chrono::days{command.days}};
  const auto issued = os::issue_certificate(order);
  if (!issued) {
    print_error("muster tls certificate", issued.error());
    return 1;
  }
  const auto text = fmt::format("Created the certificate directory '{}' for the {} '{}', valid until {} for {}.{}\n",
                                order.folder.string(), to_string(order.identity.role), command.name, issued->last_day,
                                fmt::join(issued->hosts, ", "),
                                command.forbids_programs ? " An agent with this certificate runs no programs." : "");
  print_result(command.writes_json,
               {{"folder", api::to_json_text(order.folder.string())},
                {"name", api::to_json_text(command.name)},
                {"role", to_string(order.identity.role)},
                {"may_run_programs", order.identity.may_run_programs},
                {"valid_until", issued->last_day},
                {"hosts", boost::json::value_from(issued->hosts)}},
               text);
  return 0;
}

}  // namespace muster::apps
