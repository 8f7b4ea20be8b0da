#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "apps/commands/receptionist/cluster_query.hpp"
#include "apps/commands/receptionist/console.hpp"
#include "apps/commands/receptionist/console_output.hpp"
#include "apps/commands/receptionist/receptionist_command_line.hpp"
#include "apps/common/configuration.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/log.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/configuration_file.hpp"
#include "muster/os/line_reader.hpp"
#include "muster/os/signals.hpp"
#include "muster/runtime/join.hpp"

namespace muster::apps {
namespace {

constexpr std::string_view receptionist_program = "muster receptionist";
/// The name of the actor system, and the default name of the cluster.
constexpr const char* system_name = "muster";
constexpr std::chrono::seconds shutdown_timeout{5};
constexpr std::chrono::seconds output_drain_timeout{2};

/// Merges the properties from three sources, each of which overrides the earlier ones: the file given with --config,
/// the files listed in `Ice.Config`, and the command line.
result<config::property_map> load_receptionist_properties(const receptionist_command_line& line) {
  config::property_map properties;
  if (line.file) {
    auto file_properties = os::read_configuration(*line.file);
    if (!file_properties) return fail(std::move(file_properties).error());
    properties = std::move(*file_properties);
  }
  if (line.is_query()) {
    warn_of_unused_among(line.properties, {"cluster.http", "cluster.listen", "cluster.published", "cluster.arbiter"},
                         "on a query, which does not join the cluster");
  }
  auto overrides = load_tool_properties("muster receptionist", line.properties);
  if (!overrides) return fail(std::move(overrides).error());
  for (auto& [name, value] : *overrides) properties.insert_or_assign(name, std::move(value));
  return merge_receptionist_properties(std::move(properties), line);
}

bool should_use_colours() { return ::isatty(STDOUT_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr; }

/// Delays the console's first query until the node has received the cluster's registrations, because a script may send
/// the query before the node has joined. On a guest it delays every query, because a guest fetches each key separately.
/// Only the input thread calls `pass`.
class first_question {
 public:
  explicit first_question(receptionist::handle services) : services_{std::move(services)} {}

  void pass(std::string_view line) {
    const auto command =
        has_waited_ && !services_.is_guest() ? std::nullopt : parse_console_command(line).value_or(std::nullopt);
    if (!command) return;
    has_waited_ = holds<leave_cluster, quit_console>(*command);
    if (!holds<find_key, send_text, watch_key, show_keys, show_members>(*command)) return;
    has_waited_ = true;
    const auto key_of = [](const auto& one) -> any_key {
      if constexpr (requires { one.key; }) return service_key<echo_message>{one.key};
      return {};
    };
    const auto found = services_.find_complete(std::visit(key_of, *command)).get();
    is_unanswered_ = !found && found.error().code == errc::timed_out;
  }
  [[nodiscard]] bool is_unanswered() const noexcept { return is_unanswered_; }

 private:
  template <typename... Commands>
  [[nodiscard]] static bool holds(const console_command& command) {
    return (std::holds_alternative<Commands>(command) || ...);
  }

  const receptionist::handle services_;
  bool has_waited_{false};
  bool is_unanswered_{false};
};

/// Joins the cluster and feeds standard input to the `console` actor, which runs the user's commands. Returns when that
/// actor has finished. The order of the local variables matters: each must outlive the later ones that use it.
result<console_result> run_cluster_node(const config::property_map& properties, const receptionist_command_line& line,
                                        event_log& log) {
  auto pool = os::actor_pool::make({});
  if (!pool) return fail(std::move(pool).error());
  auto out = console_output::open(
      {.writes_json = line.writes_json,
       .style = {.start_time = os::now(), .has_colours = !line.writes_json && should_use_colours()}});
  if (!out) return fail(std::move(out).error());

  // `end_promise` is declared before the actor system, because the console may use it until the system has stopped.
  std::promise<console_result> end_promise;
  actor_system system{system_name, {.runs_on = *pool, .log = &log, .shutdown_timeout = shutdown_timeout}};
  auto node = cluster::try_join(system, {.properties = properties});
  if (!node) return fail(std::move(node).error());
  auto local_receptionist = receptionist::try_start(system, *node, receptionist::options{}.configuration(properties));
  if (!local_receptionist) return fail(std::move(local_receptionist).error());

  const std::shared_ptr<const console_options> options{
      new console_options{.system = system,
                          .local_receptionist = *local_receptionist,
                          .node = *node,
                          .out = *out,
                          .on_end = [&](console_result outcome) { end_promise.set_value(std::move(outcome)); }}};
  auto spawned = system.try_spawn_system<console>(spawn_options{.name = "console"}, options);
  if (!spawned) return fail(std::move(spawned).error());
  (*out)->attach(*spawned);

  const actor_ref<console_message> console_ref = *spawned;
  auto signals = os::signal_listener::start({SIGINT, SIGTERM, SIGHUP},
                                            [console_ref](int) { console_ref.tell(console_message{end_console{}}); });
  if (!signals) return fail(std::move(signals).error());
  first_question question{*local_receptionist};
  auto input = os::line_reader::start({.fd = STDIN_FILENO,
                                       .on_line =
                                           [console_ref, &question](os::line_reader::line read) {
                                             question.pass(read.text);
                                             console_ref.tell(console_line{read.number, std::move(read.text),
                                                                           read.is_too_long, std::move(read.permit)});
                                           },
                                       .on_end =
                                           [console_ref, stays = line.stays] {
                                             if (!stays) console_ref.tell(console_message{end_console{}});
                                           }});
  if (!input) return fail(std::move(input).error());

  auto outcome = end_promise.get_future().get();
  input->reset();  // stops the thread that reads standard input
  if (question.is_unanswered() && !outcome.is_failure && !outcome.has_joined) {
    outcome = {/*is_failure=*/true, "no seed has answered, so the answers above are incomplete; check --seed"};
  }
  // The node has left the cluster. Do not report the dead letters that its actors cause while they stop.
  system.dead_letters().close();
  if (const auto stopped = system.shutdown(shutdown_timeout); !stopped) {
    log.write(event{severity::warning, "stop_overdue"}.with("message", stopped.error().message));
  }
  (void)(*out)->drain(output_drain_timeout);
  return outcome;
}

}  // namespace

int run(const run_receptionist& command) {
  const auto fail_command = [](const error& cause) {
    print_error(receptionist_program, cause);
    return 1;
  };
  const auto line = parse_receptionist_command_line(receptionist_program, command.arguments);
  if (!line) return fail_command(line.error());
  using action = receptionist_command_line::action;
  switch (line->requested) {
    case action::show_help: fmt::print("{}", receptionist_help(receptionist_program)); return 0;
    case action::show_version: fmt::print("muster {}\n", MUSTER_VERSION); return 0;
    default: break;
  }
  if (!line->help.empty()) {
    fmt::print("{}", line->help);
    return 0;
  }
  set_json_errors(line->writes_json);
  auto properties = load_receptionist_properties(*line);
  if (!properties) return fail_command(properties.error());
  auto log_settings = grid::daemon::read_log_settings(*properties);
  if (!log_settings) return fail_command(log_settings.error());

  // Block the signals before any thread starts, so that every thread inherits the signal mask.
  os::ignore_write_signals();
  if (!line->is_query()) os::block_signals({SIGINT, SIGTERM, SIGHUP});
  const auto log = grid::daemon::log::open(*log_settings);
  if (!log) return fail_command(log.error());
  if (line->is_query()) {
    const auto answer = query_cluster(*line, *std::move(properties), **log);
    if (!answer) return fail_command(answer.error());
    const bool is_written = std::fputs(answer->c_str(), stdout) >= 0 && std::fflush(stdout) == 0;
    return is_written ? 0 : fail_command({errc::io_error, "the answer could not be written to standard output"});
  }
  const auto outcome = run_cluster_node(*properties, *line, **log);
  if (!outcome) return fail_command(outcome.error());
  if (!outcome->is_failure) return 0;
  print_error(receptionist_program, outcome->reason);
  return 1;
}

}  // namespace muster::apps
