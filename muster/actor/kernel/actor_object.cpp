#include "muster/actor/kernel/actor_object.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/signal.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/actor/kernel/work_state.hpp"

namespace muster::actor_kernel {
namespace {

/// How long the coroutines of a failed and replaced actor object may run after the last deadline of its requests.
/// Without a limit, an endless loop would keep the object alive.
constexpr duration retirement_max = std::chrono::minutes{1};

/// Removes and returns the timers or watches of the actor object with generation `only`, or all if `only` is empty.
/// They are not erased in place, because their messages' destructors are user code.
template <typename Map>
Map take_generation(Map& all, std::optional<std::uint64_t> only) {
  if (!only) return std::exchange(all, {});
  Map taken;
  for (auto next = all.begin(); next != all.end();) {
    const auto entry = next++;
    if (entry->second.generation == only) taken.insert(all.extract(entry));
  }
  return taken;
}

}  // namespace

struct actor_object::activities {
  struct timer {
    timer_key key;
    duration period{0};
    std::shared_ptr<envelope> message;
    std::uint64_t generation{0};
  };
  struct watch {
    std::unique_ptr<envelope> notification;
    std::uint64_t generation{0};
  };
  std::unordered_map<any_ref, watch> watched;
  std::unordered_map<std::uint64_t, timer> timers;
  std::unique_ptr<coroutine_set> coroutines;
  std::unordered_map<const work_state*, std::shared_ptr<work_state>> promises;
};

actor_object::actor_object(cell& owner, std::uint32_t coroutines_max) noexcept
    : owner_{owner}, coroutines_max_{coroutines_max} {}

actor_object::~actor_object() = default;

actor_object::activities& actor_object::ensure_activities() {
  if (!activities_) activities_ = std::make_unique<activities>();
  return *activities_;
}

// --- the object ---

std::size_t actor_object::clean_up(std::optional<std::uint64_t> retired) noexcept {
  // Stop the tokens first, because the destructor of a coroutine's variable may wait for the work that has a token.
  cancellation_.handle_instance_ended(retired);
  // Coroutines are destroyed next, because the destructors of their variables may use timers and watches.
  std::size_t lost_count = retired ? 0 : std::exchange(callback_count_, 0);
  if (coroutine_set* const open = used_coroutines()) {
    lost_count += retired ? open->destroy_retired(*retired) : open->destroy_all();
  }
  if (activities_) {
    const auto timers = take_generation(activities_->timers, retired);
    const auto watched = take_generation(activities_->watched, retired);
    for (const auto& [number, timer] : timers) owner_.shared_kernel()->timers().cancel(timer.key);
    for (const auto& [target, notification] : watched) {
      if (target) refs::target(target)->remove_watcher(&owner_);
    }
    if (!retired) {
      coroutines_ = nullptr;
      activities_ = nullptr;
    }
  }
  // The blocking calls of `on_stop` run even after an immediate stop.
  const bool is_urgent = owner_.life().must_stop_now() && owner_.life().cycle().stage != life_stage::finishing;
  const stop_when urgency = is_urgent ? stop_when::now : stop_when::drained;
  for (cell* const child : children_) {
    if (!retired || child->life().parent_generation() == retired) child->handle_stop(urgency);
  }
  return lost_count;
}

void actor_object::end() noexcept {
  clean_up();
  object_ = nullptr;
}

void actor_object::retire() {
  const instant now = owner_.now();
  const instant last_deadline = std::max(coroutines().retire(generation(), std::move(object_)), now);
  set_timer(deadline_after(last_deadline, retirement_max) - now, /*period=*/duration{0},
            make_signal(lane::overtakes, [this, retired = generation()](const cell& actor) {
              const std::size_t count = clean_up(retired);
              actor.write(event{severity::warning, "coroutines_destroyed"}
                              .with("name", actor.path())
                              .with("count", count)
                              .with("message",
                                    "coroutines of a failed actor instance did not finish in time and were cancelled; "
                                    "look for an endless loop or wait"));
            }));
}

void actor_object::end_idle_retired() noexcept {
  for (const std::uint64_t ended : coroutines().drop_ended_instances()) clean_up(ended);
}

bool actor_object::has_generation(std::uint64_t wanted) const noexcept {
  if (!owner_.life().cycle().is_alive()) return false;
  return wanted == generation() || (used_coroutines() != nullptr && used_coroutines()->is_retired(wanted));
}

void actor_object::next_generation() noexcept {
  generation_.store(generation() + 1, std::memory_order_relaxed);
  callback_count_ = 0;
}

work_context actor_object::expect_callback() noexcept {
  if (owner_.work().generation == generation()) ++callback_count_;
  return owner_.work().for_later();
}

bool actor_object::try_continue(const work_context& origin) noexcept {
  if (!has_generation(origin.generation)) return false;
  if (origin.generation == generation()) --callback_count_;
  owner_.work() = origin;
  return true;
}

// --- coroutines ---

coroutine_set& actor_object::make_coroutines() {
  ensure_activities().coroutines = std::make_unique<coroutine_set>(coroutines_max_, owner_.work());
  coroutines_ = activities_->coroutines.get();
  return *used_coroutines();
}

bool actor_object::has_open_coroutines() const noexcept {
  return used_coroutines() != nullptr && !used_coroutines()->empty();
}

bool actor_object::holds_back() const noexcept {
  return used_coroutines() != nullptr && used_coroutines()->holds_back();
}

// --- promises ---

void actor_object::add_promise(std::shared_ptr<work_state> promise) {
  ensure_activities().promises.emplace(promise.get(), std::move(promise));
}

void actor_object::remove_promise(const work_state& promise) {
  if (activities_) activities_->promises.erase(&promise);
}

bool actor_object::has_open_promises() const noexcept { return activities_ && !activities_->promises.empty(); }

std::size_t actor_object::fail_stalled_promises(const stop_schedule& times) {
  std::vector<std::shared_ptr<work_state>> stalled;
  for (const auto& [address, promise] : ensure_activities().promises) {
    if (promise->has_stalled(times, owner_.now())) stalled.push_back(promise);
  }
  const error cause{errc::unavailable, "the actor had to stop before the promise was fulfilled"};
  const auto try_fail = [&](const auto& promise) { return work_state::try_fail_promise(promise, cause); };
  return static_cast<std::size_t>(std::ranges::count_if(stalled, try_fail));
}

// --- timers ---

timer_id actor_object::set_timer(duration delay, duration period, std::unique_ptr<envelope> item) {
  const timer_key key{deadline_after(owner_.now(), delay), owner_.shared_kernel()->next_unique_number()};
  ensure_activities().timers.emplace(key.number,
                                     activities::timer{key, period, std::move(item), owner_.work().generation});
  owner_.shared_kernel()->timers().add(key, &owner_);
  return timer_id{key.number};
}

bool actor_object::cancel_timer(timer_id id) {
  if (!activities_) return false;
  const auto cancelled = activities_->timers.extract(id.value());
  if (cancelled.empty()) return false;
  owner_.shared_kernel()->timers().cancel(cancelled.mapped().key);
  return true;
}

std::function<void()> actor_object::trigger_of(timer_id id) const {
  return [actor = boost::intrusive_ptr<cell>{&owner_}, key = activities_->timers.at(id.value()).key] {
    actor->shared_kernel()->timers().cancel(key);
    actor->handle_timer(key.number);
  };
}

bool actor_object::timer_overtakes(std::uint64_t number) const noexcept {
  if (!activities_) return false;
  const auto found = activities_->timers.find(number);
  return found != activities_->timers.end() && found->second.message->overtakes(owner_);
}

void actor_object::deliver_timer(std::uint64_t number) {
  if (!activities_) return;
  auto& timers = activities_->timers;
  const auto found = timers.find(number);
  if (found == timers.end()) return;
  // Hold a reference to the message, because the actor may cancel the timer while handling it.
  const std::shared_ptr<envelope> item = found->second.message;
  if (found->second.period == duration{0}) {
    timers.erase(found);
  } else {
    auto& [key, period, message, generation] = found->second;
    const instant now = owner_.now();
    key.due = deadline_after(key.due, period);
    if (key.due <= now) key.due += period * ((now - key.due) / period + 1);  // skip missed ticks
    owner_.shared_kernel()->timers().add(key, &owner_);
  }
  if (const message_type* const type = item->type()) turn_watch::note_operation(*type);
  item->deliver(owner_);
}

// --- watches ---

void actor_object::watch(const any_ref& target, std::unique_ptr<envelope> notification) {
  const auto [it, is_new] = ensure_activities().watched.insert_or_assign(
      target, activities::watch{std::move(notification), owner_.work().generation});
  if (!is_new) return;
  if (target) {
    refs::target(target)->add_watcher(&owner_);
  } else {
    owner_.handle_terminated(nullptr);  // a null ref counts as stopped
  }
}

void actor_object::unwatch(const any_ref& target) {
  if (activities_ && activities_->watched.erase(target) != 0 && target) refs::target(target)->remove_watcher(&owner_);
}

void actor_object::deliver_terminated(const ref_target_ptr& stopped) {
  // Drop the notice if the watch no longer exists: the actor may have called `unwatch` while the notice was queued.
  if (!activities_) return;
  auto entry = activities_->watched.extract(refs::any(stopped));
  if (entry.empty()) return;
  if (entry.mapped().notification) {
    entry.mapped().notification->deliver(owner_);
  } else {
    owner_.call_on_terminated(terminated{entry.key()});
  }
}

}  // namespace muster::actor_kernel
