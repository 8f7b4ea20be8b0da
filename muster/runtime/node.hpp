#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "muster/receptionist/service_host.hpp"
#include "muster/runtime/join.hpp"

namespace muster {

/// The options of a `node` that do not concern joining.
struct node_options {
  /// How many actors run in parallel. 0 means one for each CPU that the process may use, respecting a container's
  /// limit.
  std::size_t threads{0};
  std::size_t blocking_threads{64};  ///< how many actors with `actor_threads::blocking` run in parallel
  /// Receives the log events. It must outlive the node; null turns logging off. See `actor_system_options::log`. The
  /// property `Muster.Log.Level` applies only to the default log.
  event_log* log{&standard_error_log()};
  /// How long `run` and the destructor let the actors finish their work.
  duration shutdown_timeout{actor_system_options{}.shutdown_timeout};
  /// If true, options that the node does not know stay among the `arguments`, in their order.
  bool leaves_unknown_options{false};
  std::string help{};   ///< text about the program's own options, appended to the output of `--help`
  trace_hooks hooks{};  ///< callbacks for the start and the end of each handler whose message has a trace
  /// The receptionist's options, such as the limits on subscribers. Values from their setters override the node's
  /// properties.
  muster::receptionist::options receptionist{};
  /// If false, `run` leaves SIGINT and SIGTERM to the program, which calls `stop` itself.
  bool handles_signals{true};
};

/// All that a program needs to be a node of a cluster: threads, an actor system, a membership and a receptionist.
///
///     int main(int argc, char** argv) {
///       muster::node node{argc, argv};
///       node.offer(greeter, [](const greet& request) { return "Hello, " + request.who; });
///       return node.run();
///     }
///
/// By default, the cluster is called `muster` (`cluster.name`), and a node that was forced to leave rejoins
/// (`cluster.rejoin`). The destructor leaves the cluster gracefully, and stops all actors. In a handler or in a step of
/// the shutdown, it only begins that, and a new thread waits for the end. It does nothing while a handler or a step
/// calls `std::exit`, or in the child of a `fork`.
class node : public service_host {
 public:
  /// Reads `--name`, `--listen`, `--seed`, `--guest`, `--config` and properties from the command line, and prints the
  /// node's address to standard error. `settings` overrides the command line, except for `settings.properties`. This
  /// constructor may exit the process: with status 0 after `--help`, 2 for wrong usage, or 1 if the node cannot join.
  /// An error prints one line to standard error.
  node(int argc, const char* const* argv, muster::cluster::join_options settings, const node_options& options = {});
  node(int argc, const char* const* argv);
  /// Starts a node without reading the command line, for a program that parses its own. Throws `refused` on failure.
  explicit node(muster::cluster::join_options settings = {}, const node_options& options = {});
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();

  [[nodiscard]] std::string name() const;
  /// This node's address, which other nodes can pass to `--seed`.
  [[nodiscard]] const std::string& address() const noexcept;
  /// The port of `address()`, for a program that registers itself as its cluster's seed. Returns 0 on a guest.
  [[nodiscard]] std::uint16_t port() const;
  /// The positional arguments, including everything after `--`. With `leaves_unknown_options`, they also include the
  /// unknown options.
  [[nodiscard]] const std::vector<std::string>& arguments() const noexcept;

  /// Marks the program as ready (see `holds_readiness`), flushes standard output, and waits for SIGINT, SIGTERM, `stop`
  /// or a shutdown of the actor system. Then it runs the steps from `before_leaving`, leaves the cluster and stops all
  /// actors. It handles these signals only while it waits. Before and after that, they end the process at once.
  ///
  /// Returns an exit status, normally 0. It prints an error to standard error and returns 1 if the node was forced to
  /// leave and will not rejoin, if `actor_system::shutdown` fails, or if the shutdown has dropped work. Throws
  /// `refused` if another thread of the process is already waiting in `run`.
  int run();
  /// Makes `run` stop waiting, even if `run` is only called later. Any thread or actor may call it.
  void stop() const noexcept;

 private:
  struct parts;
  explicit node(std::shared_ptr<parts> started);

  std::shared_ptr<parts> parts_;
};

}  // namespace muster
