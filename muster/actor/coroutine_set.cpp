#include "muster/actor/coroutine_set.hpp"

#include <utility>

namespace muster::actor_kernel {

void coroutine_set::destroy_all() noexcept {
  // The newest goes first, as on a stack.
  while (!entries_.empty()) entries_.back().frame.destroy();
}

void coroutine_set::handle_exception(std::exception_ptr exception) noexcept {
  if (!exception_) exception_ = std::move(exception);
}

void coroutine_set::label_new_entries(std::string_view operation) noexcept {
  for (auto it = entries_.rbegin(); it != entries_.rend() && it->operation.empty(); ++it) it->operation = operation;
}

void coroutine_set::resume_woken(std::string_view& operation, const std::function<bool()>& is_ending) {
  label_new_entries(operation);
  // A coroutine that ends may wake others, so `woken_` can grow in this loop.
  for (std::size_t i = 0; i < woken_.size() && !exception_ && !is_ending(); ++i) {
    operation = woken_[i]->operation;
    deadline_ = woken_[i]->deadline;
    woken_[i]->frame.resume();
    label_new_entries(operation);
  }
  woken_.clear();
  if (exception_) std::rethrow_exception(std::exchange(exception_, nullptr));
  if (entries_.empty()) must_finish_ = false;
}

bool coroutine_set::try_hold_back(envelope& next, const cell& owner) noexcept {
  if (holds_back() && !next.overtakes(owner)) {
    last_held_ = &next;
    return true;
  }
  if (last_held_ == &next) last_held_ = nullptr;
  return false;
}

}  // namespace muster::actor_kernel
