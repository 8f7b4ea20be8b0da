#include "apps/daemons/daemon.hpp"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <utility>

#include <IceUtil/ThreadException.h>

#include "apps/subcommands.hpp"
#include "muster/base/release.hpp"
#include "muster/grid/daemon/daemon.hpp"
#include "muster/grid/daemon/log.hpp"
#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/daemon/service_notify.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/signals.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps {
namespace {

/// Before a reload, the installed program checks the configuration in a trial run. On success, its last line is this
/// text followed by the daemon's name.
constexpr std::string_view trial_passed = "the configuration is valid for ";

/// Checks the installed binary before a reload. Fails if that binary would not start, or could not read the stored
/// data.
result<void> examine_successor(const daemon_description& description, const grid::daemon::own_program& program,
                               lifetime& running) {
  using question = grid::daemon::own_program::question;
  if (!description.check_configuration) {
    return fail(errc::unsupported, "only a node or an agent can be reloaded; restart this registry instead");
  }
  const auto version = program.ask(question::version);
  if (!version) return fail(version.error());
  constexpr std::string_view name = "muster ";
  if (!version->starts_with(name)) return fail(errc::unavailable, "the installed program does not run: {}", *version);
  if (parse_release(version->substr(name.size())) < oldest_peer) {
    return fail(errc::incompatible,
                "the installed program is {}, but this release can be reloaded only into {}.{}.0 or later", *version,
                oldest_peer.major, oldest_peer.minor);
  }
  auto verdict = program.ask(question::configuration, running.certificate());
  if (!verdict) return fail(verdict.error());
  if (verdict->starts_with(trial_passed)) {
    const auto next_name = verdict->substr(trial_passed.size());
    if (next_name == description.name) return {};
    return fail(errc::invalid_argument,
                "the configuration or the certificate now names '{}', but this daemon runs as '{}'; a reload cannot "
                "change the name",
                next_name, description.name);
  }
  const auto prefix = fmt::format("{}: error: ", description.program);
  if (verdict->starts_with(prefix)) verdict->erase(0, prefix.size());
  return fail(errc::invalid_argument, "{}",
              verdict->empty() ? "the installed program exited without any output while it checked the configuration"
                               : *verdict);
}

/// The status text for the service manager. packaging/muster-systemd reads a reload's outcome from it, and uses the
/// timestamp to distinguish this reload from the previous one.
std::string service_status(const daemon_description& description, bool is_ready, std::string_view reload_outcome) {
  auto serves = fmt::format("{} {} {}", description.kind, description.name, is_ready ? "serves" : "is starting");
  if (reload_outcome.empty()) return serves;
  return fmt::format("{}; at {} the reload {}", serves, grid::front_end::api::to_time_text(os::wall_clock_ms()),
                     reload_outcome);
}

int run_trial(const daemon_description& description) {
  struct : event_log {
    [[nodiscard]] bool wants(severity /*level*/) const noexcept override { return false; }
    void write(const event& /*entry*/) override {}
  } no_log;
  lifetime process_lifetime;
  // Save standard output, to report the result to the parent. The checks may redirect it through Ice.StdOut, and
  // standard error through Ice.StdErr.
  const os::file_descriptor to_parent{::dup(STDOUT_FILENO)};
  const auto outcome = description.check_configuration()
                           .and_then([&] { return grid::daemon::log::open(description.log); })
                           .and_then([&](const auto&) { return description.make(no_log, process_lifetime)->check(); });
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(to_parent.get(), stream);
  if (!outcome) {
    return fail_start(description.program,
                      {outcome.error().code, description.loaded_configuration.explain(outcome.error().message)});
  }
  fmt::print("{}{}\n", trial_passed, description.name);
  return 0;
}

/// `Ice::initialize` calls `std::terminate` if the thread of its resolver cannot start. This reports that as any other
/// thread that the daemon cannot start.
void report_ices_missing_thread() {
  static std::terminate_handler previous = nullptr;
  if (previous != nullptr) return;
  previous = std::set_terminate([] {
    try {
      if (const auto thrown = std::current_exception()) std::rethrow_exception(thrown);
    } catch (const IceUtil::ThreadNotStartedException&) {
      const error cause{errc::limit_exceeded, fmt::format("Ice cannot start a thread; {}", thread_limit_advice)};
      if (os::on_thread_refused) os::on_thread_refused(cause);
    } catch (...) {
      previous();
    }
    previous();
  });
}

// Runs the daemon once the log is open. Returns the exit status, and writes the reason for a failure to the log or to
// standard error. `link` connects a forked daemon to its waiting parent process, and is null in the foreground.
int serve(const daemon_description& description, const grid::daemon::own_program& program, event_log& log,
          grid::daemon::daemon_link* link, grid::daemon::passed_sockets inherited) {
  lifetime process_lifetime;
  const configuration& loaded = description.loaded_configuration;
  const bool survives_hangup = grid::daemon::value_reader{loaded.properties}.boolean("Ice.Nohup");
  std::atomic<bool> is_ready{false};
  std::atomic<bool> wants_reload{false};
  std::atomic<bool> wants_stop{false};
  // Exit at once if the start lacks a thread. As after a crash, the next process adopts the running programs.
  os::on_thread_refused = [&](const error& cause) {
    if (description.log.target != grid::daemon::log_target::standard_error) {
      log.write(event{severity::error, "start_failed"}.with("message", cause.message));
    }
    std::_Exit(fail_start(description.program, cause));
  };
  report_ices_missing_thread();
  auto listener = os::signal_listener::start({SIGINT, SIGTERM, SIGHUP, SIGUSR2}, [&](int signal) {
    if (signal == SIGHUP && survives_hangup) return process_lifetime.hang_up();
    const auto fit = signal == SIGUSR2 ? examine_successor(description, program, process_lifetime) : result<void>{};
    if (!fit) {
      log.write(event{severity::error, "reload_refused"}.with("message", fit.error().message));
      process_lifetime.refuse_reload(fit.error().message);
      return grid::daemon::notify_status(service_status(description, is_ready, "was refused: " + fit.error().message));
    }
    if (signal == SIGINT && wants_stop) process_lifetime.set_is_interrupted_again();
    (signal == SIGUSR2 ? wants_reload : wants_stop) = true;
    process_lifetime.end(/*reason=*/{});
  });
  if (!listener) return fail_start(description.program, listener.error());

  auto process = description.make(log, process_lifetime);
  auto& process_log = process->log();
  process->inherit(std::move(inherited));
  auto opened = process->open([&] {
    process_log.write(event{severity::info, "serving"}.with(description.kind, description.name));
    is_ready = true;
    grid::daemon::notify_ready(service_status(description, is_ready, program.is_successor() ? "succeeded" : ""));
    if (link != nullptr) link->ready();
  });
  if (opened && link != nullptr) opened = link->write_pid();
  std::optional<loopback_name_check> name_check;
  if (opened) {
    // A failed start must print only one line, so the warnings are logged only after everything is open.
    for (const auto* warnings : {&loaded.warnings, &description.warnings}) {
      for (const auto& warning : *warnings) {
        process_log.write(event{severity::warning, "configuration_warning"}.with("message", loaded.explain(warning)));
      }
    }
    name_check.emplace(description.hosts, log);
    process->start();
  }
  os::on_thread_refused = nullptr;
  auto reason = loaded.explain(opened ? process_lifetime.wait() : opened.error().message);
  std::optional running_listener{*std::move(listener)};
  // Before a reload, stop handling signals, so that later ones stay pending for the new process.
  if (wants_reload) running_listener.reset();
  if (reason.empty() && wants_reload && !wants_stop) {
    log.write(event{severity::info, "reloading"}.with(description.kind, description.name));
    reason = program.replace(process->hand_over()).message;
  }
  grid::daemon::notify_stopping();
  if (!reason.empty()) {
    // The reason for a failure must appear exactly once on standard error.
    // - If the log goes elsewhere, write both a log line and a plain message.
    // - If the log goes to standard error, write only one: the plain message if the start failed, else the log line.
    const bool logs_to_standard_error = description.log.target == grid::daemon::log_target::standard_error;
    const bool writes_to_log = opened || !logs_to_standard_error;
    if (writes_to_log) log.write(event{severity::error, opened ? "ended" : "start_failed"}.with("message", reason));
    if (!writes_to_log || !logs_to_standard_error) print_error(description.program, reason);
  }
  // Treat an unrequested exit like a crash: the programs keep running, and the next process adopts them.
  if (opened && !reason.empty() && !wants_reload && !wants_stop) (void)process->hand_over();
  process.reset();
  if (reason.empty()) log.write(event{severity::info, "stopped"}.with(description.kind, description.name));
  return reason.empty() ? 0 : 1;
}

}  // namespace

