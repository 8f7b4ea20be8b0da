#include "muster/grid/node/server/waiting_callers.hpp"

#include <algorithm>

namespace muster::grid::node {

bool waiting_callers::answer_adapter(const std::string& adapter) {
  const auto answered = std::erase_if(starts_, [&](const start_waiter& waiter) {
    if (waiter.adapter == adapter) effects_.shared.answer(waiter.requester, {});
    return waiter.adapter == adapter;
  });
  return answered != 0;
}

void waiting_callers::answer_start() {
  for (const auto& [requester, adapter] : std::exchange(starts_, {})) {
    if (adapter.empty()) {
      effects_.shared.answer(requester, {});
    } else {
      effects_.shared.answer(
          requester,
          fail(errc::unavailable, "server '{}' has started, but has not activated adapter '{}'", effects_.id, adapter));
    }
  }
}

void waiting_callers::fail_start(const error& cause) {
  for (const auto& waiter : std::exchange(starts_, {})) effects_.shared.answer(waiter.requester, fail(cause));
}

void waiting_callers::answer_stop() {
  for (const auto& requester : std::exchange(stops_, {})) effects_.shared.answer(requester, {});
}

std::optional<waiting_callers::action_waiter> waiting_callers::answer_action(const action_done& done) {
  const auto found = actions_.extract(done.ticket);
  if (!found) return std::nullopt;
  effects_.shared.answer(found.mapped().requester, done.failure ? fail(*done.failure) : result<void>{});
  return found.mapped();
}

void waiting_callers::release(const error& cause) {
  const auto release_one = [&](caller& one) {
    if (one != ignored_caller) effects_.shared.answer(std::exchange(one, ignored_caller), fail(cause));
  };
  std::ranges::for_each(stops_, release_one);
  for (auto& [ticket, waiter] : actions_) release_one(waiter.requester);
}

}  // namespace muster::grid::node
