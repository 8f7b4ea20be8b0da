#include "muster/actor/kernel/wait_table.hpp"

#include <chrono>
#include <iterator>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_target.hpp"

namespace muster::actor_kernel {
namespace {

/// How long a woken waiter may take to react before the next one is woken too.
constexpr duration reaction_time = std::chrono::milliseconds{1};
/// How often a waiter checks a blocker whose end is not reported, as with a target that a program defines.
constexpr duration blocker_poll_interval = std::chrono::milliseconds{1};

std::atomic<std::uint64_t> last_ticket_number{0};

bool is_same_queue(const wait_key& a, const wait_key& b) noexcept {
  return a.source == b.source && a.detail == b.detail;
}

}  // namespace

void wait_table::add(const wait_key& key, std::uint64_t ticket, waker wake_up) {
  queues_.with([&](queue_map& queues) {
    const auto [entry, is_new] = queues.try_emplace({key.source, key.detail});
    if (is_new) entry->second.alarm.number = kernel_.next_unique_number();
    entry->second.sleepers[ticket].swap(wake_up);
    set_alarm(*entry, key.recheck_at);
    has_queues_ = true;
  });
  // Together with the fence in `wake`: either that function sees the queue, or the waiter's next check sees the change.
  std::atomic_thread_fence(std::memory_order_seq_cst);
}

void wait_table::remove(const wait_key& key, std::uint64_t ticket) {
  waker removed;  // it is destroyed outside the lock
  queues_.with([&](queue_map& queues) {
    const auto entry = queues.find({key.source, key.detail});
    if (entry == queues.end()) return;
    if (auto sleeper = entry->second.sleepers.extract(ticket)) removed = std::move(sleeper.mapped());
  });
  wake_first(key.source, key.detail);
}

void wait_table::wake_each(std::optional<std::uint64_t> source, std::size_t count_max) {
  wake({source.value_or(0), 0}, {source.value_or(UINT64_MAX), UINT64_MAX}, count_max);
}

void wait_table::wake(queue_id first, queue_id last, std::size_t count_max) {
  std::atomic_thread_fence(std::memory_order_seq_cst);
  // After a `fork`, a thread of the parent may have held the lock.
  if (!has_queues_.load(std::memory_order_relaxed) || kernel_.is_inherited()) return;
  // Wake in the order of the tickets. The order of the queues depends on addresses, so a test could not be repeated.
  std::map<std::uint64_t, waker> woken;
  queues_.with([&](queue_map& queues) {
    for (auto entry = queues.lower_bound(first); entry != queues.end() && entry->first <= last;) {
      auto& sleepers = entry->second.sleepers;
      for (std::size_t i = 0; i < count_max && !sleepers.empty(); ++i) woken.insert(sleepers.extract(sleepers.begin()));
      const bool needs_alarm = !sleepers.empty() && !kernel_.has_stopped();
      set_alarm(*entry, needs_alarm ? kernel_.executor().now() + reaction_time : instant_never);
      entry = sleepers.empty() ? queues.erase(entry) : std::next(entry);
    }
    has_queues_ = !queues.empty();
  });
  for (const auto& [ticket, wake_up] : woken) wake_up();
}

void wait_table::set_alarm(queue_map::value_type& entry, instant due) {
  timer_key& alarm = entry.second.alarm;
  kernel_.timers().cancel(alarm);
  alarm.due = due;
  if (due == instant_never) return;
  kernel_.timers().add(alarm, make_alarm(kernel_, [this, id = entry.first] { wake(id, id, 1); }));
}

wait_ticket::wait_ticket() noexcept : number_{++last_ticket_number} {}

void wait_ticket::sleep(kernel_state& kernel, const condition& blocker, const wait_table::waker& wake_up) {
  if (const auto found = blocker()) {
    wait_key key = *found;
    if (key.table == nullptr) {
      key = {&kernel.waits, wait_source(this), 0, kernel.executor().now() + blocker_poll_interval};
    }
    if (!is_same_queue(key, key_)) leave();
    key_ = key;
    key.table->add(key, number_, wake_up);
    // Check again, because the blocker may have ended just before the waiter entered the queue.
    if (const auto current = blocker(); current && is_same_queue(*current, *found)) return;
  }
  leave();
  wake_up();
}

void wait_ticket::leave() {
  if (const wait_key key = std::exchange(key_, {}); key.table != nullptr) key.table->remove(key, number_);
}

}  // namespace muster::actor_kernel
