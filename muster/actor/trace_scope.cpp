#include <memory>
#include "muster/actor/trace.hpp"

namespace muster {
namespace {

using scope_ptr = boost::intrusive_ptr<actor_kernel::thread_scope>;

/// The trace scopes that one thread has opened outside actors, newest first.
class scope_list {
 public:
  scope_list() = default;
  scope_list(const scope_list&) = delete;
  scope_list& operator=(const scope_list&) = delete;
  ~scope_list() {
    while (newest_) newest_ = std::move(newest_->older);
  }

  void add(const scope_ptr& begun) noexcept {
    if (additions_until_sweep_ == 0) sweep();
    --additions_until_sweep_;
    begun->older = std::exchange(newest_, begun);
  }

  [[nodiscard]] const actor_kernel::trace_ptr& trace() noexcept { return skip_ended(newest_) ? newest_->trace : none_; }

 private:
  /// Advances the list pointer `link` past the trace scopes that have ended. Returns true if it then points to an open
  /// scope.
  static bool skip_ended(scope_ptr& link) noexcept {
    while (link && link->has_ended) link = std::move(link->older);
    return link != nullptr;
  }

  /// Removes ended scopes from the whole list. Checking only the front is not enough, because on a busy server scopes
  /// end out of order.
  void sweep() noexcept {
    additions_until_sweep_ = 1;
    for (scope_ptr* link = &newest_; skip_ended(*link); link = &(*link)->older) ++additions_until_sweep_;
  }

  scope_ptr newest_;
  std::size_t additions_until_sweep_{0};
  const actor_kernel::trace_ptr none_;
};

thread_local scope_list scopes_of_thread;

}  // namespace

const actor_kernel::trace_ptr& actor_kernel::trace_of_thread() noexcept { return scopes_of_thread.trace(); }

trace_scope::trace_scope(actor_kernel::trace_ptr trace) noexcept {
  if (auto* const of_turn = actor_kernel::trace_of_turn()) {
    outer_ = std::exchange(*of_turn, std::move(trace));
    return;
  }
  on_thread_ = std::make_unique<actor_kernel::thread_scope>().release();
  on_thread_->trace = std::move(trace);
  scopes_of_thread.add(on_thread_);
}

trace_scope::~trace_scope() {
  if (on_thread_) {
    on_thread_->has_ended = true;
    (void)scopes_of_thread.trace();  // unlinks this scope if it is the newest
  } else if (auto* const of_turn = actor_kernel::trace_of_turn()) {
    *of_turn = std::move(outer_);
  }
}

}  // namespace muster
