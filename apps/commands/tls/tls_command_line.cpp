#include "apps/commands/tls/tls_command_line.hpp"

#include <chrono>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

void add_days_option(verb_parser& verb, int& days) {
  const auto text = fmt::format(
      "How long the certificate is valid, in whole days from 1d to 36500d. A number without a unit means days. "
      "Default: {}.",
      days != 0 ? fmt::format("{}d", days) : "as long as the existing certificate");
  verb.add_value("--days", "TIME", days, text)
      ->transform(time_as_number_of(std::chrono::days{1}))
      ->check(number_from_to(1, 36'500, "expected whole days from 1d to 36500d"));
}

void declare_authority(verb_parser& verb, tls_command& parsed) {
  verb.manual = {.description =
                     "Run this command once per grid. It writes the CA certificate to ca.pem, and the CA's private key "
                     "to ca-key.pem, which you must keep secret. An existing key is never overwritten.",
                 .examples = "{program} ca"};
  auto& out = verb.values_for<make_authority>(parsed);
  verb.add_operand("DIR", out.folder, "The directory for both files.");
  add_days_option(verb, out.days);
  add_json_option(verb, out.writes_json);
}

void declare_certificate(verb_parser& verb, tls_command& parsed) {
  verb.manual = {.description =
                     "The command creates a directory that contains ca.pem, cert.pem and key.pem. An existing key is "
                     "never overwritten. In addition to any --host, the certificate is valid for NAME, localhost, "
                     "127.0.0.1 and ::1. It expires no later than the CA certificate.",
                 .examples = R"({program} a --ca ca --server --host 10.0.0.1
{program} web-1 --ca ca --host 10.0.0.7,web-1.example.org)"};
  auto& out = verb.values_for<make_certificate>(parsed);
  verb.add_operand("NAME", out.name, "The name of the machine's node, and of its replica.");
  verb.add_value("--ca", "DIR", out.authority_folder, "The CA directory created by `muster tls authority`.")
      ->required();
  verb.add_flag("--server", out.is_for_server,
                "Allow the machine to run a replica. Without this option, it can only run a node.");
  verb.add_flag("--no-programs", out.forbids_programs,
                "Never send programs or their secrets to this machine, regardless of its agent's options.");
  verb.add_value("--host", "HOST,...", out.hosts, "Addresses or DNS names of the machine. May be repeated.")
      ->delimiter(',');
  verb.add_value("--out", "DIR", out.folder, "The directory to create. Default: NAME.");
  add_days_option(verb, out.days);
  add_json_option(verb, out.writes_json);
}

void declare_renewal(verb_parser& verb, tls_command& parsed) {
  verb.manual = {.description =
                     "The new certificate has the name, role, hosts and restrictions of the existing one, which may "
                     "have expired. It gets a new key, in a new directory, and the existing files do not change. An "
                     "earlier `muster nodes revoke` does not cover it, so give it only to a machine that you trust.",
                 .examples = "{program} web-1 --ca ca --out web-1-new"};
  auto& out = verb.values_for<renew_certificate>(parsed);
  verb.add_operand("DIR", out.certificate, "The existing certificate directory, or just its file cert.pem.");
  verb.add_value("--ca", "DIR", out.authority_folder, "The CA directory created by `muster tls authority`.")
      ->required();
  verb.add_value("--out", "DIR", out.folder, "The directory to create.")->required();
  verb.add_value("--old-ca", "DIR", out.old_authority_folder,
                 "The directory of the CA that has signed the existing certificate, if you are replacing that CA. Only "
                 "its ca.pem is read. Default: --ca.");
  add_days_option(verb, out.days);
  add_json_option(verb, out.writes_json);
}

}  // namespace

void declare_tls(verb_parser& tls, tls_command& parsed) {
  tls.description("Create the TLS certificates that authenticate machines.");
  declare_authority(tls.add_verb("authority", "Create the grid's certificate authority (CA)."), parsed);
  declare_certificate(tls.add_verb("certificate", "Issue a certificate and key for one machine."), parsed);
  declare_renewal(tls.add_verb("renew", "Issue a new certificate and key in place of an existing certificate."),
                  parsed);
}

result<tls_command> parse_tls(std::span<const std::string> arguments) {
  return parse_verb("muster tls", declare_tls, arguments);
}

}  // namespace muster::apps
