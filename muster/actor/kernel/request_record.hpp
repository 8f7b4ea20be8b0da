#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/kernel/block_cache.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

struct message_type;
class request_cancellation;

/// The period in which the caller waits for an answer, on this node's clock. For a request from another node, it starts
/// when the request arrives.
struct request_time {
  instant start{};
  instant deadline{instant_never};

  [[nodiscard]] duration timeout() const noexcept { return deadline - start; }
};

/// The metadata of an ask's request. It travels in the envelope, and between nodes in the link's message header. So
/// each queue on the way can reject the request and notify its caller without decoding it. See docs/internals/adr/0035.
class request_record final : public boost::intrusive_ref_counter<request_record>, public short_lived {
 public:
  request_record(std::uint64_t ask_number, request_time allowed_time, std::uint8_t ask_depth,
                 std::shared_ptr<const actor_node> asking_node = {}) noexcept
      : ask{ask_number}, origin{std::move(asking_node)}, time{allowed_time}, depth{ask_depth} {}

  [[nodiscard]] bool expires() const noexcept { return time.deadline != instant_never; }
  /// True if the request was sent on behalf of work that was already accepted, such as the handler of another request.
  [[nodiscard]] bool is_nested() const noexcept { return depth != 0; }

  // At its timeout, the asker calls `try_withdraw`, which may race with the queue's `try_take`. If `try_withdraw` wins,
  // no handler will ever see the request.

  /// Call this when the request enters a local queue. The queue must call `try_take` before it passes the request on.
  void mark_waiting() noexcept { (void)try_change(stage::taken, stage::waiting); }
  [[nodiscard]] bool try_take() noexcept { return try_change(stage::waiting, stage::taken); }
  [[nodiscard]] bool try_withdraw() noexcept { return try_change(stage::waiting, stage::withdrawn); }

  const std::uint64_t ask;                         ///< the ask's number on the asking node
  const std::shared_ptr<const actor_node> origin;  ///< the asking node; null for a local ask
  const request_time time;                         ///< has a deadline only if the request declares a `reply` type
  /// The nesting depth: 0 for new work. A handler's asks are one level deeper than the request that it handles.
  const std::uint8_t depth;
  /// Null unless the handler has asked for a stop token.
  std::shared_ptr<request_cancellation> cancellation;
  bool is_answered{false};  ///< true once the handler has returned its answer, or a promise of it

  // The following members collect data for the load shedding (`handler_history`) of the actor that handles the request.
  bool is_judged{false};
  bool has_blocked{false};
  const message_type* handled_type{nullptr};
  instant begun_at{instant_never};
  std::atomic<duration::rep> nested_wait{0};  ///< the total time that the handler's own asks spent queued
  /// The peak number of unanswered asks of the actor, or of all entities of its kind (`handler_history::open_calls`),
  /// sampled whenever this request's handler sent an ask.
  std::atomic<std::uint32_t> open_calls_max{0};
  std::atomic<bool> has_refused_call{false};

 private:
  enum class stage : std::uint8_t {
    taken,  ///< in transit, or possibly seen by a handler
    waiting,
    withdrawn,
  };

  /// Changes the stage atomically from `from` to `to`. Returns true if that succeeds, or if the stage is already `to`.
  [[nodiscard]] bool try_change(stage from, stage to) noexcept {
    stage current = stage_.load(std::memory_order_acquire);
    return (current == from && stage_.compare_exchange_strong(current, to)) || current == to;
  }

  std::atomic<stage> stage_{stage::taken};
};

using request_ptr = boost::intrusive_ptr<request_record>;

[[nodiscard]] constexpr std::uint8_t deeper_than(std::uint8_t depth) noexcept {
  return depth == UINT8_MAX ? depth : static_cast<std::uint8_t>(depth + 1);
}

}  // namespace muster::actor_kernel