void lifetime::end(std::string reason) {
  const mutex_guard lock{mutex_};
  if (!end_reason_) end_reason_ = std::move(reason);
  changed_.notify_all();
}

void lifetime::reach(milestone& awaited) {
  const mutex_guard lock{mutex_};
  if (!std::exchange(awaited.is_reached, true)) changed_.notify_all();
}

void lifetime::on_hangup(std::function<void()> handler) {
  const mutex_guard lock{mutex_};
  on_hangup_ = std::move(handler);
  if (on_hangup_ && std::exchange(has_missed_hangup_, false)) on_hangup_();
}

void lifetime::hang_up() {
  const mutex_guard lock{mutex_};
  has_missed_hangup_ = !on_hangup_;
  if (on_hangup_) on_hangup_();
}

void lifetime::on_certificate_question(std::function<grid::daemon::own_program::running_certificate()> describe) {
  const mutex_guard lock{mutex_};
  describe_certificate_ = std::move(describe);
}

grid::daemon::own_program::running_certificate lifetime::certificate() {
  const mutex_guard lock{mutex_};
  return describe_certificate_ ? describe_certificate_() : grid::daemon::own_program::running_certificate{};
}

void lifetime::on_reload_refused(std::function<void(std::string)> handler) {
  const mutex_guard lock{mutex_};
  on_reload_refused_ = std::move(handler);
}

