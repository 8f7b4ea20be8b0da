#include "apps/commands/ping/ping_command_line.hpp"

#include <string_view>

#include "apps/common/verb_parser.hpp"
#include "muster/config/endpoint_text.hpp"

namespace muster::config {
namespace {

result<void> check_ping_locator(const std::string& locator) {
  constexpr std::string_view advice = "expected <instance>/Locator:<endpoints>; muster ping --help explains it";
  const auto proxy = parse_proxy(locator);
  if (!proxy) {
    return fail(errc::invalid_argument, "muster ping: --locator '{}': {}; {}", locator, proxy.error().message, advice);
  }
  if (proxy->endpoints.empty()) {
    return fail(errc::invalid_argument, "muster ping: --locator '{}': it has no endpoint; {}", locator, advice);
  }
  return {};
}

}  // namespace

result<ping_command> parse_ping(std::span<const std::string> arguments) {
  verb_parser<ping_command> parser{
      "ping",
      "Checks for each endpoint of a locator whether a replica answers locate requests there, and shows the "
      "replica's name. Like other Ice clients, it accepts Ice's properties, such as --Ice.Config=FILE, or "
      "--IceSSL.CAs=FILE for ssl."};
  auto [properties, rest] = split_properties(arguments);
  ping_replica out{.locator = {}, .properties = std::move(properties)};
  double seconds = 5;
  parser.app()
      .add_option("--locator", out.locator,
                  "Proxy of the locator, with its endpoints (default: Ice.Default.Locator, or what the agent says).")
      ->type_name("PROXY");
  add_agent_option(parser.app(), out.properties);
  parser.app()
      .add_option("--timeout", seconds, "Time limit in seconds (default 5).")
      ->type_name("SECONDS")
      ->check(CLI::Range(0.001, 3600.0).description(""));
  auto parsed = parser.parse(rest, out,
                             R"(
EXAMPLES
  muster ping --locator 'MusterGrid/Locator:tcp -h localhost -p 4061' --timeout 2
  muster ping --Ice.Config=client.conf
  muster ping --locator 'MusterGrid/Locator:ssl -h host -p 4061' --IceSSL.CAs=/etc/muster/ca.pem \
      --IceSSL.CertFile=/etc/muster/me.pem --IceSSL.KeyFile=/etc/muster/me.key
)",
                             R"(
EXIT STATUS
  0 a replica answered at every endpoint; 1 at least one endpoint did not answer (its line says "no answer"), or
  a property is invalid; 2 wrong usage.
)");
  if (!parsed || std::holds_alternative<show_text>(*parsed)) return parsed;
  if (!out.locator.empty()) {
    if (auto status = check_ping_locator(out.locator); !status) return fail(std::move(status).error());
  }
  out.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::duration<double>{seconds});
  return ping_command{std::move(out)};
}

}  // namespace muster::config
