#include "apps/commands/ping/ping_command_line.hpp"

#include <string_view>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"
#include "muster/config/endpoint_text.hpp"

namespace muster::apps {
namespace {

result<void> check_ping_locator(const std::string& locator) {
  constexpr std::string_view advice = "expected <instance>/Locator:<endpoints>; muster ping --help explains it";
  const auto proxy = config::parse_proxy(locator);
  if (!proxy) return fail(errc::invalid_argument, "--locator '{}': {}; {}", locator, proxy.error().message, advice);
  if (proxy->endpoints.empty()) {
    return fail(errc::invalid_argument, "--locator '{}': it has no endpoint; {}", locator, advice);
  }
  return {};
}

}  // namespace

void declare_ping(verb_parser& verb, ping_command& parsed) {
  verb.description("Check whether the replicas respond.");
  verb.manual = {.description =
                     "For each endpoint of a locator, the command checks whether a replica answers locate requests, "
                     "and shows the replica's name or the reason for the failure. Like other Ice clients, it accepts "
                     "Ice properties, such as --Ice.Config=FILE, or --IceSSL.CAs=FILE for ssl endpoints.",
                 .examples = R"({program} --locator 'MusterGrid/Locator:tcp -h localhost -p 4061'
{program} --Ice.Config=client.conf --timeout 2s
{program} --locator 'MusterGrid/Locator:ssl -h host -p 4061' \
    --IceSSL.CAs=ca.pem --IceSSL.CertFile=me.pem --IceSSL.KeyFile=me.key)",
                 .exit_status =
                     "0 a replica answered at every endpoint; 1 an endpoint did not answer (its line says \"no "
                     "answer\"), or a property is invalid; 2 wrong usage."};
  auto& out = verb.keep<ping_replica>();
  auto& seconds = verb.keep<double>(5.0);
  verb.add_value(
      "--locator", "PROXY", out.locator,
      "The locator, with its endpoints. Default: Ice.Default.Locator, or the locator that the agent reports.");
  add_agent_option(verb, out.properties);
  verb.add_value("--timeout", "TIME", seconds,
                 "How long to wait for a response, from 1ms to 1h. A number without a unit means seconds. Default: 5s.")
      ->transform(time_as_number_of(std::chrono::seconds{1}))
      ->check(number_from_to(0.001, 3600.0, "expected a time from 1ms to 1h, such as 2s"));
  add_json_option(verb, out.writes_json);
  verb.accept_properties(out.properties);
  verb.on_parsed([&] {
    out.timeout = std::chrono::round<std::chrono::milliseconds>(std::chrono::duration<double>{seconds});
    parsed = out;
    return out.locator.empty() ? result<void>{} : check_ping_locator(out.locator);
  });
}

result<ping_command> parse_ping(std::span<const std::string> arguments) {
  return parse_verb("muster ping", declare_ping, arguments);
}

}  // namespace muster::apps
