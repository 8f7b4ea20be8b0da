#include <fmt/ranges.h>
#include <boost/json/value_from.hpp>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/grid/daemon/certificates.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps {
namespace {

/// Prints the certificate that was written to `folder`, or the error. Returns the exit status.
int report_issue(std::string_view program, const result<grid::daemon::issued_certificate>& issued,
                 const std::string& folder, bool writes_json) {
  if (!issued) {
    print_error(program, issued.error());
    return 1;
  }
  const auto& identity = issued->identity;
  const auto text =
      fmt::format("Created the certificate directory '{}' for the {} '{}', valid until {} for {}.{}", folder,
                  to_string(identity.role), identity.name, issued->last_day, fmt::join(issued->hosts, ", "),
                  identity.may_run_programs ? "" : " An agent with this certificate runs no programs.");
  print_result(writes_json,
               {{"folder", grid::front_end::api::to_json_text(folder)},
                {"name", grid::front_end::api::to_json_text(identity.name)},
                {"role", to_string(identity.role)},
                {"may_run_programs", identity.may_run_programs},
                {"valid_until", issued->last_day},
                {"hosts", boost::json::value_from(issued->hosts)}},
               printable(text) + '\n');
  return 0;
}

}  // namespace

int run(const make_authority& command) {
  const std::filesystem::path folder = command.folder;
  if (const auto made = grid::daemon::create_authority(folder, std::chrono::days{command.days}); !made) {
    print_error("muster tls authority", made.error());
    return 1;
  }
  const auto text = fmt::format(
      "Created a certificate authority (CA) in '{0}'. Keep {1} secret; no machine of the grid needs it.\n"
      "Next, for each machine: muster tls certificate NAME --ca {0} [--server] --host ADDRESS\n",
      folder.string(), grid::daemon::authority_key_file);
  print_result(command.writes_json,
               {{"folder", grid::front_end::api::to_json_text(command.folder)}, {"days", command.days}}, text);
  return 0;
}

int run(const make_certificate& command) {
  const grid::daemon::certificate_order order{
      .identity = {command.name,
                   command.is_for_server ? grid::daemon::machine_role::server : grid::daemon::machine_role::agent,
                   /*may_run_programs=*/!command.forbids_programs},
      .hosts = command.hosts,
      .authority_folder = command.authority_folder,
      .folder = command.folder.empty() ? command.name : command.folder,
      .lifetime = std::chrono::days{command.days}};
  return report_issue("muster tls certificate", grid::daemon::issue_certificate(order), order.folder.string(),
                      command.writes_json);
}

int run(const renew_certificate& command) {
  const grid::daemon::renewal_order order{
      .certificate = command.certificate,
      .signer_folder = command.old_authority_folder.empty() ? command.authority_folder : command.old_authority_folder,
      .authority_folder = command.authority_folder,
      .folder = command.folder,
      .lifetime = std::chrono::days{command.days}};
  return report_issue("muster tls renew", grid::daemon::renew_certificate(order), command.folder, command.writes_json);
}

}  // namespace muster::apps
