#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/kernel/number_source.hpp"

namespace muster::actor_kernel {

/// The open asks of an actor system, and their timeouts. Thread-safe.
///
/// The table has `shard_count` shards with a lock each, and an ask's number determines its shard. That is the asking
/// thread's own shard if the thread has one (see `number_source`), and otherwise one that depends on the asking actor.
/// A shard has a single timer, which is left running when an ask ends. So an ask that is answered in time takes only
/// the lock of its shard. See docs/internals/adr/0055.
class ask_table {
 public:
  using ask_ptr = boost::intrusive_ptr<pending_ask>;
  static constexpr std::size_t shard_count = kernel_shard_count;

  explicit ask_table(kernel_state& kernel);
  ask_table(const ask_table&) = delete;
  ask_table& operator=(const ask_table&) = delete;
  ~ask_table();

  /// Returns the number for a new ask. `asker` is null outside an actor. A thread's later asks have higher numbers.
  [[nodiscard]] std::uint64_t next_number(const cell* asker) noexcept;
  /// Adds the ask, and calls its `handle_timer` at the timeout. Returns false after `close`.
  [[nodiscard]] bool add(pending_ask& ask);
  void remove(const pending_ask& ask);
  /// Removes all asks and returns them, in the order of their numbers.
  [[nodiscard]] std::vector<ask_ptr> close();

  /// Returns the open ask with this number, or null if it has ended.
  [[nodiscard]] ask_ptr find(std::uint64_t number) const;
  /// The open asks that match, in the order of their numbers. `matches` runs under a lock.
  [[nodiscard]] std::vector<ask_ptr> find_all(const std::function<bool(const pending_ask&)>& matches) const;
  /// Keeps a copy of `token` until all asks that are open now have ended, so that its destructor can signal their end.
  /// `token` may be null. Returns false if no ask is open.
  bool hold_until_ended(const std::shared_ptr<void>& token);

  std::atomic<instant> next_cycle_search{instant::min()};  ///< see `break_wait_cycles`

 private:
  struct shard;

  [[nodiscard]] guarded<shard>& shard_of(std::uint64_t number) const noexcept;
  void set_alarm(shard& locked, const timer_key& key);
  void handle_alarm(std::uint64_t number);
  bool hold_from(std::size_t first_shard, const std::shared_ptr<void>& token);

  kernel_state& kernel_;
  const std::unique_ptr<std::array<guarded<shard>, shard_count>> shards_;
};

}  // namespace muster::actor_kernel
