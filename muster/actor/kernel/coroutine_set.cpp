#include "muster/actor/kernel/coroutine_set.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/actor/kernel/work_state.hpp"

namespace muster::actor_kernel {

coroutine_set::position coroutine_set::add() {
  if (const auto found = retired_.find(context_.generation); found != retired_.end()) {
    ++found->second.coroutine_count;
    ++retired_count_;
  }
  return entries_.insert(entries_.end(), entry{.context = context_});
}

void coroutine_set::remove(position ended) noexcept {
  if (const auto found = retired_.find(ended->context.generation); found != retired_.end()) {
    if (--found->second.coroutine_count == 0) has_ended_instance_ = true;
    --retired_count_;
  }
  entries_.erase(ended);
}

std::uint8_t coroutine_set::ask_depth_min() const noexcept {
  const auto lowest = std::ranges::min_element(entries_, {}, [](const entry& each) { return each.context.ask_depth; });
  return lowest == entries_.end() ? 0 : lowest->context.ask_depth;
}

bool coroutine_set::has_stalled(const stop_schedule& times, instant now) const noexcept {
  return std::ranges::all_of(entries_, [&](const entry& each) { return each.awaited->has_stalled(times, now); });
}

instant coroutine_set::retire(std::uint64_t generation, std::shared_ptr<void> instance) {
  const std::size_t count = entries_.size() - std::exchange(retired_count_, entries_.size());
  retired_.emplace(generation, retired_instance{std::move(instance), count});
  if (count == 0) has_ended_instance_ = true;
  instant latest = instant::min();
  for (const entry& each : entries_) {
    const request_ptr& request = each.context.request;
    if (each.context.generation == generation && request && request->expires()) {
      latest = std::max(latest, request->time.deadline);
    }
  }
  return latest;
}

std::size_t coroutine_set::destroy_retired(std::uint64_t generation) noexcept {
  std::vector<std::coroutine_handle<>> frames;
  for (const entry& each : entries_) {
    if (each.context.generation != generation) continue;
    each.context.finish_run(request_outcome::cancelled);
    frames.push_back(each.frame);
  }
  std::for_each(frames.rbegin(), frames.rend(), [](std::coroutine_handle<> frame) { frame.destroy(); });
  return frames.size();
}

std::vector<std::uint64_t> coroutine_set::drop_ended_instances() {
  std::vector<std::uint64_t> ended;
  if (!std::exchange(has_ended_instance_, false)) return ended;
  for (const auto& [generation, retired] : retired_) {
    if (retired.coroutine_count == 0) ended.push_back(generation);
  }
  // Use `extract` instead of `erase`, so that the map is consistent when the instance's destructor, which is user code,
  // runs.
  for (const std::uint64_t generation : ended) (void)retired_.extract(generation);
  return ended;
}

std::size_t coroutine_set::destroy_all() noexcept {
  const std::size_t count = entries_.size();
  for (const entry& each : entries_) each.context.finish_run(request_outcome::cancelled);
  // Destroy the newest first, as stack unwinding would.
  while (!entries_.empty()) entries_.back().frame.destroy();
  (void)drop_ended_instances();
  return count;
}

void coroutine_set::destroy_if_expired(const stop_schedule& times, instant now) noexcept {
  const auto has_expired = [&](const entry& each) {
    // Work that follows an answer is accepted work, because its caller has not timed out.
    return each.context.deadline() <= now && !each.context.request->is_answered;
  };
  if (!std::ranges::all_of(entries_, has_expired) || !has_stalled(times, now)) return;
  // The actor lives on, so the awaited work may still end.
  for (const entry& each : entries_) each.awaited->forget_waiters();
  destroy_all();
}

void coroutine_set::handle_exception(std::exception_ptr exception) noexcept {
  if (!exception_) exception_ = std::move(exception);
}

void coroutine_set::label_new_entries(const message_type* operation) noexcept {
  for (auto it = entries_.rbegin(); it != entries_.rend() && it->operation == nullptr; ++it) it->operation = operation;
}

void coroutine_set::resume_woken(const message_type*& operation, const std::function<bool()>& is_ending) {
  label_new_entries(operation);
  // Loop by index, because `woken_` can grow: a coroutine that ends may wake others.
  std::size_t resumed_count = 0;
  while (resumed_count < woken_.size() && !exception_ && !is_ending()) {
    const auto next = woken_[resumed_count++];
    operation = next->operation;
    context_ = next->context;
    turn_watch::note_operation(*operation);
    next->frame.resume();
    label_new_entries(operation);
  }
  woken_.erase(woken_.begin(), woken_.begin() + static_cast<std::ptrdiff_t>(resumed_count));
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
