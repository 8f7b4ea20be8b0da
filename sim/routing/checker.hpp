#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <vector>

#include "sim/programs/run_state.hpp"

namespace muster::sim::routing {

/// An actor that gets numbered messages: either a worker, to which the path routers send, or a subscriber to the topic.
struct receiver {
  const programs::process* host{nullptr};
  bool is_worker{false};
  instant started_at{};
  bool is_retired{false};  ///< its program has stopped it or unsubscribed it
  any_ref ref{};
  std::map<const programs::process*, std::uint64_t> last_number_from{};
};

/// Checks the promises of path routers and topics:
/// - A *job*, a message sent through a router, is handled at most once, and only on a cluster member with the role
///   "worker". The routers are configured to require this role.
/// - Every receiver gets the messages of one sender in order, each at most once.
/// - Without a fault (such as a crash or a partition), a job is handled, even if its worker's node leaves gracefully.
///   If the program stops just the worker, the job may become a dead letter instead.
/// - Without a fault, a publication reaches every established subscriber, and a router lists every established worker.
///   A receiver is *established* once it has existed long enough for the sender to have discovered it.
/// - Once the faults are over and the cluster has settled, a router lists only the running workers on members with the
///   role "worker", and publications go only to nodes with subscribers.
class checker {
 public:
  explicit checker(programs::run_state& run) noexcept : run_{run} {}

  void record_start(const programs::process& started, bool has_role);
  [[nodiscard]] receiver& add_receiver(const programs::process& host, bool is_worker);
  /// `record_job` and `record_publication` return the number of the new message, and schedule a check of its delivery.
  [[nodiscard]] std::uint64_t record_job(const programs::process& sender, const any_ref& routee);
  [[nodiscard]] std::uint64_t record_publication(const programs::process& sender);
  void record_receipt(receiver& target, std::uint64_t number);

  void check_routees(const programs::process& host, std::span<const any_ref> routees);
  void check_when_settled(const programs::process& host, std::size_t routee_count, std::size_t topic_node_count);

 private:
  struct program {
    instant started_at;
    bool has_role{false};
  };
  struct sent_message {
    const programs::process* sender{nullptr};
    std::vector<const receiver*> handled_by{};
  };

  /// True if `sender` had enough time before `sent_at` to discover `target`. Always false if there has been a fault
  /// since `sent_at`, or if `target` should not get messages.
  [[nodiscard]] bool is_established(const receiver& target, const programs::process& sender, instant sent_at) const;
  [[nodiscard]] bool should_get_messages(const receiver& target) const;

  programs::run_state& run_;
  std::map<const programs::process*, program> programs_;
  std::deque<receiver> receivers_;
  std::vector<sent_message> messages_;  // indexed by message number
};

}  // namespace muster::sim::routing
