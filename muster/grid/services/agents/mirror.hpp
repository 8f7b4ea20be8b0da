#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/services/agents/own_instances.hpp"

namespace muster::grid::services::agents {

/// One machine with all its instances, as a replica shows it.
struct machine_snapshot {
  machine_stamp stamp{};
  std::shared_ptr<const catalog::host> host{};
  std::map<place, instance> instances{};
};

/// An agent's copy of the services that its callers have asked for, fed by one replica, the *source*. Its version
/// numbers (indices) change only when the content does, so a switch to another source wakes no blocking query. Sans-IO,
/// and owned by one strand.
///
/// A machine is *suspected* once the source reports it as unresponsive, or reports an older state than the mirror has.
/// The mirror then ignores the source's topic updates about that machine, until `failure_confirmation` has verified its
/// state with the other replicas.
class mirror {
 public:
  /// How long a topic stays subscribed after its last read. This is longer than any blocking query.
  static constexpr duration topic_life = std::chrono::minutes{30};

  mirror(const catalog::hosted& local, std::int64_t wall_clock_ms) : editor_{wall_clock_ms}, own_{editor_, local} {}
  mirror(const mirror&) = delete;
  mirror& operator=(const mirror&) = delete;

  /// Loads the service data that the agent's previous process has saved. Call it before any other function.
  void restore(stored_snapshot stored, instant now);
  void handle_want(const std::string& topic, instant now);
  void handle(const summary_update& update);
  void handle(stamped_update received);
  void drop_unwanted(instant now);

  /// Returns the `subscribe` message to send when the agent switches to another replica. The current data stays until
  /// that replica has replaced it.
  [[nodiscard]] subscribe subscribe_again();
  /// Returns and clears the subscription changes that have not been sent to the replica yet.
  [[nodiscard]] change_topics poll_topic_changes() { return std::exchange(topic_changes_, {}); }

  void suspect(const std::string& machine);
  [[nodiscard]] const std::set<std::string, std::less<>>& suspects() const noexcept { return suspects_; }
  /// Puts one replica's report about a machine whose state is being verified into the view. If `is_from_source`, only
  /// the instances of subscribed services are added; otherwise all are. Returns false if an instance was skipped
  /// because the view still lists it on another machine.
  bool show(const machine_snapshot& snapshot, bool is_from_source);
  /// Marks the instances of an unresponsive machine as critical, without removing them. The machine's state must be
  /// under verification.
  void show_as_silent(const std::string& machine);
  /// Ends the verification of a machine's state, so that regular topic updates about it apply again. First call `show`
  /// with the report of the replica that sends those updates (`is_from_source`).
  void settle(const std::string& machine);

  [[nodiscard]] own_instances& own() noexcept { return own_; }
  [[nodiscard]] const services::view& view() const noexcept { return editor_.current(); }
  /// The set of topics for which the view has all instances. Only the map's keys are used.
  [[nodiscard]] const catalog::named_map<bool>& known_topics() const noexcept { return known_; }
  /// Whether the replica from which the agent reads has sent the list of services and the full state of all subscribed
  /// topics.
  [[nodiscard]] bool is_current() const;
  /// For each other agent, the liveness and version of the newest state that has been in the view.
  [[nodiscard]] const catalog::named_map<machine_stamp>& stamps() const noexcept { return stamps_; }

 private:
  struct topic_state {
    instant wanted_at{};
    bool is_current{false};  ///< the replica now in use has sent the topic's full state
  };

  void set_summary(std::string_view name, const service_summary* next);
  /// Whether to apply an update: its topic must be subscribed, and the replica now in use must have sent the topic's
  /// full state.
  [[nodiscard]] bool accepts(const topic_update& update);
  void check_stamp(const machine_stamp& told);
  void apply(topic_update update, const std::set<std::string_view>* stamped);
  /// Whether to apply an update's data about `machine`; false while that machine's state is being verified with other
  /// replicas. `stamped` lists the update's machines that its sender knows. If a machine known here is not among them,
  /// its verification starts.
  [[nodiscard]] bool accepts_machine(std::string_view machine, const std::set<std::string_view>* stamped);
  void update_hosts(topic_update& update, const std::set<std::string_view>* stamped);
  void put(const place& at, instance one);
  void erase(const place& at);
  [[nodiscard]] bool knows(std::string_view topic) const;
  [[nodiscard]] std::vector<place> places_in(const std::string& topic) const;
  [[nodiscard]] std::vector<place> places_on(const std::string& machine) const;

  view_editor editor_;
  own_instances own_;
  std::map<std::string, topic_state> topics_;
  catalog::named_map<bool> known_;
  change_topics topic_changes_;
  bool has_current_summaries_{false};
  catalog::named_map<machine_stamp> stamps_;
  /// The machines in `stamps_` that the view no longer contained at the last `drop_unwanted`. The next call erases
  /// their entries if that is still so.
  std::set<std::string> unused_stamps_;
  std::set<std::string, std::less<>> suspects_;
  std::set<std::string> new_suspects_;  ///< the machines to verify once the current update is applied
};

}  // namespace muster::grid::services::agents
