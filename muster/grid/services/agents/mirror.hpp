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
  /// A topic is dropped when no caller has wanted it for so long. No blocking query waits as long.
  static constexpr duration topic_life = std::chrono::minutes{30};

  mirror(const catalog::hosted& local, std::int64_t wall_clock_ms) : editor_{wall_clock_ms}, own_{editor_, local} {}
  mirror(const mirror&) = delete;
  mirror& operator=(const mirror&) = delete;

  /// Call it first.
  void restore(stored_knowledge stored, instant now);
  void handle_want(const std::string& topic, instant now);
  void handle(const outline_update& update);
  void handle(stamped_update received);
  /// From a replica of 0.3.0, whose word always counts.
  void handle(topic_update update);
  void drop_unwanted(instant now);

  /// The message for a new source. What is known stays until that source has replaced it.
  [[nodiscard]] subscribe subscribe_again();
  /// What the source has yet to hear.
  [[nodiscard]] change_topics poll_topic_changes() { return std::exchange(topic_changes_, {}); }

  void doubt(const std::string& machine);
  [[nodiscard]] const std::set<std::string, std::less<>>& doubts() const noexcept { return doubts_; }
  /// Shows a machine that is in doubt with all its instances, also those of topics that no caller wants. Returns
  /// false if another machine still has one of their places.
  bool show(const machine_picture& picture, bool is_from_source);
  /// Keeps the instances of a machine that is in doubt, and makes them critical.
  void show_as_silent(const std::string& machine);
  /// Follows the source again. It must have shown the machine last.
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
  std::set<std::string> unused_stamps_;  ///< their machines were not shown at the last `drop_unwanted`
  std::set<std::string, std::less<>> doubts_;
  std::set<std::string> new_doubts_;  ///< these begin after the current update
};

}  // namespace muster::agents
