#include "muster/actor/kernel/wait_cycles.hpp"

#include <map>
#include <set>
#include <vector>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

constexpr duration answer_time_max = std::chrono::seconds{1};

/// For each actor, the actors that wait for its answers.
using waiter_map = std::map<const ref_target*, std::set<const cell*>>;

/// Searches backwards from `start`, and returns true if `blocked` is among the actors that wait for it.
bool is_awaited_by(const cell* start, const ref_target* blocked, const waiter_map& waiters) {
  std::set<const cell*> seen;
  for (std::vector<const cell*> open{start}; !open.empty();) {
    const cell* const next = open.back();
    open.pop_back();
    if (!seen.insert(next).second) continue;
    for (const cell* above = next->life().parent(); above != nullptr; above = above->life().parent()) {
      if (!above->life().waits_for_children()) continue;
      if (above == blocked) return true;
      open.push_back(above);
    }
    if (const auto found = waiters.find(next); found != waiters.end()) open.append_range(found->second);
  }
  return false;
}

error cycle_error(const ref_target& receiver) {
  return {errc::conflict, fmt::format("{} takes no messages now, because its stop or restart waits for the sender",
                                      receiver.address())};
}

}  // namespace

result<void> check_may_wait(const cell* waiter, const ref_target_ptr& receiver) {
  if (waiter == nullptr || !receiver || !is_awaited_by(waiter, receiver->mailbox_owner().get(), {})) return {};
  return fail(cycle_error(*receiver));
}

void break_wait_cycles(kernel_state& kernel) {
  const instant now = kernel.executor().now();
  if (now < kernel.asks().next_cycle_search.load()) return;
  kernel.asks().next_cycle_search = now + wait_cycle_interval / 2;
  // An actor that waits for its children has no coroutines or callbacks left, so it waits for none of its asks.
  const auto asks = kernel.asks().find_all([](const pending_ask& ask) {
    return ask.target() != nullptr && ask.waiter() != nullptr && !ask.waiter()->life().waits_for_children();
  });
  waiter_map waiters;
  for (const auto& ask : asks) waiters[ask->receiver().get()].insert(ask->waiter());
  for (const auto& ask : asks) {
    const ref_target_ptr receiver = ask->receiver();
    if (!receiver || !static_cast<const cell&>(*receiver).life().waits_for_children()) continue;
    if (!is_awaited_by(ask->waiter(), receiver.get(), waiters)) continue;
    const bool is_withdrawn = ask->record().try_withdraw();
    if (!is_withdrawn && now - ask->record().time.start < answer_time_max) continue;
    ask->fail_with(cycle_error(*receiver), is_withdrawn ? delivery_status::not_delivered : delivery_status::unknown);
  }
}

}  // namespace muster::actor_kernel
