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

namespace muster::agents {

/// One machine with all its instances, as a replica shows it.
struct machine_picture {
  machine_stamp stamp{};
  std::shared_ptr<const catalog::host> host{};
  std::map<services::place, services::instance> instances{};
};

/// An agent's copy of the part of the view that its callers have asked for. It has indices of its own, which change
/// only when the content does, so a watcher does not notice a new source. Sans-IO, and owned by one strand.
///
/// A machine is *in doubt* once the source calls it silent, or shows an older state of it than the mirror does. The
/// mirror then ignores what the source's topics say of that machine, until `inquiries` has settled the doubt.
class mirror {
 public:
  /// How long a topic stays subscribed after its last read. This is longer than any blocking query.
  static constexpr duration topic_life = std::chrono::minutes{30};

  mirror(const catalog::hosted& local, std::int64_t wall_clock_ms) : editor_{wall_clock_ms}, own_{editor_, local} {}
  mirror(const mirror&) = delete;
  mirror& operator=(const mirror&) = delete;

  /// Loads saved knowledge. Call it before any other function.
  void restore(stored_knowledge stored, instant now);
  void handle_want(const std::string& topic, instant now);
  void handle(const outline_update& update);
  void handle(stamped_update received);
  /// Applies an update from a replica of 0.3.0. It has no stamps, so it is never doubted.
  void handle(topic_update update);
  void drop_unwanted(instant now);

  /// Returns the subscription for a new source. The current data stays until that source has replaced it.
  [[nodiscard]] subscribe subscribe_again();
  /// Takes the subscription changes that have not been sent to the source yet.
  [[nodiscard]] change_topics poll_topic_changes() { return std::exchange(topic_changes_, {}); }

  void doubt(const std::string& machine);
  [[nodiscard]] const std::set<std::string, std::less<>>& doubts() const noexcept { return doubts_; }
  /// Shows a machine that is in doubt with all its instances, also those of topics that no caller wants. Returns
  /// false if another machine still has one of their places.
  bool show(const machine_picture& picture, bool is_from_source);
  /// Keeps the instances of a machine that is in doubt, and makes them critical.
  void show_as_silent(const std::string& machine);
  /// Ends the doubt, so that the source's updates apply again. The last `show` must have had the source's picture.
  void settle(const std::string& machine);

  [[nodiscard]] own_instances& own() noexcept { return own_; }
  [[nodiscard]] const services::view& view() const noexcept { return editor_.current(); }
  /// The topics of which the view has all instances. The values mean nothing.
  [[nodiscard]] const catalog::named_map<bool>& known_topics() const noexcept { return known_; }
  /// Whether the source has sent the outlines and all topics.
  [[nodiscard]] bool is_current() const;
  /// The newest state that the view has shown of each other agent.
  [[nodiscard]] const catalog::named_map<machine_stamp>& stamps() const noexcept { return stamps_; }

 private:
  struct topic_state {
    instant wanted_at{};
    bool is_current{false};  ///< the current source has sent all of it
  };

  void set_outline(std::string_view name, const services::outline* next);
  /// Whether the source's update applies to the topic.
  [[nodiscard]] bool accepts(const topic_update& update);
  void weigh(const machine_stamp& told);
  void apply(topic_update update, const std::set<std::string_view>* stamped);
  /// Whether the update counts for the machine. A machine without a stamp is absent at the source.
  [[nodiscard]] bool believes(std::string_view machine, const std::set<std::string_view>* stamped);
  void update_hosts(topic_update& update, const std::set<std::string_view>* stamped);
  void put(const services::place& at, services::instance one);
  void erase(const services::place& at);
  [[nodiscard]] bool knows(std::string_view topic) const;
  [[nodiscard]] std::vector<services::place> places_in(const std::string& topic) const;
  [[nodiscard]] std::vector<services::place> places_on(const std::string& machine) const;

  services::view_editor editor_;
  own_instances own_;
  std::map<std::string, topic_state> topics_;
  catalog::named_map<bool> known_;
  change_topics topic_changes_;
  bool has_current_outlines_{false};
  catalog::named_map<machine_stamp> stamps_;
  /// The machines that had a stamp but were not in the view at the last `drop_unwanted`.
  std::set<std::string> unused_stamps_;
  std::set<std::string, std::less<>> doubts_;
  std::set<std::string> new_doubts_;  ///< the machines that are in doubt after the current update
};

}  // namespace muster::agents
