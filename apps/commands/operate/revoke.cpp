// `muster nodes revoke`, which revokes a machine's certificates.

#include <map>

#include <fmt/ranges.h>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/subcommands.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps::operate {
namespace {

/// Sends the revocation, and retries if the answer is lost. The revocation closes the machine's connections, and one of
/// them may have carried the request. The next attempt uses another connection.
result<json::value> revoke_until_answered(const command_line& line) {
  constexpr int attempts_max = 10;
  auto deadline = instant_never;
  const auto revoke = [&] {
    const api_client registry{line};
    auto answer = registry.call("POST", {"nodes", line.name, "revoke"}, line.parameters);
    deadline = std::min(deadline, registry.timeouts().deadline());
    return answer;
  };
  auto answer = revoke();
  if (answer || answer.error().code != errc::outcome_unknown) return answer;
  for (int attempt = 1;
       !answer && attempt < attempts_max && os::now() < deadline && pause_while_read(std::chrono::milliseconds{500});
       ++attempt) {
    answer = revoke();
    if (!answer && answer.error().code == errc::permission_denied) break;
  }
  if (answer) return answer;
  return fail(errc::outcome_unknown,
              "the answer was lost, so the revocation may not be stored; this happens on the machine that is being "
              "revoked, so run the command again on another one ({})",
              answer.error().message);
}

std::string secrets_text(const json::value& answer) {
  std::map<std::string, std::vector<std::string>> servers_by_application;
  for (const auto& program : answer.at("programs").as_array()) {
    servers_by_application[field(program, "application")].push_back(field(program, "server"));
  }
  std::string out = answer.at("was_server").as_bool()
                        ? "The machine was a server agent or a replica, so it had access to the whole database and to "
                          "all tokens that clients sent to it.\n"
                          "Empty its data directory before you give it a new certificate.\n"
                        : "";
  if (servers_by_application.empty()) {
    return out + "As far as this replica knows, the machine has received no program's secrets.\n";
  }
  out += "The machine has received the secrets of these programs:\n";
  for (const auto& [application, servers] : servers_by_application) {
    out += printable(fmt::format("  {}: {}", application, fmt::join(servers, ", "))) + '\n';
  }
  return out;
}

void warn_of_pending(const command_line& line, const json::array& pending) {
  for (const auto& [reason, text] :
       {std::pair{"too_old",
                  "these peers are too old to enforce revocations, and accept the certificates until you upgrade them"},
        std::pair{"unconfirmed", "these peers have not confirmed the revocation; see `muster status`"},
        std::pair{"absent", "these peers are not connected, and get the revocation when they reconnect"}}) {
    std::vector<std::string> names;
    for (const auto& one : pending) {
      if (field(one, "reason") == reason) {
        names.push_back(fmt::format("{} '{}'", field(one, "kind"), field(one, "name")));
      }
    }
    if (!names.empty()) print_warning(line.program, fmt::format("{}: {}", text, fmt::join(names, ", ")));
  }
}

}  // namespace

result<int> revoke_machine(const command_line& line) {
  const auto answer = revoke_until_answered(line);
  if (!answer) return fail(answer.error());
  if (line.writes_json) {
    fmt::print("{}", json_line(*answer));
  } else {
    fmt::print(
        "{}: the certificates that were made until {} are revoked\n"
        "A certificate that `muster tls` did not issue is revoked only if its validity began by then.\n{}",
        printable(line.name), field(*answer, "until"), secrets_text(*answer));
  }
  (void)std::fflush(stdout);
  if (!answer->at("known").as_bool()) {
    print_warning(line.program,
                  fmt::format("this replica has never seen a machine named '{}'; check the name", line.name));
  }
  warn_of_pending(line, answer->at("pending").as_array());
  if (answer->at("spares_last_certificate").as_bool()) {
    print_warning(line.program,
                  "the machine's last certificate was issued after the time of the revocation, and stays valid");
  }
  return 0;
}

}  // namespace muster::apps::operate
