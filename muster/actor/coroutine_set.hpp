#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "muster/actor/mailbox.hpp"
#include "muster/actor/stop_schedule.hpp"
#include "muster/actor/work_context.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

class work_state;

/// Owns the unfinished coroutines of an actor, and decides which envelopes must wait for them. Only the
/// actor's turns use it.
///
/// An envelope that is *held back* stays in the cell's inbox. So it keeps its place and counts towards the mailbox's
/// capacity, and a stop or restart treats it like any other.
///
/// An instance that is *retired* gets no more messages, and lives here until its coroutines have ended.
class coroutine_set {
 public:
  struct entry {
    std::coroutine_handle<> frame{};         ///< set when the coroutine waits
    const message_type* operation{nullptr};  ///< for the log: what the actor was doing when the coroutine began
    work_context context{};
    const work_state* awaited{nullptr};           ///< valid while the coroutine waits
    std::vector<std::shared_ptr<void>> tokens{};  ///< see `hold_until_ended`
  };
  using position = std::list<entry>::iterator;

  /// `context` is the actor's current work context. It is saved for each coroutine, and restored on resumption.
  coroutine_set(std::size_t size_max, work_context& context) noexcept : size_max_{size_max}, context_{context} {}

  [[nodiscard]] position add();
  /// Removes a coroutine from the set. The destructor of its promise calls this.
  void remove(position ended) noexcept;
  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] bool interleaves() const noexcept { return size_max_ > 1; }
  /// The lowest nesting depth (`work_context::ask_depth`) among the coroutines, or 0 if there are none.
  [[nodiscard]] std::uint8_t ask_depth_min() const noexcept;
  /// True if all coroutines have stalled, as `stop_schedule` defines it.
  [[nodiscard]] bool has_stalled(const stop_schedule& times, instant now) const noexcept;
  /// Destroys all coroutines, and returns their number.
  std::size_t destroy_all() noexcept;
  /// Keeps a copy of `token` until the present coroutines have ended.
  void hold_until_ended(const std::shared_ptr<void>& token) {
    for (entry& waiting : entries_) waiting.tokens.push_back(token);
  }

  /// Keeps `instance` alive until its coroutines end. Returns the latest deadline of its open requests, or
  /// `instant::min()` if there is none.
  instant retire(std::uint64_t generation, std::shared_ptr<void> instance);
  /// Destroys the coroutines of a retired instance, and returns their number.
  std::size_t destroy_retired(std::uint64_t generation) noexcept;
  [[nodiscard]] bool is_retired(std::uint64_t generation) const noexcept { return retired_.contains(generation); }
  /// Destroys the retired instances that have no coroutine left, and returns their generations.
  [[nodiscard]] std::vector<std::uint64_t> drop_ended_instances();

  void wake(position waiter) { woken_.push_back(waiter); }
  /// Stores a coroutine's exception for `resume_woken` to rethrow, unless one is already stored. The coroutine must not
  /// let the exception escape, because compilers disagree on who then destroys its frame.
  void handle_exception(std::exception_ptr exception) noexcept;
  /// Resumes the woken coroutines until `is_ending` returns true. Call it after each `operation` of the actor. If a
  /// coroutine fails, this sets `operation` to that coroutine's operation and rethrows the exception. The next call
  /// resumes the remaining coroutines.
  void resume_woken(const message_type*& operation, const std::function<bool()>& is_ending);

  /// Holds back envelopes until no coroutine is left, even if `coroutines_max` would allow more.
  void finish_first() noexcept { must_finish_ = true; }
  /// True if new messages must wait. The current instance may have `size_max_` coroutines. Together with the retired
  /// instances it may have twice as many, so that their old coroutines seldom delay new requests.
  [[nodiscard]] bool holds_back() const noexcept {
    return must_finish_ || entries_.size() - retired_count_ >= size_max_ || entries_.size() >= 2 * size_max_;
  }
  /// The link to the first envelope in `inbox` that is not held back.
  [[nodiscard]] envelope*& next_link(envelope*& inbox) const noexcept {
    return holds_back() && last_held_ != nullptr ? last_held_->next : inbox;
  }
  /// Returns true if `next`, the envelope at `next_link`, must wait for the coroutines. Otherwise the caller must take
  /// it from the inbox.
  [[nodiscard]] bool try_hold_back(envelope& next, const cell& owner) noexcept;

 private:
  struct retired_instance {
    std::shared_ptr<void> instance;
    std::size_t coroutine_count;
  };

  void label_new_entries(const message_type* operation) noexcept;

  const std::size_t size_max_;
  work_context& context_;
  std::list<entry> entries_;  // oldest first
  std::vector<position> woken_;
  std::map<std::uint64_t, retired_instance> retired_;  // by generation
  std::size_t retired_count_{0};                       // the number of coroutines of all retired instances
  bool has_ended_instance_{false};
  std::exception_ptr exception_;
  bool must_finish_{false};
  // The last envelope that is known to be held back. It is remembered across requests, so that a long backlog is
  // scanned only once.
  envelope* last_held_{nullptr};
};

}  // namespace muster::actor_kernel
