#include "muster/actor/kernel/ask_table.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/actor/kernel/thread_counters.hpp"

namespace muster::actor_kernel {
namespace {

constexpr timer_key no_alarm{instant_never, 0};

struct open_ask {
  ask_table::ask_ptr ask;
  std::vector<std::shared_ptr<void>> tokens{};  ///< released when the ask ends; see `hold_until_ended`
};

}  // namespace

struct alignas(cache_line_bytes) ask_table::shard {
  std::map<std::uint64_t, open_ask, std::less<>, short_lived_allocator<std::pair<const std::uint64_t, open_ask>>> asks;
  /// The timeouts of the asks, without those that have fired.
  std::set<timer_key, std::less<>, short_lived_allocator<timer_key>> timeouts;
  /// The shard's only timer in the `timer_queue`. It is due no later than the earliest timeout, and earlier if the ask
  /// for which it was set has already ended.
  timer_key alarm_key{no_alarm};
  bool is_closed{false};
};

ask_table::ask_table(kernel_state& kernel)
    : kernel_{kernel}, shards_{std::make_unique<std::array<guarded<shard>, shard_count>>()} {}

ask_table::~ask_table() = default;

guarded<ask_table::shard>& ask_table::shard_of(std::uint64_t number) const noexcept {
  return (*shards_)[number % shard_count];
}

std::uint64_t ask_table::next_number(const cell* asker) noexcept {
  if (const std::uint64_t number = kernel_.numbers().next_of_this_thread()) return number;
  // Choose the shard by the high bits of the actor's hash. They are evenly distributed even if the actors' numbers are
  // multiples of `shard_count` apart.
  return kernel_.numbers().next_in_shard(asker != nullptr ? asker->hash() / (SIZE_MAX / shard_count + 1) : 0);
}

bool ask_table::add(pending_ask& ask) {
  if (kernel_.is_inherited()) return false;  // a thread of the parent may have held the lock
  const timer_key& key = ask.timer();
  return shard_of(key.number).with([&](shard& locked) {
    if (locked.is_closed) return false;
    // Try to insert at the end, which avoids a search: a new ask usually has the highest number and the latest timeout.
    locked.asks.emplace_hint(locked.asks.end(), key.number, open_ask{&ask});
    locked.timeouts.emplace_hint(locked.timeouts.end(), key);
    if (key < locked.alarm_key) set_alarm(locked, key);
    return true;
  });
}

void ask_table::remove(const pending_ask& ask) {
  if (kernel_.is_inherited()) return;
  const timer_key key = ask.timer();
  // Return the extracted entry, so that it is destroyed outside the lock.
  (void)shard_of(key.number).with([&](shard& locked) {
    locked.timeouts.erase(key);
    return locked.asks.extract(key.number);
  });
}

void ask_table::set_alarm(shard& locked, const timer_key& key) {
  if (locked.alarm_key != no_alarm) kernel_.timers().cancel(locked.alarm_key);
  locked.alarm_key = std::min(key, no_alarm);
  if (locked.alarm_key == no_alarm) return;
  kernel_.timers().add(key, make_alarm(kernel_, [this, number = key.number] { handle_alarm(number); }));
}

// Handles one timeout per call. The next timeout gets a new entry in the timer queue even if it is already due, so that
// timeouts and other timers fire in the order of their times.
void ask_table::handle_alarm(std::uint64_t number) {
  ask_ptr expired;
  shard_of(number).with([&](shard& locked) {
    const auto found = locked.asks.find(number);
    if (found != locked.asks.end() && locked.timeouts.erase(found->second.ask->timer()) != 0) {
      expired = found->second.ask;
    }
    set_alarm(locked, locked.timeouts.empty() ? no_alarm : *locked.timeouts.begin());
  });
  if (expired) expired->handle_timer(number);
}

std::vector<ask_table::ask_ptr> ask_table::close() {
  for (auto& each : *shards_) each.with([](shard& locked) { locked.is_closed = true; });
  auto unanswered = find_all([](const pending_ask&) { return true; });
  for (const ask_ptr& ask : unanswered) remove(*ask);
  return unanswered;
}

ask_table::ask_ptr ask_table::find(std::uint64_t number) const {
  return shard_of(number).with([&](const shard& locked) {
    const auto found = locked.asks.find(number);
    return found != locked.asks.end() ? found->second.ask : nullptr;
  });
}

std::vector<ask_table::ask_ptr> ask_table::find_all(const std::function<bool(const pending_ask&)>& matches) const {
  std::vector<ask_ptr> found;
  for (const auto& each : *shards_) {
    each.with([&](const shard& locked) {
      for (const auto& [number, entry] : locked.asks) {
        if (matches(*entry.ask)) found.push_back(entry.ask);
      }
    });
  }
  std::ranges::sort(found, {}, [](const ask_ptr& ask) { return ask->incarnation(); });
  return found;
}

bool ask_table::hold_until_ended(const std::shared_ptr<void>& token) { return hold_from(/*first_shard=*/0, token); }

// Recurses in order to hold all shards' locks at once. Otherwise an ask could end and start a retry in a shard that was
// already visited, and both would be missed.
bool ask_table::hold_from(std::size_t first_shard, const std::shared_ptr<void>& token) {
  if (first_shard == shard_count) return false;
  return (*shards_)[first_shard].with([&](shard& locked) {
    if (token) {
      for (auto& [number, entry] : locked.asks) entry.tokens.push_back(token);
    }
    return hold_from(first_shard + 1, token) || !locked.asks.empty();
  });
}

}  // namespace muster::actor_kernel
