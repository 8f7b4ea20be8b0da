#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "muster/placement/options.hpp"
#include "sim/programs/run_state.hpp"

namespace muster::sim::load {

/// Fills the mailboxes of some entities and a singleton far beyond `handover_timeout`, with `tell` and with `ask`.
/// While nodes only join and leave, it checks these promises:
///
/// 1. Each message is handled once, in the order of its sender, and each ask is answered.
/// 2. No coroutine is destroyed. Some take most of `handover_timeout`.
class backlog {
 public:
  explicit backlog(programs::run_state& run);
  ~backlog();

  void host(programs::process& started, const placement_options& options);
  /// Sends this many messages to each actor.
  void send(const programs::process& from, int count);
  [[nodiscard]] bool is_done() const noexcept { return open_count_ == 0; }

 private:
  struct handles;
  class archivist;
  /// The messages from one node to one actor.
  struct stream {
    std::uint64_t sent{0};
    std::uint64_t handled{0};
  };

  programs::run_state& run_;
  std::map<const programs::process*, std::unique_ptr<handles>> handles_;
  std::map<std::string, stream> streams_;
  std::size_t open_count_{0};  // of messages and answers
};

}  // namespace muster::sim::load
