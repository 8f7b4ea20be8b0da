#include "muster/actor/watcher_set.hpp"

#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>

namespace muster::actor_kernel {

struct watcher_set::table : boost::unordered_flat_set<endpoint_ptr> {};

watcher_set::watcher_set() noexcept = default;
watcher_set::~watcher_set() = default;

void watcher_set::add(const endpoint_ptr& watcher, endpoint& watched) {
  const bool is_added = state_.with([&](state& locked) {
    if (locked.has_ended) return false;
    if (!locked.watchers) locked.watchers = std::make_unique<table>();
    locked.watchers->insert(watcher);
    return true;
  });
  if (!is_added) watcher->handle_terminated(&watched);
}

void watcher_set::remove(const endpoint_ptr& watcher) {
  state_.with([&](state& locked) {
    if (locked.watchers) locked.watchers->erase(watcher);
  });
}

void watcher_set::notify_ended(const endpoint_ptr& watched) {
  const auto watchers = state_.with([](state& locked) {
    locked.has_ended = true;
    return std::move(locked.watchers);
  });
  if (!watchers) return;
  for (const auto& watcher : *watchers) watcher->handle_terminated(watched);
}

}  // namespace muster::actor_kernel
