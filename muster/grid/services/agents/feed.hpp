#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/report_table.hpp"

namespace muster::grid::services::agents {

/// Sends changes of the services to the agents that read from this replica, and to agents that have subscribed to a
/// single machine's state. Each change is encoded once for all its subscribers. Sans-IO, and owned by one strand.
class feed {
 public:
  void handle(link_id link, const subscribe& message);
  void handle(link_id link, const change_topics& message);
  void handle(link_id link, const sync_mark& message) { marks_.emplace_back(link, message); }
  void handle(link_id link, const unsubscribe& message);
  void handle(link_id link, const change_machine_watches& message);
  /// Removes all subscriptions of a link. Call it when the agent's session has ended.
  void forget(link_id link);

  /// Returns the messages for the agents: the changes since the last call, followed by the answers to their new
  /// requests. `view` must already reflect the agents' `reports`.
  [[nodiscard]] std::vector<outgoing> poll_messages(const services::view& view, const report_table& reports,
                                                    const grid_facts& facts);

 private:
  using link_set = std::set<link_id>;
  struct machine_watch {
    link_set followers;
    link_set newcomers;  ///< the links that have not received the machine's full state yet
    machine_stamp stamp;
  };

  void drop_topic(link_id link, const std::string& topic);
  void send_changes(const services::view& before, const report_table& reports);
  /// Sends the topic's changes since `before`, or its full state if `before` is null.
  void send_topic(const link_set& links, const std::string& topic, const services::view* before,
                  const report_table& reports);
  void send_machine_status(const services::view& before, const report_table& reports);
  void send(const link_set& links, const to_agent& message);

  services::view view_;
  grid_facts facts_;
  std::map<link_id, std::set<std::string>> topics_of_;
  // The links that have received the full state, and now get its changes.
  link_set subscribers_;
  std::map<std::string, link_set, std::less<>> followers_;
  // The links that still wait for the full state.
  link_set new_subscribers_;
  std::map<std::string, link_set, std::less<>> new_followers_;
  std::map<link_id, std::set<std::string>> machines_of_;
  std::map<std::string, machine_watch> machine_watches_;  ///< the subscriptions to single machines, by machine name
  std::vector<std::pair<link_id, sync_mark>> marks_;
  std::vector<outgoing> messages_;
};

}  // namespace muster::grid::services::agents
