#pragma once

#include <memory>
#include <vector>

#include "muster/actor/mailbox.hpp"

namespace muster::actor_kernel {

class coroutine_set;

/// The envelopes that an actor has taken from its mailbox and not handled yet, oldest first. *Held* envelopes wait for
/// the next instance, and are older than the rest. The `coroutines` arguments may be null. Only the actor's turns use
/// the inbox.
class inbox {
 public:
  inbox() = default;
  inbox(const inbox&) = delete;
  inbox& operator=(const inbox&) = delete;
  ~inbox();

  /// The link to the envelope that comes next.
  [[nodiscard]] envelope*& next_link(const coroutine_set* coroutines) noexcept {
    return coroutines == nullptr ? first_ : link_after_waiting(*coroutines);
  }
  void put_next(std::unique_ptr<envelope> item, const coroutine_set* coroutines) noexcept;

  void hold(std::unique_ptr<envelope> item) { held_.push_back(std::move(item)); }
  /// Moves the held envelopes back to the front of the inbox.
  void release(const coroutine_set* coroutines) noexcept;
  [[nodiscard]] std::vector<std::unique_ptr<envelope>> take_held() noexcept { return std::move(held_); }

  /// Closes the mailbox and returns true, unless the mailbox or the inbox holds a message for a later instance
  /// (`outlives_instance`).
  [[nodiscard]] bool try_close(mailbox& source) noexcept;
  /// Closes the mailbox, and moves all envelopes to the held list; see `take_held`.
  void close(mailbox& source);

 private:
  [[nodiscard]] envelope*& link_after_waiting(const coroutine_set& coroutines) noexcept;

  envelope* first_{nullptr};
  std::vector<std::unique_ptr<envelope>> held_;
};

}  // namespace muster::actor_kernel
