#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/services/view_editor.hpp"

namespace muster::agents {

/// An agent's copy of the part of the view that its callers have asked for. It has indices of its own, which change
/// only when the content does, so a watcher does not notice a new source. Sans-IO, and owned by one strand.
///
/// The agent's own instances come from the agent, and not from the source: they are known without any replica.
class mirror {
 public:
  /// A topic is dropped when no caller has wanted it for so long. No blocking query waits as long.
  static constexpr duration topic_life = std::chrono::minutes{30};

  mirror(const catalog::hosted& local, std::int64_t wall_clock_ms);

  void handle_local(const catalog::hosted& local);
  void handle_want(const std::string& topic, instant now);
  void handle(const outline_update& update);
  void handle(topic_update update);
  void drop_unwanted(instant now);

  /// The message for a new source. What is known stays until that source has replaced it.
  [[nodiscard]] subscribe subscribe_again();
  /// What the source has yet to hear.
  [[nodiscard]] change_topics poll_topic_changes() { return std::exchange(topic_changes_, {}); }

  [[nodiscard]] const services::view& view() const noexcept { return editor_.current(); }
  /// The topics of which the view has all instances. The values mean nothing.
  [[nodiscard]] const catalog::named_map<bool>& known_topics() const noexcept { return known_; }

 private:
  struct topic_state {
    instant wanted_at{};
    bool is_current{false};  ///< the current source has sent all of it
  };

  void show_own(const catalog::hosted* before);
  void set_outline(std::string_view name, const services::outline* next);
  void update_hosts(topic_update& update);
  [[nodiscard]] bool is_own(std::string_view key) const { return key.starts_with(own_prefix_); }
  /// The instances of the topic that have come from a replica.
  [[nodiscard]] std::vector<services::place> foreign_places(const std::string& topic) const;

  services::view_editor editor_;
  catalog::hosted own_;  ///< with the check of presence
  std::shared_ptr<const catalog::host> local_host_;
  std::string own_prefix_;
  std::map<std::string, topic_state> topics_;
  catalog::named_map<bool> known_;
  change_topics topic_changes_;
  bool has_current_outlines_{false};
};

}  // namespace muster::agents
