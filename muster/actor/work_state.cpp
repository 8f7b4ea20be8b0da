#include "muster/actor/work_state.hpp"

#include <stdexcept>
#include <utility>

namespace muster::actor_kernel {
namespace {

class work_done_signal final : public envelope {
 public:
  explicit work_done_signal(std::shared_ptr<work_state> state) noexcept : state_{std::move(state)} {}
  void deliver(cell&) override { state_->handle_done(); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const std::shared_ptr<work_state> state_;
};

}  // namespace

void work_state::handle_done() {
  is_done_ = true;
  if (!owner_->is_running() || !belongs_to(*owner_)) return;
  for (const auto waiter : std::exchange(waiters_, {})) owner_->coroutines().wake(waiter);
}

void work_state::check_readable() const {
  if (!was_awaited_) throw std::logic_error{"an awaitable has no outcome yet: co_await it first"};
  if (exception) std::rethrow_exception(exception);
}

std::unique_ptr<envelope> done_signal(std::shared_ptr<work_state> state) {
  return make_envelope<work_done_signal>(std::move(state));
}

}  // namespace muster::actor_kernel
