#include "muster/actor/watcher_set.hpp"

#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>

namespace muster::actor_kernel {

struct watcher_set::table : boost::unordered_flat_set<endpoint_ptr> {};

watcher_set::watcher_set() noexcept = default;
watcher_set::~watcher_set() = default;

void watcher_set::add(const endpoint_ptr& watcher, endpoint& watched) {
  const bool is_added = state_.with([&](state& now) {
    if (now.has_ended) return false;
    if (!now.watchers) now.watchers = std::make_unique<table>();
    now.watchers->insert(watcher);
    return true;
  });
  if (!is_added) watcher->handle_terminated(&watched);
}

void watcher_set::remove(const endpoint_ptr& watcher) {
  state_.with([&](state& now) {
    if (now.watchers) now.watchers->erase(watcher);
  });
}

void watcher_set::end(const endpoint_ptr& watched) {
  const auto watchers = state_.with([](state& now) {
    now.has_ended = true;
    return std::move(now.watchers);
  });
  if (!watchers) return;
  for (const auto& watcher : *watchers) watcher->handle_terminated(watched);
}

}  // namespace muster::actor_kernel
