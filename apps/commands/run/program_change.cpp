#include "apps/commands/run/program_change.hpp"

#include "muster/base/duration_text.hpp"
#include "muster/grid/front_end/api/application_json.hpp"

namespace muster::apps {
namespace {

namespace json = boost::json;

/// Returns the settings as a flat object, so that each difference is printed as one line.
json::object settings_of(const program_application& application) {
  const auto& program = application.program;
  json::object out;
  for (const auto& [name, value] : {std::pair{"program", &program.exe},
                                    {"folder", &program.pwd},
                                    {"user", &program.user},
                                    {"activation", &program.activation},
                                    {"stop timeout", &program.deactivation_timeout}}) {
    if (!value->empty()) out[name] = *value;
  }
  if (!program.exe.empty()) out["arguments"] = grid::front_end::api::texts_json(program.options);
  for (const auto& variable : program.environment) {
    const auto equals = variable.find('=');
    out["variable " + variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  for (const auto& [name, value] : program.properties) out[name] = value;
  for (const auto& [number, node] : application.copies) out["copy " + application.server_of(number)] = "on " + node;
  return out;
}

json::object settings_of(const grid::catalog::update_strategy& strategy) {
  return {{"update order", strategy.starts_first ? "start-first" : "stop-first"},
          {"update delay", to_duration_text(strategy.delay)},
          {"stable time", to_duration_text(strategy.stable_time)}};
}

}  // namespace

json::array changes_of_strategy(const grid::catalog::update_strategy& before,
                                const grid::catalog::update_strategy& after) {
  return grid::front_end::api::changes_between(settings_of(before), settings_of(after));
}

json::array changes_of_program(const program_application& before, const program_application& after, bool shows_values) {
  auto changes = grid::front_end::api::changes_between(settings_of(before), settings_of(after));
  for (auto& change : changes) {
    if (shows_values || !change.at("path").at(0).as_string().starts_with("variable ")) continue;
    for (const char* side : {"before", "after"}) {
      if (!change.at(side).is_null()) change.at(side) = "(hidden)";
    }
  }
  return changes;
}

}  // namespace muster::apps
