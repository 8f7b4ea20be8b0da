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

/// The time for which the caller of a request waits, by this node's clock. For a request of another node, it starts at
/// the arrival.
struct request_time {
  instant start{};
  instant deadline{instant_never};

  [[nodiscard]] duration timeout() const noexcept { return deadline - start; }
};

/// Travels with the request of an ask until a handler has it: in its envelope, and between nodes in the link's heading.
/// So each queue on the way can judge the request, and tell its caller, without decoding it. See
/// docs/internals/adr/0035.
class request_record final : public boost::intrusive_ref_counter<request_record>, public short_lived {
 public:
  request_record(std::uint64_t ask_number, request_time allowed_time, std::uint8_t ask_depth,
                 std::shared_ptr<const actor_node> asking_node = {}) noexcept
      : ask{ask_number}, origin{std::move(asking_node)}, time{allowed_time}, depth{ask_depth} {}

  [[nodiscard]] bool expires() const noexcept { return time.deadline != instant_never; }
  /// True if work that was already accepted waits for this request.
  [[nodiscard]] bool is_nested() const noexcept { return depth != 0; }

  // The queue that holds the request may race with the caller. If `try_withdraw` wins, no handler will ever see the
  // request.

  /// The request enters a queue of this node, which calls `try_take` before it passes the request on.
  void mark_waiting() noexcept { (void)try_change(stage::taken, stage::waiting); }
  [[nodiscard]] bool try_take() noexcept { return try_change(stage::waiting, stage::taken); }
  [[nodiscard]] bool try_withdraw() noexcept { return try_change(stage::waiting, stage::withdrawn); }

  const std::uint64_t ask;                         ///< its number on the asking node
  const std::shared_ptr<const actor_node> origin;  ///< null if this node has asked
  const request_time time;                         ///< only a request that names its reply has a deadline
  /// 0 for new work. An ask of a handler is one deeper than the request that it handles.
  const std::uint8_t depth;

  // Notes for the `handler_history` of the actor that handles the request.
  bool is_judged{false};
  bool has_blocked{false};
  const message_type* handled_type{nullptr};
  instant begun_at{instant_never};
  std::atomic<duration::rep> nested_wait{0};     ///< the sum of the `call_reply::queued_time` of its handler's calls
  std::atomic<std::uint32_t> open_calls_max{0};  ///< the most `handler_history::open_calls` at one of those
  std::atomic<bool> has_refused_call{false};

 private:
  enum class stage : std::uint8_t {
    taken,  ///< it is on its way, or a handler may have seen it
    waiting,
    withdrawn,
  };

  /// Also succeeds if the stage is already `to`.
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
