#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "apps/commands/receptionist/console_command.hpp"
#include "apps/commands/receptionist/console_event.hpp"
#include "apps/commands/receptionist/echo.hpp"
#include "muster/actor/actor_system.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/node.hpp"
#include "muster/gossip/shared_text.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace muster::apps {

/// A line that the user typed, or that a script wrote to standard input.
struct console_line {
  std::size_t number{0};
  std::string text;
  bool is_too_long{false};
  /// Flow control: `os::line_reader` pauses while too many permits are held. This one is released after the command
  /// runs.
  std::shared_ptr<const void> reader_permit;
};
/// Tells the console to leave the cluster and exit. It is sent at the end of the input or on a signal.
struct end_console {};
/// The output cannot be written. The console leaves the cluster and exits with a failure.
struct output_failed {
  std::string reason;
};
/// The node has left the cluster, or the console has given up waiting for that.
struct node_left {
  /// True if the console is shutting down and must now end. False after the command `leave`: the console keeps running.
  bool is_for_shutdown{false};
};
/// Reminds the console to print how many events it dropped while the output buffer was full.
struct lost_events_timer {};

struct stats_snapshot {
  cluster::node_counters cluster;
  std::size_t members{0};
  std::size_t registrations_known{0};
};

struct keys_snapshot {
  struct key {
    gossip::shared_text id;
    std::size_t registrations{0};
  };
  std::size_t line{0};  ///< the line number of the `keys` command
  std::vector<key> keys;
};

/// All messages that the console actor handles. With the `*_received` messages, an echo actor reports a message that it
/// got. `echo_answer`, `any_listing` and `any_subscribe_rejected` answer the console's own requests.
using console_message =
    std::variant<console_line, end_console, output_failed, node_left, lost_events_timer, stats_snapshot, keys_snapshot,
                 echo_received, listing_received, rejection_received, echo_answer, any_listing, any_subscribe_rejected,
                 receptionist::registered, receptionist::register_refused, receptionist::deregistered, terminated,
                 cluster::member_news, dead_letter>;

/// How the process ends.
struct console_result {
  bool is_failure{false};
  std::string reason;  ///< the error message, after a failure
  bool has_joined{false};
};

struct console_options {
  actor_system& system;
  receptionist::handle local_receptionist;
  std::shared_ptr<cluster::node> node;
  std::shared_ptr<event_sink> out;
  /// The console actor calls this once, with its result, when it has finished.
  std::function<void(console_result)> on_end;
};

/// The actor behind `muster receptionist`. It runs the user's commands and prints a line for each event, such as a new
/// listing. No other actor prints, so the lines are in time order. The `register` command creates an echo actor, which
/// answers each text with the same text (echo.hpp).
class console final : public actor<console_message> {
 public:
  explicit console(std::shared_ptr<const console_options> settings) : options_{std::move(settings)} {}

  void on_start(context& self) override;
  void receive(context& self, console_message message) override;

 private:
  struct echo_state {
    actor_ref<echo_actor::message_type> ref;
    enum class run_status : std::uint8_t { running, stopping, stopped } status{run_status::running};
    /// The number of unanswered registrations. The console stops the actor if all of its registrations are refused.
    std::size_t pending_registrations{0};
    bool has_been_registered{false};
    /// If `register` names this actor while it is stopping, the command and its line number wait here. Once the actor
    /// has stopped, the command runs and creates a new actor with the same name.
    std::vector<std::pair<std::size_t, register_actor>> deferred_commands;
  };

  // Incoming messages.
  void handle(console_line line);
  void handle(const end_console&);
  void handle(const output_failed& report);
  void handle(const node_left&);
  void handle(const lost_events_timer&);
  void handle(const stats_snapshot& stats);
  void handle(keys_snapshot snapshot);
  void handle(const echo_received& report);
  void handle(const echo_answer& answer);
  void handle(const listing_received& report);
  void handle(const rejection_received& report);
  void handle(const any_listing& listing);
  void handle(const any_subscribe_rejected& answer);
  void handle(const receptionist::registered& answer);
  void handle(const receptionist::register_refused& answer);
  void handle(const receptionist::deregistered& answer);
  void handle(const terminated& notice);
  void handle(const cluster::member_news& news);
  void handle(const dead_letter& undelivered);

  // Commands. `line` is the command's line number.
  void run(std::size_t line, const register_actor& command);
  void run(std::size_t line, const deregister_actor& command);
  void run(std::size_t line, const stop_actor& command);
  void run(std::size_t line, const find_key& command);
  void run(std::size_t line, const subscribe_key& command);
  void run(std::size_t line, const unsubscribe_key& command);
  void run(std::size_t line, const send_text& command);
  void run(std::size_t line, const watch_key& command);
  void run(std::size_t line, const show_keys& command);
  void run(std::size_t line, const show_members&);
  void run(std::size_t line, const show_stats&);
  void run(std::size_t line, const leave_cluster&);
  void run(std::size_t line, const quit_console&);
  void run(std::size_t line, const show_commands&);

  using listing_callback = std::function<void(const any_listing&)>;
  /// Asks the receptionist for the actors under `key`. The listing reflects all earlier requests of the console.
  void find(std::size_t line, const std::string& key, listing_callback on_listing);
  /// Returns the running echo actor called `name`, or shows an error and returns null.
  echo_state* find_running_echo(std::size_t line, std::string_view command, const std::string& name);
  /// Returns the running echo actor called `name`, or the console itself if no name is given. Shows an error if there
  /// is no such actor.
  actor_ref<any_listing> choose_subscriber(std::size_t line, std::string_view command,
                                           const std::optional<std::string>& name);
  /// Returns the state of the echo actor with this ref, or null if it is not one of the console's current echo actors.
  [[nodiscard]] echo_state* echo_of(const any_ref& ref);

  void show(const console_event& entry);
  void show_error(std::size_t line, std::string_view message);
  /// Prints a listing. The event has the key, then `extra_fields`, then the actor refs.
  void show_listing(const any_listing& listing, const boost::json::object& extra_fields);
  void show_rejection(const any_subscribe_rejected& answer, const any_ref* subscriber);
  void show_member(std::string_view status, const actor_node& node, std::string_view address);
  void show_left(std::string_view reason);
  void show_lost_count();
  [[nodiscard]] bool spawn(const std::string& name, echo_state& echo, std::size_t line);
  void stop(echo_state& echo);
  void begin_shutdown(console_result outcome);
  void finish();

  const std::shared_ptr<const console_options> options_;
  context* self_{nullptr};                                 ///< stays valid for the actor's lifetime
  std::map<std::string, echo_state, std::less<>> echoes_;  ///< by actor name; includes stopped actors
  cluster::phase phase_{cluster::phase::joining};
  actor_node self_node_;
  bool has_member_news_{false};     ///< the first `member_news` has arrived
  bool was_asked_to_leave_{false};  ///< `leave` was entered, or the shutdown has begun
  bool has_shown_left_{false};      ///< the `left` event was shown
  bool is_shutting_down_{false};    ///< `begin_shutdown` was called
  bool has_finished_{false};        ///< `on_end` was called
  console_result result_;
  std::uint64_t lost_event_count_{0};  ///< events dropped because the output buffer was full
};

}  // namespace muster::apps
