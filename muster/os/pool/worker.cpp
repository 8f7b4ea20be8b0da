#include "muster/os/pool/worker.hpp"

#include <chrono>

#include "muster/os/clock.hpp"

namespace muster::os {
namespace {

/// How long `steal` watches the other workers.
constexpr duration watch_time{std::chrono::microseconds{4}};
/// While the pool consolidates, a worker counts as stuck only after this time. A theft is costly then, and an interrupt
/// is enough to stop a worker for `watch_time`.
constexpr duration consolidated_watch_time{std::chrono::microseconds{40}};
/// This bounds the time for which a thief holds its victim's lock.
constexpr std::size_t stolen_max = 256;

}  // namespace

void worker::set_owner(const void* thread) noexcept {
  const mutex_guard lock{lock_};
  owner_.store(thread, std::memory_order_relaxed);
}

std::vector<runnable*> worker::take(portion wanted) {
  const mutex_guard lock{lock_};
  std::vector<runnable*> taken(wanted == portion::all ? queue_.size() : queue_.half(stolen_max));
  for (runnable*& turn : taken) turn = &queue_.pop_oldest();
  size_.store(queue_.size(), std::memory_order_relaxed);
  return taken;
}

bool worker::try_give(const std::vector<runnable*>& turns) noexcept {
  const mutex_guard lock{lock_};
  if (is_owned_by(nullptr)) return false;
  queue_.adopt(turns);
  size_.store(queue_.size(), std::memory_order_relaxed);
  return true;
}

bool worker::has_turns() noexcept {
  const mutex_guard lock{lock_};
  return queue_.size() != 0;
}

steal_result steal(std::span<worker> workers, const worker& thief, instant consolidates_until) {
  struct observation {
    worker& victim;
    std::size_t waiting;
    std::uint64_t steps;
  };
  std::vector<observation> before;
  // Each thief begins with its own neighbour, so that thieves spread over the victims.
  const auto own_index = static_cast<std::size_t>(&thief - workers.data());
  for (std::size_t step = 1; step < workers.size(); ++step) {
    worker& other = workers[(own_index + step) % workers.size()];
    const std::size_t waiting = other.size();
    if (waiting != 0 || !other.is_owned_by(nullptr)) before.push_back({other, waiting, other.step_count()});
  }
  if (before.empty()) return {};

  // Read nothing of the other workers while waiting, because each read costs their owners a cache miss.
  const instant start = now();
  while (now() - start < watch_time) {
  }
  const bool consolidates = start < consolidates_until;

  steal_result result;
  for (const auto& [victim, waiting, steps] : before) {
    while (consolidates && waiting != 0 && victim.step_count() == steps && now() - start < consolidated_watch_time) {
    }
    const bool is_stuck = victim.step_count() == steps;
    result.saw_progress = result.saw_progress || !is_stuck;
    if (is_stuck ? waiting == 0 : waiting < 2 || consolidates) continue;
    result.turns = victim.take(worker::portion::half);
    if (!result.turns.empty()) break;
  }
  return result;
}

}  // namespace muster::os
