#include "muster/placement/handoff_policy.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/signal.hpp"

namespace muster::placement {
namespace {

/// True if the message can be forwarded to the actor's next host. That is not possible if it was addressed to this
/// particular instance instead of to the key, or if this instance has just decoded it.
bool can_follow(const actor_kernel::envelope& item) {
  return item.outlives_instance && (item.is_encoded || dynamic_cast<const erased_message*>(&item) != nullptr);
}

}  // namespace

void handoff_policy::advance(actor_kernel::cell& actor, stage next) {
  using namespace actor_kernel;
  if (next <= current() || stage_.exchange(next) != stage::stays) return;
  actor.signal(make_signal(lane::in_order, [this](cell& leaving) {
    winds_down_ = true;
    // Do not wait for a pending restart, because its backoff may be long.
    if (leaving.life().cycle().stage < life_stage::loading) leaving.life().handle_order(stop_order::drained);
  }));
}

handoff_policy::verdict handoff_policy::judge(actor_kernel::cell& actor, const actor_kernel::envelope& item) {
  // Hold timers and self-sent messages while winding down, because they could keep the actor busy forever.
  if (!item.outlives_instance) return winds_down_ ? verdict::hold : verdict::begin;
  const stage now = current();
  if (now >= stage::hands_over && can_follow(item)) {
    handle_progress(actor);
    if (!is_needed(served_ask_.get())) {
      served_ask_ = is_needed(item.request.get()) ? item.request : nullptr;
      return served_ask_ ? verdict::release : verdict::hold;
    }
    if (item.request == served_ask_) served_ask_ = nullptr;
  }
  if (now >= stage::moves) last_begun_at_.store(actor.now(), std::memory_order_relaxed);
  return verdict::begin;
}

bool handoff_policy::is_needed(const actor_kernel::request_record* request) const noexcept {
  return request != nullptr && current() != stage::closes && needed_depth() != 0 && request->depth >= needed_depth();
}

void handoff_policy::handle_begun(actor_kernel::cell& actor) {
  served_generations_ = actor.instance().generation() + 1;
  // Give this handler's asks a nesting depth above `needed_depth`, the minimum depth that the actor still serves. That
  // minimum then rises as older coroutines finish. Otherwise a steady stream of messages with a low depth, delivered
  // ahead of the needed asks, would keep the minimum low and block the handoff forever.
  std::uint8_t& depth = actor.work().ask_depth;
  depth = std::max(depth, actor_kernel::deeper_than(needed_depth()));
}

void handoff_policy::handle_progress(actor_kernel::cell& actor) {
  if (!winds_down_ && current() < stage::hands_over) return;
  // Keep serving asks during the handoff only if the actor interleaves requests. Any other actor cannot handle an ask
  // before its current coroutine has ended anyway.
  const actor_kernel::coroutine_set* const open = actor.instance().used_coroutines();
  needed_depth_ = open != nullptr && open->interleaves() ? open->ask_depth_min() : 0;
}

bool handoff_policy::renews(const actor_kernel::cell& actor) const noexcept {
  using namespace actor_kernel;
  if (current() >= stage::hands_over) return false;
  const life_cycle& cycle = actor.life().cycle();
  if (cycle.act != last_act::quit) return winds_down_ && cycle.order == stop_order::none && cycle.act == last_act::none;
  // An entity that has quit gets a new instance only if the old instance has handled a message. Otherwise an entity
  // that quits at its start would be recreated forever.
  return kind_ == layout::entities && served_generations_ > actor.instance().generation();
}

void handoff_policy::take_leftover(std::unique_ptr<actor_kernel::envelope>& item) noexcept {
  if (current() < stage::moves || !can_follow(*item)) return;
  if (dynamic_cast<erased_message*>(item.get()) == nullptr) {
    std::unique_ptr<actor_kernel::undecoded_message> arrived{
        static_cast<actor_kernel::undecoded_message*>(item.release())};
    const actor_kernel::message_type& type = *arrived->type();
    item = std::make_unique<routed_bytes>(std::move(arrived), type);
  }
  try {
    bytes encoded = static_cast<erased_message&>(*item).to_bytes();
    leftovers_.push_back({erased_message_ptr{static_cast<erased_message*>(item.release())}, std::move(encoded)});
  } catch (...) {
    // The codec threw. The message stays in `item`, and so becomes a dead letter.
  }
}

}  // namespace muster::placement
