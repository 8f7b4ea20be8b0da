#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "apps/commands/agent_client.hpp"
#include "apps/common/configuration.hpp"
#include "apps/common/print_result.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/ice/locate/ping.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

void print_answers(const std::vector<grid::ice::ping_answer>& answers, bool writes_json) {
  boost::json::array endpoints;
  std::string text;
  for (const auto& answer : answers) {
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(answer.round_trip).count();
    boost::json::object fields{{"endpoint", grid::front_end::api::to_json_text(answer.endpoint)},
                               {"up", answer.is_up},
                               {"registry", nullptr},
                               {"round_trip_us", nullptr},
                               {"failure", nullptr}};
    if (answer.is_up) {
      fields["registry"] = grid::front_end::api::to_json_text(answer.registry);
      fields["round_trip_us"] = micros;
      text += fmt::format("{}: up, {} ({} us)\n", answer.endpoint, answer.registry, micros);
    } else {
      fields["failure"] = grid::front_end::api::to_json_text(answer.failure);
      text += fmt::format("{}: no answer: {}\n", answer.endpoint, answer.failure);
    }
    endpoints.emplace_back(std::move(fields));
  }
  print_result(writes_json, {{"endpoints", endpoints}}, text);
}

}  // namespace

int run(const ping_replica& command) {
  const auto fail_command = [](const error& cause) {
    print_error("muster ping", cause);
    return 1;
  };
  if (!command.locator.empty()) {
    warn_of_unused_among(command.properties, {agent_property, "IceGridAdmin."}, "with --locator");
    if (has_argument(command.properties, "Ice.Default.Locator")) {
      warn_of_unused("--Ice.Default.Locator", "with --locator");
    }
  }
  const auto properties = command.locator.empty()
                              ? find_grid("muster ping", command.properties).and_then(&grid_address::for_ice)
                              : load_tool_properties("muster ping", command.properties);
  if (!properties) return fail_command(properties.error());
  if (const auto usable = grid::daemon::check_encrypted_key(*properties); !usable) return fail_command(usable.error());
  const auto locator = command.locator.empty() ? config::value_of(*properties, "Ice.Default.Locator") : command.locator;
  if (locator.empty()) {
    print_error("muster ping",
                "no locator to ask; give --locator or the property Ice.Default.Locator (see muster ping --help)");
    return 2;
  }
  const auto answers = grid::ice::ping_locator(locator, command.timeout, os::now, *properties);
  if (!answers) return fail_command(answers.error());
  print_answers(*answers, command.writes_json);
  return std::ranges::all_of(*answers, &grid::ice::ping_answer::is_up) ? 0 : 1;
}

}  // namespace muster::apps
