#pragma once

#include <atomic>
#include <vector>

#include "muster/actor/kernel/tenure.hpp"
#include "muster/placement/erased_message.hpp"
#include "muster/placement/slots.hpp"

namespace muster::placement {

/// A message that no handler has begun, with its bytes for the next owner.
struct leftover {
  erased_message_ptr item;
  bytes encoded;
};

/// The rules by which a singleton or an entity runs on this node, and leaves it. `local_actors` sets the stage, and the
/// actor's turns apply it. Internal to this folder.
class residence final : public actor_kernel::tenure {
 public:
  /// The progress of the actor's handoff. It never returns to an earlier stage.
  enum class stage : std::uint8_t {
    stays,
    finishes,    ///< it handles all messages for its key, and stops when it has no work left
    moves,       ///< the same, but another host takes what it leaves
    hands_over,  ///< it begins only the asks that its coroutines may need, and the messages before those
    closes,      ///< it begins none of its key's messages
  };

  explicit residence(layout kind) noexcept : kind_{kind} {}

  // --- under the dispatcher's lock ---

  [[nodiscard]] stage current() const noexcept { return stage_.load(); }
  void advance(actor_kernel::cell& actor, stage next);
  /// The actor's coroutines may need the actor to serve the asks of this depth and deeper ones. The result is 0 if they
  /// need none.
  [[nodiscard]] std::uint8_t needed_depth() const noexcept { return needed_depth_.load(std::memory_order_relaxed); }
  /// When the actor last began a message for its key. Recorded only during a handoff.
  [[nodiscard]] instant last_begun_at() const noexcept { return last_begun_at_.load(std::memory_order_relaxed); }
  // Call these two functions only after the actor has stopped.
  [[nodiscard]] std::size_t lost_coroutines() const noexcept { return lost_coroutines_; }
  [[nodiscard]] std::vector<leftover> take_leftovers() noexcept { return std::move(leftovers_); }

 private:
  verdict judge(actor_kernel::cell& actor, const actor_kernel::envelope& item) override;
  void handle_begun(actor_kernel::cell& actor) override;
  void handle_progress(actor_kernel::cell& actor) override;
  [[nodiscard]] bool winds_down() const noexcept override { return winds_down_; }
  [[nodiscard]] bool renews(const actor_kernel::cell& actor) const noexcept override;
  void take_leftover(std::unique_ptr<actor_kernel::envelope>& item) noexcept override;
  void count_lost_coroutines(std::size_t count) noexcept override {
    lost_coroutines_ += static_cast<std::uint32_t>(count);
  }

  [[nodiscard]] bool is_needed(const actor_kernel::request_record* request) const noexcept;

  const layout kind_;
  std::atomic<stage> stage_{stage::stays};
  std::atomic<std::uint8_t> needed_depth_{0};
  bool winds_down_{false};  // it has seen all envelopes that were queued when it began to leave
  std::atomic<std::uint32_t> lost_coroutines_{0};
  std::atomic<instant> last_begun_at_{instant::min()};
  std::uint64_t served_generations_{0};   // the last generation that has begun a message, plus one
  actor_kernel::request_ptr served_ask_;  // the messages up to this one may begin
  std::vector<leftover> leftovers_;
};

}  // namespace muster::placement
