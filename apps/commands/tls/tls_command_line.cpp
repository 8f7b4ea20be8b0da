#include "apps/commands/tls/tls_command_line.hpp"

#include "apps/common/verb_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* tls_overview = R"(Makes the certificates with which the machines of a grid know each other.
Usage: muster tls VERB [ARGUMENTS]

  authority DIR      Make the grid's authority, once.
  certificate NAME   Make the folder of one machine: ca.pem, cert.pem and key.pem.

muster tls VERB --help explains a verb, with an example.
)";

void add_days_option(CLI::App& parser, int& days) {
  parser.add_option("--days", days, fmt::format("How long it is valid (default {}).", days))
      ->type_name("N")
      ->check(CLI::Range(1, 36'500).description(""));
}

result<tls_command> parse_tls_authority(std::span<const std::string> arguments) {
  verb_parser<tls_command> parser{"tls authority", "Makes an authority: ca.pem, and the secret ca-key.pem."};
  make_authority out;
  parser.add_positional("DIR", out.folder, "The folder for both files.");
  add_days_option(parser.app(), out.days);
  return parser.parse(arguments, out, R"(
EXAMPLE
  muster tls authority ca
)");
}

result<tls_command> parse_tls_certificate(std::span<const std::string> arguments) {
  verb_parser<tls_command> parser{"tls certificate", "Makes the folder of one machine: ca.pem, cert.pem and key.pem."};
  make_certificate out;
  parser.add_positional("NAME", out.name, "The name of the machine's node, and of its replica.");
  auto& app = parser.app();
  app.add_option("--ca", out.authority_folder, "The folder that `muster tls authority` has made.")
      ->type_name("DIR")
      ->required();
  app.add_flag("--server", out.is_for_server, "The machine may run a replica. Otherwise it may only run a node.");
  app.add_option("--host", out.hosts, "An address or a DNS name of the machine; may be repeated.")
      ->type_name("HOST")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--out", out.folder, "The folder to make (default: NAME).")->type_name("DIR");
  add_days_option(app, out.days);
  return parser.parse(arguments, out, R"(
The certificate is also valid for the hosts NAME, localhost, 127.0.0.1 and ::1.

EXAMPLES
  muster tls certificate a --ca ca --server --host 10.0.0.1
  muster tls certificate web-1 --ca ca --host 10.0.0.7,web-1.example.org
)");
}

}  // namespace

result<tls_command> parse_tls(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return tls_command{show_text{tls_overview}};
  if (arguments.front() == "authority") return parse_tls_authority(arguments.subspan(1));
  if (arguments.front() == "certificate") return parse_tls_certificate(arguments.subspan(1));
  return fail(errc::invalid_argument, "muster tls {}: no such verb; the verbs are authority and certificate",
              arguments.front());
}

}  // namespace muster::config
