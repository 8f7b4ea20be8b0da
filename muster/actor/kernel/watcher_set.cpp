#include "muster/actor/kernel/watcher_set.hpp"

#include <cstddef>
#include <utility>

#include <boost/unordered/unordered_flat_set.hpp>

namespace muster::actor_kernel {

struct watcher_hash {
  std::size_t operator()(const ref_target_ptr& watcher) const noexcept { return watcher->hash(); }
};

struct watcher_set::table : boost::unordered_flat_set<ref_target_ptr, watcher_hash> {};

watcher_set::watcher_set() noexcept = default;
watcher_set::~watcher_set() = default;

void watcher_set::add(const ref_target_ptr& watcher, ref_target& watched) {
  const bool is_added = state_.with([&](state& locked) {
    if (locked.has_ended) return false;
    if (!locked.watchers && locked.only_watcher && locked.only_watcher != watcher) {
      locked.watchers = std::make_unique<table>();
      locked.watchers->insert(std::exchange(locked.only_watcher, nullptr));
    }
    if (locked.watchers) {
      locked.watchers->insert(watcher);
    } else {
      locked.only_watcher = watcher;
    }
    return true;
  });
  if (!is_added) watcher->handle_terminated(&watched);
}

void watcher_set::remove(const ref_target_ptr& watcher) {
  state_.with([&](state& locked) {
    if (locked.only_watcher == watcher) locked.only_watcher.reset();
    if (locked.watchers) locked.watchers->erase(watcher);
  });
}

void watcher_set::notify_ended(const ref_target_ptr& watched) {
  const state ended = state_.with([](state& locked) { return std::exchange(locked, {.has_ended = true}); });
  if (ended.only_watcher) ended.only_watcher->handle_terminated(watched);
  if (!ended.watchers) return;
  for (const auto& watcher : *ended.watchers) watcher->handle_terminated(watched);
}

}  // namespace muster::actor_kernel
