#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"

namespace muster {

enum class dead_letter_reason : std::uint8_t {
  stopped,       ///< the actor stopped before it could handle the message
  mailbox_full,  ///< the mailbox, or the send queue to the actor's node, was full
  unreachable,   ///< the actor's node could not be reached
  unhandled,     ///< the actor does not accept this type of message
  /// The message cannot go to another node: its type has no name, it cannot be serialised, or it is too large.
  unsendable,
  /// The message was sent, but the link to the actor's node was abandoned before that node acknowledged it.
  may_have_arrived,
  expired,     ///< the request's deadline passed while it was queued
  overloaded,  ///< the request was refused because it would probably have expired
};
inline constexpr std::size_t dead_letter_reasons = 8;

[[nodiscard]] std::string_view to_string(dead_letter_reason reason) noexcept;
template <>
inline constexpr bool formats_by_name<dead_letter_reason> = true;

namespace actor_kernel {
/// Converts the outcome of a failed send to the reason for its dead letter.
[[nodiscard]] dead_letter_reason reason_of(tell_outcome outcome) noexcept;
}  // namespace actor_kernel

/// Describes a message that was not handled. It does not hold the message.
struct dead_letter {
  static constexpr std::string_view message_name = "muster.dead_letter";

  any_ref to;
  std::string_view type;  ///< the type's `message_name`, or else its C++ name; has static lifetime
  dead_letter_reason reason{};
};

/// Counts undelivered messages, reports them to subscribers, and logs them at a limited rate. Any thread may use it.
/// Refs to actors keep this object alive even after their actor system has shut down; it then only counts.
class dead_letters {
 public:
  struct options {
    event_log* log{nullptr};
    std::function<instant()> now;
    /// The most lines that are logged in each `log_window`. The next line that is logged says how many were left out.
    std::size_t log_lines_max{10};
    duration log_window{std::chrono::seconds{10}};
  };
  explicit dead_letters(options settings) : options_{std::move(settings)} {}

  /// Counts and logs a dead letter, and reports it to the subscribers. `cause` adds details to the log event.
  void publish(const any_ref& to, const actor_kernel::message_type& type, dead_letter_reason reason,
               std::string_view cause = {});

  /// Sends every later dead letter to `subscriber`, until the subscriber stops or unsubscribes. Subscribers are not
  /// told about undelivered `dead_letter` messages.
  void subscribe(actor_ref<dead_letter> subscriber);
  void unsubscribe(const actor_ref<dead_letter>& subscriber);

  [[nodiscard]] std::uint64_t count(dead_letter_reason reason) const noexcept {
    return counts_[static_cast<std::size_t>(reason)].load(std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t count() const noexcept;

  /// Stops logging and reporting. The log may be destroyed afterwards.
  void close();

 private:
  struct state {
    std::vector<actor_ref<dead_letter>> subscribers;
    bool closed{false};
    instant window_end{instant::min()};
    std::size_t lines_logged{0};
    std::uint64_t left_out{0};
  };

  void increment_count(dead_letter_reason reason) noexcept {
    counts_[static_cast<std::size_t>(reason)].fetch_add(1, std::memory_order_relaxed);
  }
  void log(const dead_letter& entry, std::string_view cause, std::uint64_t left_out) const;

  const options options_;
  std::array<std::atomic<std::uint64_t>, dead_letter_reasons> counts_{};
  actor_kernel::guarded<state> state_;
};

}  // namespace muster

std::ostream& operator<<(std::ostream& out, muster::printing::streamed<muster::dead_letter_reason> reason);
