#include "apps/commands/app/commands.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps {

int run(const config::run_app& command) {
  const auto line = config::parse_app_command_line(command.arguments);
  if (!line) {
    print_error("muster app", line.error().message);
    return 2;
  }
  app::report out{*line};
  switch (line->verb) {
    case config::app_verb::help: fmt::print("{}", line->help); break;
    case config::app_verb::validate: app::validate_files(*line, out); break;
    case config::app_verb::show: app::show_files(*line, out); break;
    case config::app_verb::list: app::list_applications(*line, out); break;
    case config::app_verb::describe: app::describe_applications(*line, out); break;
    case config::app_verb::resume:
    case config::app_verb::undo: app::continue_rollouts(*line, out); break;
    case config::app_verb::history: app::show_history(*line, out); break;
    case config::app_verb::rollouts: app::show_rollouts(*line, out); break;
    case config::app_verb::rollback: app::roll_back(*line, out); break;
    case config::app_verb::diff:
    case config::app_verb::add:
    case config::app_verb::sync:
    case config::app_verb::update:
    case config::app_verb::remove: app::change_applications(*line, out); break;
  }
  return out.finish();
}

}  // namespace muster::apps
