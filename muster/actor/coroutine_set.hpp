#pragma once

#include <coroutine>
#include <cstddef>
#include <exception>
#include <functional>
#include <list>
#include <memory>
#include <string_view>
#include <vector>

#include "muster/actor/mailbox.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// Owns the unfinished coroutines of an actor's instance, and decides which envelopes must wait for them. Only the
/// actor's turns use it.
///
/// An envelope that is *held back* stays in the cell's inbox. So it keeps its place and counts towards the mailbox's
/// capacity, and a stop or restart treats it like any other.
class coroutine_set {
 public:
  struct entry {
    std::coroutine_handle<> frame{};              ///< set when the coroutine waits
    std::string_view operation{};                 ///< for the log: what the actor was doing when the coroutine began
    instant deadline{instant_never};              ///< of the request that has begun it
    std::vector<std::shared_ptr<void>> tokens{};  ///< see `hold_until_ended`
  };
  using position = std::list<entry>::iterator;

  /// `deadline` is the actor's current one. Each coroutine gets back the value that it has begun with.
  coroutine_set(std::size_t size_max, instant& deadline) noexcept : size_max_{size_max}, deadline_{deadline} {}

  [[nodiscard]] position add() { return entries_.insert(entries_.end(), entry{.deadline = deadline_}); }
  /// Called while the coroutine is destroyed.
  void remove(position ended) noexcept { entries_.erase(ended); }
  [[nodiscard]] bool empty() const noexcept { return entries_.empty(); }
  void destroy_all() noexcept;
  /// Keeps a copy of `token` until the present coroutines have ended.
  void hold_until_ended(const std::shared_ptr<void>& token) {
    for (entry& waiting : entries_) waiting.tokens.push_back(token);
  }

  void wake(position waiter) { woken_.push_back(waiter); }
  /// Keeps the first exception for `resume_woken`. If a coroutine threw it directly, compilers would disagree on who
  /// destroys the frame.
  void handle_exception(std::exception_ptr exception) noexcept;
  /// Call it after each `operation` of the actor. If a coroutine has failed, throws its exception, and leaves its
  /// operation in the argument. Resumes no further one once `is_ending` is true.
  void resume_woken(std::string_view& operation, const std::function<bool()>& is_ending);

  /// Holds back envelopes until no coroutine is left, even if more may interleave.
  void finish_first() noexcept { must_finish_ = true; }
  [[nodiscard]] bool holds_back() const noexcept { return must_finish_ || entries_.size() >= size_max_; }
  /// The link to the first envelope in `inbox` that is not held back.
  [[nodiscard]] envelope*& next_link(envelope*& inbox) const noexcept {
    return holds_back() && last_held_ != nullptr ? last_held_->next : inbox;
  }
  /// Call it with the envelope at `next_link`. If the result is false, take that envelope from the inbox.
  [[nodiscard]] bool try_hold_back(envelope& next, const cell& owner) noexcept;

 private:
  void label_new_entries(std::string_view operation) noexcept;

  const std::size_t size_max_;
  instant& deadline_;
  std::list<entry> entries_;  // oldest first
  std::vector<position> woken_;
  std::exception_ptr exception_;
  bool must_finish_{false};
  // No envelope up to this one overtakes. The mark outlasts a request, so a long backlog is searched only once.
  envelope* last_held_{nullptr};
};

}  // namespace muster::actor_kernel
