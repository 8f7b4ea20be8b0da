#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/messages.hpp"

namespace muster::agents {

/// Keeps the agents that have chosen this replica as their source up to date. Each change is encoded once, however
/// many follow it. Sans-IO, and owned by one strand.
class feed {
 public:
  void handle(link_id link, const subscribe& message);
  void handle(link_id link, const change_topics& message);
  void handle(link_id link, const sync_mark& message) { marks_.emplace_back(link, message); }
  /// The agent has unsubscribed, or its session has ended.
  void forget(link_id link);

  /// Returns the changes since the last call, and then the answers to the messages since.
  [[nodiscard]] std::vector<outgoing> poll_messages(const services::view& view, const grid_facts& facts);

 private:
  using link_set = std::set<link_id>;

  void drop_topic(link_id link, const std::string& topic);
  void send_changes(const services::view& before);
  void send(const link_set& links, const to_agent& message);

  services::view view_;
  grid_facts facts_;
  std::map<link_id, std::set<std::string>> topics_of_;
  // These have got the whole state, and get its changes.
  link_set subscribers_;
  std::map<std::string, link_set, std::less<>> followers_;
  // These await the whole state.
  link_set new_subscribers_;
  std::map<std::string, link_set, std::less<>> new_followers_;
  std::vector<std::pair<link_id, sync_mark>> marks_;
  std::vector<outgoing> messages_;
};

}  // namespace muster::agents
