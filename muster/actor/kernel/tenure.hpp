#pragma once

#include <cstddef>
#include <memory>

#include "muster/actor/kernel/life_cycle.hpp"
#include "muster/actor/mailbox.hpp"

namespace muster::actor_kernel {

/// The rules of an actor that runs on this node only for a time, such as an entity. `muster/placement` implements them,
/// and most actors have none. The actor's turns call all but the last function.
class tenure {
 public:
  enum class verdict : std::uint8_t {
    begin,
    hold,
    release,  ///< judge the held envelopes again, and then this one
  };

  tenure() = default;
  tenure(const tenure&) = delete;
  tenure& operator=(const tenure&) = delete;
  virtual ~tenure() = default;

  /// Decides whether an envelope is delivered now or held. Called only while an instance accepts messages.
  [[nodiscard]] virtual verdict judge(cell& actor, const envelope& item) = 0;
  /// A message has become the actor's current work.
  virtual void handle_begun(cell& actor) = 0;
  /// Coroutines may have begun or ended.
  virtual void handle_progress(cell& actor) = 0;
  /// If true, the actor does not restart, and stops as soon as it has nothing to do.
  [[nodiscard]] virtual bool winds_down() const noexcept = 0;
  /// Whether a new instance takes over from one that stops, if an envelope that `outlives_instance` waits.
  [[nodiscard]] virtual bool renews(const cell& actor) const noexcept = 0;
  /// Gets the messages that no instance will handle, in order. One that it leaves in `item` becomes a dead letter.
  virtual void take_leftover(std::unique_ptr<envelope>& item) noexcept = 0;
  /// Coroutines of the actor, or of a descendant, were destroyed because its time was over. Any thread may call it.
  virtual void count_lost_coroutines(std::size_t count) noexcept = 0;
};

}  // namespace muster::actor_kernel
