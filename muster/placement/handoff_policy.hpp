#pragma once

#include <atomic>
#include <vector>

#include "muster/actor/kernel/handoff_hooks.hpp"
#include "muster/placement/actor_factory.hpp"
#include "muster/placement/pinned_keys.hpp"
#include "muster/placement/setup.hpp"

namespace muster::placement {

/// A message that a leaving actor has not handled, with its encoded form for the next owner.
struct leftover {
  erased_message_ptr item;
  bytes encoded;
};

/// Decides which messages a singleton or an entity still handles before a handoff or an idle stop, and when it stops.
/// `local_actors` sets the stage, and the actor's turns apply it. Internal to this folder.
///
/// Both stops end in the same steps. The actor finishes its work, gets its `stop_notice`, finishes the work that this
/// causes, and stops. From the notice on, the messages for its key wait for the next instance.
class handoff_policy final : public actor_kernel::handoff_hooks {
 public:
  /// The progress of the actor's handoff. It never returns to an earlier stage.
  enum class stage : std::uint8_t {
    stays,
    finishes,    ///< the actor handles all messages for its key, and stops when it has no work left
    moves,       ///< like `finishes`, but another host takes over any unhandled messages
    hands_over,  ///< the actor handles only the asks that its coroutines may need, and the messages queued before them
    closes,      ///< the actor handles no more messages for its key
  };

  handoff_policy(const region_setup& setup, const actor_factory& factory) noexcept
      : notify_{factory.notify}, timeout_{setup.options.handover_timeout}, kind_{setup.kind} {}

  // --- under the dispatcher's lock ---

  [[nodiscard]] stage current() const noexcept { return stage_.load(); }
  void advance(actor_kernel::cell& actor, stage next);
  /// Makes the actor stop as soon as it has no work, unless a message for its key arrives first.
  void handle_idle(actor_kernel::cell& actor);
  /// Records that a message for the key has arrived since `handle_idle`.
  void handle_awaited() noexcept { is_awaited_ = true; }
  /// The minimum nesting depth of the asks that the actor must still serve, because its coroutines may be waiting for
  /// them. 0 means none; see also `pinned_key::all_messages`.
  [[nodiscard]] std::uint8_t needed_depth() const noexcept {
    return needs_all_ ? pinned_key::all_messages : depth_min_.load();
  }
  /// When the actor last began to handle a message for its key. Recorded only during a handoff.
  [[nodiscard]] instant last_begun_at() const noexcept { return last_begun_at_.load(std::memory_order_relaxed); }
  // Call these two functions only after the actor has stopped.
  [[nodiscard]] std::size_t lost_coroutines() const noexcept { return lost_coroutines_; }
  [[nodiscard]] std::vector<leftover> take_leftovers() noexcept { return std::move(leftovers_); }

 private:
  verdict judge(actor_kernel::cell& actor, const actor_kernel::envelope& item) override;
  void handle_begun(actor_kernel::cell& actor) override;
  void handle_progress(actor_kernel::cell& actor) override;
  [[nodiscard]] bool winds_down() const noexcept override { return winds_down_ || is_idle_; }
  [[nodiscard]] bool try_notify(actor_kernel::cell& actor) override;
  [[nodiscard]] bool renews(const actor_kernel::cell& actor) const noexcept override;
  void take_leftover(std::unique_ptr<actor_kernel::envelope>& item) noexcept override;
  void count_lost_coroutines(std::size_t count) noexcept override {
    lost_coroutines_ += static_cast<std::uint32_t>(count);
  }

  [[nodiscard]] bool is_needed(const actor_kernel::request_record* request) const noexcept;
  /// A promise that stays open during a handoff may be a long poll, which only a later message can end. So after a
  /// while the actor handles all messages again, and the promise fails once no more messages will come.
  void watch_promises(actor_kernel::cell& actor);
  void handle_stopping(actor_kernel::cell& actor);

  const decltype(actor_factory::notify) notify_;
  const duration timeout_;
  const layout kind_;
  std::atomic<stage> stage_{stage::stays};
  std::atomic<std::uint8_t> depth_min_{0};
  std::atomic<bool> needs_all_{false};    // the actor handles all messages as usual; see `watch_promises`
  std::atomic<bool> is_notified_{false};  // the current instance has got its `stop_notice`
  std::atomic<bool> is_awaited_{false};
  bool watches_promises_{false};
  bool has_stalled_{false};  // the handoff has waited long enough to suspect a long poll
  bool is_idle_{false};      // no message for the key has arrived since the idle timeout
  bool winds_down_{false};   // the actor has seen all envelopes that were queued before its handoff began
  std::atomic<std::uint32_t> lost_coroutines_{0};
  std::atomic<instant> last_begun_at_{instant::min()};
  // One more than the generation of the last instance that began to handle a message.
  std::uint64_t served_generations_{0};
  // An ask that the actor's coroutines need. The actor may handle the queued messages up to and including this ask.
  actor_kernel::request_ptr served_ask_;
  std::vector<leftover> leftovers_;
};

}  // namespace muster::placement
