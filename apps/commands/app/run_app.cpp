#include "apps/commands/app/commands.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps {

int run(const run_app& command) {
  const auto line = parse_app_command_line(command.arguments);
  if (!line) {
    print_error("muster app", line.error().message);
    return 2;
  }
  app::report out{*line};
  switch (line->verb) {
    case app_verb::help: fmt::print("{}", line->help); break;
    case app_verb::validate: app::validate_files(*line, out); break;
    case app_verb::show: app::show_files(*line, out); break;
    case app_verb::list: app::list_applications(*line, out); break;
    case app_verb::describe: app::describe_applications(*line, out); break;
    case app_verb::resume:
    case app_verb::undo: app::continue_rollouts(*line, out); break;
    case app_verb::history: app::show_history(*line, out); break;
    case app_verb::rollouts: app::show_rollouts(*line, out); break;
    case app_verb::rollback: app::roll_back(*line, out); break;
    case app_verb::diff:
    case app_verb::add:
    case app_verb::sync:
    case app_verb::update:
    case app_verb::remove: app::change_applications(*line, out); break;
  }
  return out.finish();
}

}  // namespace muster::apps
