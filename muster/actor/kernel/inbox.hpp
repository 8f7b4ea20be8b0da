#pragma once

#include <memory>
#include <vector>

#include "muster/actor/kernel/mailbox.hpp"

namespace muster::actor_kernel {

class coroutine_set;

/// The envelopes that an actor has taken from its mailbox and not handled yet, oldest first. *Held* envelopes wait for
/// the next instance, and are older than the rest. The `coroutines` arguments may be null. Only the actor's turns use
/// the inbox, and the sender that wakes the actor (see `mailbox::try_wake`).
class inbox {
 public:
  inbox() = default;
  inbox(const inbox&) = delete;
  inbox& operator=(const inbox&) = delete;
  ~inbox();

  /// Returns the list pointer to the next envelope to handle, skipping those that wait for the actor's coroutines.
  [[nodiscard]] envelope*& next_link(const coroutine_set* coroutines) noexcept {
    return coroutines == nullptr ? first_ : link_after_waiting(*coroutines);
  }
  void put_next(std::unique_ptr<envelope> item, const coroutine_set* coroutines) noexcept;

  void hold(std::unique_ptr<envelope> item) { held_.push_back(std::move(item)); }
  /// Moves the envelopes that `hold` has set aside back to the front of the inbox.
  void release(const coroutine_set* coroutines) noexcept;
  [[nodiscard]] std::vector<std::unique_ptr<envelope>> take_held() noexcept { return std::move(held_); }

  /// Closes the mailbox and returns true. Returns false instead if a queued message should go to the actor's next
  /// instance (`envelope::outlives_instance`).
  [[nodiscard]] bool try_close(mailbox& source) noexcept;
  /// Closes the mailbox, and sets all remaining envelopes aside for the caller to collect with `take_held`.
  void close(mailbox& source);

 private:
  [[nodiscard]] envelope*& link_after_waiting(const coroutine_set& coroutines) noexcept;

  envelope* first_{nullptr};
  std::vector<std::unique_ptr<envelope>> held_;
};

}  // namespace muster::actor_kernel
