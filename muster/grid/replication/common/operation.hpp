#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "muster/grid/replication/checks/failover_checks.hpp"

namespace muster::grid::replication {

/// A replica's description of itself, and the connection on which it arrived.
struct described_peer {
  peer_id from;
  self_description replica;
};

/// The operations that change a replica's role. Each can span several states, so its progress is kept here.
namespace operations {

/// Makes this replica the master. On a master, it recreates the arbiter's record if that is missing.
struct promotion {
  election_reason reason{};
  bool has_begun{false};
};
struct switchover {
  enum class stage : std::uint8_t { requested, confirming, draining, resigning, awaiting_successor };
  std::string successor;
  bool is_for_full_disk{false};
  stage reached{stage::requested};
};
struct rejoin {
  enum class stage : std::uint8_t { searching, awaiting_idle, copying, catching_up };
  stage reached{};
  instant began_at{};
  instant stage_ends_at{};
  /// The masters from which the replica could copy, by process incarnation. The rejoin fails unless there is exactly
  /// one.
  std::map<uuid, described_peer> masters{};
};
struct bootstrap {};

}  // namespace operations

/// Holds the operation, such as a promotion or a rejoin, that a replica is running, and answers its caller exactly
/// once. Only one operation runs at a time.
class operation_slot {
 public:
  using operation =
      std::variant<operations::promotion, operations::switchover, operations::rejoin, operations::bootstrap>;
  using on_done = std::function<void(const result<void>&)>;

  explicit operation_slot(std::string replica_name) : name_{std::move(replica_name)} {}

  /// Starts an operation. The slot must be free. `done` is empty for an operation that the replica begins by itself.
  void begin(operation next, on_done done = {});
  /// Ends the running operation, and passes `outcome` to its caller. Does nothing if the slot is free.
  void finish(const result<void>& outcome);
  /// Ends any other operation, because this replica is becoming the master.
  void cancel_for_promotion();
  /// Sets the running operation's deadline, after which `expire` ends the operation with the error `timeout`.
  void set_deadline(instant deadline, error timeout = {});
  void expire(instant now);

  /// Null unless an operation of this kind is running. The pointer is valid until the operation ends.
  template <typename Kind>
  [[nodiscard]] Kind* get() {
    return running_ ? std::get_if<Kind>(&running_->progress) : nullptr;
  }
  [[nodiscard]] bool is_free() const noexcept { return !running_; }
  /// If an operation is running, fails with `conflict` and names it.
  [[nodiscard]] result<void> check_free() const;
  [[nodiscard]] instant next_deadline() const noexcept { return running_ ? running_->deadline : instant_never; }

  [[nodiscard]] error busy_with(std::string_view activity) const;
  [[nodiscard]] error interruption() const;

 private:
  struct entry {
    operation progress;
    on_done done;
    instant deadline{instant_never};
    error timeout{};
  };

  const std::string name_;
  std::optional<entry> running_;
};

}  // namespace muster::grid::replication
