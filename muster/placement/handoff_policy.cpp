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

void handoff_policy::handle_idle(actor_kernel::cell& actor) {
  if (is_notified_) return;  // the actor is already stopping, and a message may be waiting for that
  is_awaited_ = false;
  actor.signal(make_signal(actor_kernel::lane::in_order, [this](const actor_kernel::cell& idle) {
    if (!idle.life().has_postponed_messages()) is_idle_ = true;
  }));
}

handoff_policy::verdict handoff_policy::judge(actor_kernel::cell& actor, const actor_kernel::envelope& item) {
  const actor_kernel::actor_object& object = actor.actor_object();
  if (has_stalled_) {
    const bool needs_all =
        object.has_open_promises() && object.has_open_coroutines() && current() != stage::closes && !is_notified_;
    if (!needs_all_.exchange(needs_all) && needs_all) return verdict::release;
  }
  if (!item.outlives_instance) {
    // Hold timers and self-sent messages while winding down, because they could keep the actor busy forever. But the
    // work of an idle actor, and the handler of the notice, may be waiting for them.
    const bool has_work = object.has_open_coroutines() || object.has_open_callbacks();
    const bool is_awaited = winds_down_ && !is_notified_ ? needs_all_.load() : has_work;
    return winds_down() && !is_awaited ? verdict::hold : verdict::begin;
  }
  if (is_notified_) return verdict::hold;
  if (std::exchange(is_idle_, false)) return verdict::release;
  const stage now = current();
  if (now >= stage::hands_over && !needs_all_ && can_follow(item)) {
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
  return request != nullptr && current() != stage::closes && depth_min_ != 0 && request->depth >= depth_min_;
}

void handoff_policy::watch_promises(actor_kernel::cell& actor) {
  using namespace actor_kernel;
  const auto review = [this](cell& waiting) {
    if (is_notified_ || waiting.life().cycle().stage != life_stage::running) return;
    has_stalled_ = true;
    // Give `judge` an envelope, so that it can release those that it has held.
    waiting.signal(make_signal(lane::in_order, [](const cell&) {}));
    // In the other stages, no message will come that could fulfil a promise.
    if (current() == stage::moves || current() == stage::hands_over) return;
    count_lost_coroutines(waiting.actor_object().fail_stalled_promises({waiting.now(), timeout_}));
  };
  const duration period = std::max(stop_schedule{actor.now(), timeout_}.stall_time, duration{1});
  actor.actor_object().set_timer(current() == stage::finishes ? duration{0} : period, period,
                                 make_signal(lane::overtakes, review));
}

bool handoff_policy::try_notify(actor_kernel::cell& actor) {
  using namespace actor_kernel;
  if (!actor.life().cycle().takes_messages() || is_notified_.exchange(true)) return false;
  last_begun_at_ = actor.now();
  // `local_actors` enforces the deadline only in a handoff. An idle stop has none until a message waits for it.
  const auto give_up = [this](cell& late) {
    if (!is_awaited_) return;
    count_lost_coroutines(late.actor_object().coroutines().size());
    late.life().quit();
  };
  if (is_idle_) actor.actor_object().set_timer(timeout_, /*period=*/timeout_, make_signal(lane::overtakes, give_up));
  notify_(actor);
  return true;
}

void handoff_policy::handle_stopping(actor_kernel::cell& actor) {
  needs_all_ = has_stalled_ = watches_promises_ = is_notified_ = false;
  if (!std::exchange(is_idle_, false)) return;
  // An idle stop ends as if the entity had quit, so a new instance gets the messages that have arrived meanwhile.
  served_generations_ = actor.actor_object().generation() + 1;
  actor.life().quit();
  // Those messages wait for the children too, so these need a deadline.
  using namespace actor_kernel;
  const auto hurry = [](cell& parent) {
    for (cell* const child : parent.actor_object().children()) child->life().order_stop(stop_order::without_waiting);
  };
  if (!actor.actor_object().children().empty()) {
    actor.actor_object().set_timer(timeout_, duration{0}, make_signal(lane::overtakes, hurry));
  }
}

void handoff_policy::handle_begun(actor_kernel::cell& actor) {
  served_generations_ = actor.actor_object().generation() + 1;
  // Give this handler's asks a nesting depth above `depth_min_`, the minimum depth that the actor still serves. That
  // minimum then rises as older coroutines finish. Otherwise a steady stream of messages with a low depth, delivered
  // ahead of the needed asks, would keep the minimum low and block the handoff forever.
  std::uint8_t& depth = actor.work().ask_depth;
  depth = std::max(depth, actor_kernel::deeper_than(depth_min_.load(std::memory_order_relaxed)));
}

void handoff_policy::handle_progress(actor_kernel::cell& actor) {
  if (actor.life().cycle().stage == actor_kernel::life_stage::stopping) handle_stopping(actor);
  if (!winds_down_ && current() < stage::hands_over) return;
  // Keep serving asks during the handoff only if the actor interleaves requests. Any other actor cannot handle an ask
  // before its current coroutine has ended anyway.
  const actor_kernel::coroutine_set* const open = actor.actor_object().used_coroutines();
  depth_min_ = open != nullptr && open->interleaves() ? open->ask_depth_min() : 0;
  if (depth_min_ != 0 && actor.actor_object().has_open_promises() && !std::exchange(watches_promises_, true)) {
    watch_promises(actor);
  }
}

bool handoff_policy::renews(const actor_kernel::cell& actor) const noexcept {
  using namespace actor_kernel;
  if (current() >= stage::hands_over) return false;
  const life_cycle& cycle = actor.life().cycle();
  if (cycle.act != last_act::quit) return winds_down_ && cycle.order == stop_order::none && cycle.act == last_act::none;
  // An entity that has quit gets a new instance only if the old instance has handled a message. Otherwise an entity
  // that quits at its start would be recreated forever.
  return kind_ == layout::entities && served_generations_ > actor.actor_object().generation();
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