void lifetime::refuse_reload(const std::string& reason) {
  const mutex_guard lock{mutex_};
  if (on_reload_refused_) on_reload_refused_(reason);
}

std::string lifetime::wait() {
  mutex_lock lock{mutex_};
  while (!end_reason_) changed_.wait(lock);
  return *end_reason_;
}

bool lifetime::wait(const milestone& awaited, std::optional<std::chrono::milliseconds> timeout) {
  mutex_lock lock{mutex_};
  const auto should_wake = [&] MUSTER_REQUIRES(mutex_) { return awaited.is_reached || end_reason_; };
  if (timeout) {
    changed_.wait_for(lock, *timeout, should_wake);
  } else {
    changed_.wait(lock, should_wake);
  }
  return awaited.is_reached && !end_reason_;
}

bool lifetime::ends_within(std::chrono::milliseconds timeout) {
  mutex_lock lock{mutex_};
  return changed_.wait_for(lock, timeout, [this] MUSTER_REQUIRES(mutex_) { return end_reason_.has_value(); });
}

int run_daemon(const daemon_description& description) {
  // Ignore a failure of this wait. The daemon reports an unusable host when it opens the endpoint.
  (void)await_network(description.program,
                      [&] { return check_own_hosts(description.hosts, description.loaded_configuration.properties); });
  // Block the signals and fork before other threads exist: new threads inherit the signal mask, and a fork copies only
  // the calling thread.
  os::ignore_write_signals();
  os::block_signals({SIGINT, SIGTERM, SIGHUP, SIGUSR2});
  if (grid::daemon::own_program::is_on_trial() && description.check_configuration) return run_trial(description);
  const grid::daemon::own_program program;
  auto inherited = program.is_successor() ? grid::daemon::passed_sockets::find() : grid::daemon::passed_sockets{};
  std::optional<grid::daemon::daemon_link> link;
  if (const auto& background = description.background; background.is_enabled) {
    os::await_lookups();
    auto forked = grid::daemon::daemonise({.program = std::string{description.program},
                                           .pid_file = background.pid_file,
                                           .keeps_file_descriptors = background.keeps_file_descriptors,
                                           .keeps_directory = background.keeps_directory,
                                           .redirects_output = !description.log.output_file.empty(),
                                           .redirects_error = !description.log.error_file.empty(),
                                           .is_daemon_already = program.is_successor()});
    if (!forked) return fail_start(description.program, forked.error());
    link.emplace(std::move(*forked));
  }
  const std::string& error_file = description.log.error_file;
  const auto redirected = grid::daemon::redirect_standard_streams(description.log.output_file, error_file);
  const auto log = redirected.and_then([&] { return grid::daemon::log::open(description.log); });
  if (!log) print_error(description.program, description.loaded_configuration.explain(log.error().message));
  const int status = log ? serve(description, program, **log, link ? &*link : nullptr, std::move(inherited)) : 1;
  // Tell the waiting parent that the start failed. The reason is already on standard error, so only name the file if
  // Ice.StdErr redirects that stream.
  if (status != 0 && link) {
    const bool is_in_file = redirected && !error_file.empty();
    link->report_failed_start(is_in_file ? "the start failed; the reason is in Ice.StdErr=" + error_file : "");
  }
  return status;
}

void defer_reload_signals() { os::block_signals({SIGHUP, SIGUSR2}); }

int fail_start(std::string_view program, const error& cause) {
  print_error(program, cause.message);
  return 1;
}

}  // namespace muster::apps
