#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "apps/commands/agent_client.hpp"
#include "apps/common/configuration.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/ice/locate/ping.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

void print(const ice::ping_answer& answer) {
  if (answer.is_up) {
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(answer.round_trip).count();
    fmt::print("{}: up, {} ({} us)\n", answer.endpoint, answer.registry, micros);
  } else {
    fmt::print("{}: no answer: {}\n", answer.endpoint, answer.failure);
  }
}

}  // namespace

int run(const config::ping_replica& command) {
  const auto fail_command = [](const error& cause) {
    print_error("muster ping", cause.message);
    return 1;
  };
  const auto properties = command.locator.empty()
                              ? find_grid("muster ping", command.properties).and_then(&grid_address::for_ice)
                              : load_tool_properties("muster ping", command.properties);
  if (!properties) return fail_command(properties.error());
  if (const auto usable = os::check_encrypted_key(*properties); !usable) return fail_command(usable.error());
  const auto locator = command.locator.empty() ? config::value_of(*properties, "Ice.Default.Locator") : command.locator;
  if (locator.empty()) {
    print_error("muster ping",
                "no locator to ask; give --locator or the property Ice.Default.Locator (see muster ping --help)");
    return 2;
  }
  const auto answers = ice::ping_locator(locator, command.timeout, os::now, *properties);
  if (!answers) return fail_command(answers.error());
  for (const auto& answer : *answers) print(answer);
  return std::ranges::all_of(*answers, &ice::ping_answer::is_up) ? 0 : 1;
}

}  // namespace muster::apps
