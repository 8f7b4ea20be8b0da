#include "apps/commands/tls/tls_command_line.hpp"

#include <chrono>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::config {
namespace {

void add_days_option(verb_parser& verb, int& days) {
  const auto text = fmt::format(
      "How long it is valid, in whole days from 1d to 36500d. A bare number means days. Default: {}d.", days);
  verb.add_value("--days", "TIME", days, text)
      ->transform(time_as_number_of(std::chrono::days{1}))
      ->check(number_from_to(1, 36'500, "expected whole days from 1d to 36500d"));
}

void declare_authority(verb_parser& verb, tls_command& parsed) {
  verb.manual = {.description = "It writes ca.pem, and the secret ca-key.pem. No key is ever replaced.",
                 .examples = "{program} ca"};
  auto& out = verb.values_for<make_authority>(parsed);
  verb.add_operand("DIR", out.folder, "The folder for both files.");
  add_days_option(verb, out.days);
  add_json_option(verb, out.writes_json);
}

void declare_certificate(verb_parser& verb, tls_command& parsed) {
  verb.manual = {.description =
                     "The folder has ca.pem, cert.pem and key.pem. No key is ever replaced. The certificate is also "
                     "valid for the hosts NAME, localhost, 127.0.0.1 and ::1. It ends with the authority's at the "
                     "latest.",
                 .examples = R"({program} a --ca ca --server --host 10.0.0.1
{program} web-1 --ca ca --host 10.0.0.7,web-1.example.org)"};
  auto& out = verb.values_for<make_certificate>(parsed);
  verb.add_operand("NAME", out.name, "The name of the machine's node, and of its replica.");
  verb.add_value("--ca", "DIR", out.authority_folder, "The folder that `muster tls authority` has made.")->required();
  verb.add_flag("--server", out.is_for_server, "The machine may run a replica. Otherwise it may only run a node.");
  verb.add_flag("--no-programs", out.forbids_programs,
                "The machine gets no program to run, and none of their secrets, whatever its agent declares.");
  verb.add_value("--host", "HOST,...", out.hosts, "Addresses or DNS names of the machine. May be repeated.")
      ->delimiter(',');
  verb.add_value("--out", "DIR", out.folder, "The folder to make. Default: NAME.");
  add_days_option(verb, out.days);
  add_json_option(verb, out.writes_json);
}

}  // namespace

void declare_tls(verb_parser& tls, tls_command& parsed) {
  tls.description("Make the certificates by which machines know each other.");
  declare_authority(tls.add_verb("authority", "Make the grid's authority, once."), parsed);
  declare_certificate(tls.add_verb("certificate", "Make the folder of one machine."), parsed);
}

result<tls_command> parse_tls(std::span<const std::string> arguments) {
  return parse_verb("muster tls", declare_tls, arguments);
}

}  // namespace muster::config
