#pragma once

#include <cstddef>
#include <memory>

#include "muster/actor/kernel/life_cycle.hpp"
#include "muster/actor/kernel/mailbox.hpp"

namespace muster::actor_kernel {

/// Life cycle hooks for an actor that can move between nodes, such as an entity. `muster/placement` implements them;
/// most actors have none. All functions except `count_lost_coroutines` are called in the actor's turns.
class handoff_hooks {
 public:
  enum class verdict : std::uint8_t {
    begin,
    hold,
    release,  ///< requeue the envelopes that were set aside, followed by this one, and decide on each again
  };

  handoff_hooks() = default;
  handoff_hooks(const handoff_hooks&) = delete;
  handoff_hooks& operator=(const handoff_hooks&) = delete;
  virtual ~handoff_hooks() = default;

  /// Decides whether an envelope is delivered now or set aside for later. Called only while an instance accepts
  /// messages.
  [[nodiscard]] virtual verdict judge(cell& actor, const envelope& item) = 0;
  /// Called just before the actor handles a message.
  virtual void handle_begun(cell& actor) = 0;
  /// Called whenever coroutines may have started or ended.
  virtual void handle_progress(cell& actor) = 0;
  /// If true, the actor does not restart, and stops as soon as it has nothing to do.
  [[nodiscard]] virtual bool winds_down() const noexcept = 0;
  /// Called when the actor winds down and has nothing to do. Returns true if it has given the instance a last message,
  /// whose exceptions it propagates. Otherwise the actor stops.
  [[nodiscard]] virtual bool try_notify(cell& actor) = 0;
  /// True if the stopping actor should start a new instance when messages for its singleton or entity are still queued.
  [[nodiscard]] virtual bool renews(const cell& actor) const noexcept = 0;
  /// Called in order for each message that no instance will handle. A message left in `item` becomes a dead letter.
  virtual void take_leftover(std::unique_ptr<envelope>& item) noexcept = 0;
  /// Counts coroutines of the actor or its descendants that a forced stop has destroyed. Any thread may call it.
  virtual void count_lost_coroutines(std::size_t count) noexcept = 0;
};

}  // namespace muster::actor_kernel
