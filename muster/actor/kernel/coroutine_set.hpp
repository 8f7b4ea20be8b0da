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

#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/kernel/stop_schedule.hpp"
#include "muster/actor/kernel/work_context.hpp"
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
    work_state* awaited{nullptr};                 ///< valid while the coroutine waits
    std::vector<std::shared_ptr<void>> tokens{};  ///< released when the coroutine ends; see `hold_until_ended`
  };
  using position = std::list<entry>::iterator;

  /// `context` holds the request and trace that the actor is working on. Each coroutine saves a copy, which is restored
  /// when the coroutine resumes.
  coroutine_set(std::size_t size_max, work_context& context) noexcept : size_max_{size_max}, context_{context} {}

  [[nodiscard]] position add();
  /// Removes a coroutine from the set. The destructor of its promise calls this.
  void remove(position ended) noexcept;
  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }
  [[nodiscard]] bool interleaves() const noexcept { return size_max_ > 1; }
  /// The lowest nesting depth that any of the coroutines gives its asks, or 0 if there is no coroutine.
  [[nodiscard]] std::uint8_t ask_depth_min() const noexcept;
  /// True if every coroutine has stalled, as `stop_schedule` defines it: it sleeps until after `times.drained_by`, or
  /// has waited `times.stall_time` for an answer. A coroutine that awaits another coroutine is ignored.
  [[nodiscard]] bool has_stalled(const stop_schedule& times, instant now) const noexcept;
  /// Destroys all coroutines, and returns their number.
  std::size_t destroy_all() noexcept;
  /// Destroys all coroutines if each has stalled, and works on a request whose deadline has passed. A coroutine that
  /// makes progress is left to finish, because it may be in the middle of a change.
  void destroy_if_expired(const stop_schedule& times, instant now) noexcept;
  /// Keeps a copy of `token` until all coroutines that exist now have ended, so that its destructor can signal their
  /// end.
  void hold_until_ended(const std::shared_ptr<void>& token) {
    for (entry& waiting : entries_) waiting.tokens.push_back(token);
  }

  /// Keeps a failed actor object, `instance`, alive until its coroutines end. Returns the latest deadline of its open
  /// requests, or `instant::min()` if there is none.
  instant retire(std::uint64_t generation, std::shared_ptr<void> instance);
  /// Destroys the remaining coroutines of the replaced actor instance with this `generation`, and returns their number.
  std::size_t destroy_retired(std::uint64_t generation) noexcept;
  [[nodiscard]] bool is_retired(std::uint64_t generation) const noexcept { return retired_.contains(generation); }
  /// Destroys the replaced actor instances whose last coroutine has ended, and returns their generation numbers.
  [[nodiscard]] std::vector<std::uint64_t> drop_ended_instances();

  void wake(position waiter) { woken_.push_back(waiter); }
  /// Stores a coroutine's exception for `resume_woken` to rethrow, unless one is already stored. The coroutine must not
  /// let the exception escape, because compilers disagree on who then destroys its frame.
  void handle_exception(std::exception_ptr exception) noexcept;
  /// Resumes the woken coroutines until `is_ending` returns true. Call it after each handler or hook of the actor,
  /// which `operation` names for the log. If a coroutine fails, this sets `operation` to that coroutine's operation and
  /// rethrows the exception. The next call resumes the remaining coroutines.
  void resume_woken(const message_type*& operation, const std::function<bool()>& is_ending);

  /// Makes queued messages wait until all coroutines have ended, even if `coroutines_max` would allow more coroutines.
  void finish_first() noexcept { must_finish_ = true; }
  /// True if new messages must wait for coroutines to end. The actor's current instance may have `size_max_`
  /// coroutines. The limit is doubled when counting those of replaced instances too, so that these seldom delay new
  /// requests.
  [[nodiscard]] bool holds_back() const noexcept {
    return must_finish_ || entries_.size() - retired_count_ >= size_max_ || entries_.size() >= 2 * size_max_;
  }
  /// Returns the list pointer to the first envelope in `inbox` that need not wait for the coroutines.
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
  std::map<std::uint64_t, retired_instance> retired_;  // replaced actor instances, by generation
  std::size_t retired_count_{0};                       // how many coroutines belong to `retired_`
  bool has_ended_instance_{false};
  std::exception_ptr exception_;
  bool must_finish_{false};
  // The last envelope in the inbox that is known to be waiting for the coroutines. The next scan starts after it, so
  // that a long backlog is scanned only once.
  envelope* last_held_{nullptr};
};

}  // namespace muster::actor_kernel
