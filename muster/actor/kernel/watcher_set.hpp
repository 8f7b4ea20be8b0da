#pragma once

#include <memory>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/ref_target.hpp"

namespace muster::actor_kernel {

/// The watchers to notify when one `ref_target` stops. A ref target is what a ref points to, usually an actor. Any
/// thread may use the set. The set holds no lock while it calls a watcher.
class watcher_set {
 public:
  watcher_set() noexcept;
  watcher_set(const watcher_set&) = delete;
  watcher_set& operator=(const watcher_set&) = delete;
  ~watcher_set();

  /// Adds a watcher. If `notify_ended` was already called, notifies the watcher immediately instead.
  void add(const ref_target_ptr& watcher, ref_target& watched);
  void remove(const ref_target_ptr& watcher);
  /// Tells every watcher that `watched` has stopped, and empties the set. The order does not depend on addresses in
  /// memory, so a test can be repeated.
  void notify_ended(const ref_target_ptr& watched);

 private:
  struct table;  // not defined here, because Boost's hash set is slow to compile
  struct state {
    ref_target_ptr only_watcher{};      ///< a single watcher, stored here until `watchers` is allocated
    std::unique_ptr<table> watchers{};  ///< null until the set has two watchers at once
    bool has_ended{false};
  };

  guarded<state> state_;
};

}  // namespace muster::actor_kernel
