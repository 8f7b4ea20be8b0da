#include "muster/runtime/node.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/stop_request.hpp"
#include "muster/os/thread_start.hpp"
#include "muster/runtime/node_arguments.hpp"

namespace muster {
namespace {

// Do this before `main`, because a program may load its data before it creates its node.
[[maybe_unused]] const bool obeys_stop_signals = os::obey_stop_signals_as_process_one();

[[noreturn]] void exit_with(int status, std::FILE* stream, const std::string& text) {
  std::fputs(text.c_str(), stream);
  std::exit(status);  // NOLINT(concurrency-mt-unsafe): the node has no threads now
}

std::shared_ptr<actor_executor> make_pool(const node_options& options) {
  auto pool = os::actor_pool::make({.threads = options.threads, .blocking_threads = options.blocking_threads});
  if (!pool) throw refused{pool.error()};
  return *std::move(pool);
}

event_log* choose_log(const node_options& options, const config::property_map& properties) {
  const auto text = config::value_of(properties, cluster::log_level_property);
  if (text.empty() || options.log != &standard_error_log()) return options.log;
  for (const auto level : {severity::trace, severity::debug, severity::info, severity::warning, severity::error}) {
    if (in_lower_case(text) == to_string(level)) return &standard_error_log(level);
  }
  throw refused{{errc::invalid_argument, fmt::format("{} is '{}'; expected error, warning, info, debug or trace",
                                                     cluster::log_level_property, printable(text))}};
}

}  // namespace

struct node::parts {
  parts(muster::cluster::join_options settings, const node_options& wanted)
      : handles_signals{wanted.handles_signals},
        system{"muster",
               {.runs_on = make_pool(wanted),
                .log = choose_log(wanted, settings.properties),
                .shutdown_timeout = wanted.shutdown_timeout,
                .hooks = wanted.hooks}} {
    system.kernel()->on_shutdown([this] {
      stop.make();
      return is_running.load();
    });
    settings.properties.try_emplace("cluster.rejoin", "true");
    const auto options = muster::receptionist::options{wanted.receptionist}.add_configuration(settings.properties);
    cluster = muster::cluster::join(system, std::move(settings));
    muster::receptionist::start(system, cluster, options);
  }

  static std::shared_ptr<parts> from_command_line(std::span<const char* const> words,
                                                  muster::cluster::join_options settings, const node_options& options) {
    std::string program = words.empty() ? "node" : words.front();
    program.erase(0, program.rfind('/') + 1);
    const std::vector<std::string> arguments(words.begin() + (words.empty() ? 0 : 1), words.end());
    auto read = muster::cluster::read_node_arguments(arguments, options.leaves_unknown_options);
    if (!read) exit_with(2, stderr, fmt::format("{0}: error: {1}; see {0} --help\n", program, read.error().message));
    if (read->asks_for_help) exit_with(0, stdout, muster::cluster::node_help(program) + options.help);
    read->properties.merge(settings.properties);
    settings.properties = std::move(read->properties);
    try {
      auto out = std::make_shared<parts>(std::move(settings), options);
      out->program = program;
      out->words = std::move(read->words);
      if (out->cluster->is_guest()) return out;
      fmt::print(stderr, "{} listens: {}\n", out->cluster->self().name, out->cluster->address());
      return out;
    } catch (const refused& failure) {
      exit_with(1, stderr, fmt::format("{}: error: {}\n", program, failure.what()));
    }
  }

  std::string program{"node"};
  std::vector<std::string> words;
  os::stop_request stop;  ///< declared before `system`, because actors may use it until the system has stopped
  std::atomic<bool> is_running{false};  ///< true once `run` waits, and will therefore call `shutdown`
  const bool handles_signals;
  std::shared_ptr<parts> self;  ///< set if these parts must outlive the node
  actor_system system;
  std::shared_ptr<muster::cluster::node> cluster;
};

node::node(int argc, const char* const* argv, muster::cluster::join_options settings, const node_options& options)
    : node{parts::from_command_line({argv, static_cast<std::size_t>(argc)}, std::move(settings), options)} {}

node::node(int argc, const char* const* argv) : node{argc, argv, {}} {}

node::node(muster::cluster::join_options settings, const node_options& options)
    : node{std::make_shared<parts>(std::move(settings), options)} {}

node::node(std::shared_ptr<parts> started)
    : service_host{started->system, started->cluster}, parts_{std::move(started)} {
  // Start the round robin at a random position. Otherwise all short-lived programs that make one call would choose the
  // same instance.
  begin_turns_at(static_cast<std::uint32_t>(os::entropy_seed()));
}

node::~node() {
  parts& held = *parts_;
  actor_kernel::kernel_state& kernel = *held.system.kernel();
  if (!kernel.is_abandoned()) {
    kernel.discard_steps();
    (void)kernel.shutdown();  // what it drops has been logged
    if (kernel.can_wait()) return;
  }
  held.self = std::move(parts_);
  if (kernel.is_abandoned()) return;
  auto thread = os::try_start_thread("node-end", [&held] { std::exchange(held.self, {}).reset(); });
  if (thread) thread->detach();
}

std::string node::name() const { return cluster()->self().name; }
const std::string& node::address() const noexcept { return cluster()->address(); }
std::uint16_t node::port() const {
  if (cluster()->is_guest()) return 0;
  const auto endpoints = config::parse_endpoints(address(), config::cluster_transports);
  return static_cast<std::uint16_t>(std::stoi(endpoints.value().front().port));
}
const std::vector<std::string>& node::arguments() const noexcept { return parts_->words; }
void node::stop() const noexcept { parts_->stop.make(); }

int node::run() {
  using muster::cluster::member_news;
  const auto has_ended = [](const muster::cluster::member_snapshot& members) {
    return members.phase == muster::cluster::phase::ended && !members.why_ended.empty() && !members.will_rejoin;
  };
  // Use only this pointer from here on, because a handler may destroy the node meanwhile.
  const std::shared_ptr<parts> held = parts_;
  actor_kernel::kernel_state& kernel = *held->system.kernel();
  const auto watcher =
      held->system.try_spawn_system<member_news>({}, [&stop = held->stop, has_ended](const member_news& news) {
        if (has_ended(*news.now)) stop.make();
      });
  if (watcher && kernel.can_wait()) {  // the spawn fails only if the system is already stopping
    held->cluster->subscribe(*watcher);
    // Become ready only after the signal handlers are installed, because a ready node takes over singletons and
    // entities.
    const auto on_ready = [&] {
      held->is_running = true;
      held->cluster->set_ready();
      std::fflush(stdout);
    };
    held->handles_signals ? held->stop.wait(on_ready) : held->stop.wait_without_signals(on_ready);
  }

  const auto members = held->cluster->members();
  auto outcome = kernel.shutdown().and_then([&] { return kernel.check_nothing_dropped(); });
  if (has_ended(*members)) {
    outcome = fail(errc::unavailable, "the node has had to leave its cluster: {}", members->why_ended);
  }
  if (!outcome) fmt::print(stderr, "{}: error: {}\n", held->program, outcome.error().message);
  return outcome ? 0 : 1;
}

}  // namespace muster
