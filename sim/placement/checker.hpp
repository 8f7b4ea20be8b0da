#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "sim/programs/run_state.hpp"

namespace muster::sim::placement {

/// Checks that each entity's key has at most one actor, and that no message is handled twice. A message may be lost or
/// reordered only during a fault; a graceful restart is not a fault. The singleton is checked like one more entity.
class checker {
 public:
  explicit checker(programs::run_state& run) noexcept : run_{run} {}

  /// Called when an actor starts. Returns the `actor_number` that identifies it in later calls.
  [[nodiscard]] std::size_t handle_start(const std::string& key, const programs::process& host);
  /// Called whenever the actor runs user code.
  void handle_turn(std::size_t actor_number);
  void handle_end(std::size_t actor_number);

  /// Called before a message is sent. Returns its `message_number`.
  [[nodiscard]] std::size_t handle_send(const std::string& key, const programs::process& from);
  void handle_receipt(std::size_t actor_number, std::size_t message_number);

  /// Checks that each key has handled one of the messages that were sent to it since `start`.
  void check_served_since(instant start);
  void check_at_end();

 private:
  struct instance {
    std::string key;
    const programs::process* host;
    bool has_ended{false};

    [[nodiscard]] bool is_alive() const { return !has_ended && host->state != programs::process::lifecycle::killed; }
  };
  struct sent_message {
    std::string key;
    const programs::process* sender;
    instant sent_at;
    bool is_handled{false};
  };

  programs::run_state& run_;
  std::vector<instance> actors_;
  std::vector<sent_message> messages_;
  std::map<std::string, std::size_t> latest_actor_;                                         // by key
  std::map<std::pair<std::string, const programs::process*>, std::size_t> latest_handled_;  // by key and sender
};

}  // namespace muster::sim::placement
