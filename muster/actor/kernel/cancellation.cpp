#include "muster/actor/kernel/cancellation.hpp"

#include <map>
#include <memory>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/stopped_target.hpp"

namespace muster::actor_kernel {

/// Stops the token of one request, at its deadline or together with its instance. The request's record owns it.
class request_cancellation {
 public:
  request_cancellation(kernel_state& kernel, instant deadline, std::stop_token of_instance)
      : kernel_{kernel.share()},
        timer_{deadline, kernel.next_unique_number()},
        link_{std::move(of_instance), forward_stop{source_}} {
    if (kernel.executor().now() >= deadline) source_.request_stop();
    kernel.timers().add(timer_, make_alarm(kernel, forward_stop{source_}));
  }
  request_cancellation(const request_cancellation&) = delete;
  request_cancellation& operator=(const request_cancellation&) = delete;
  ~request_cancellation() { kernel_->timers().cancel(timer_); }

  [[nodiscard]] std::stop_token token() const noexcept { return source_.get_token(); }

 private:
  struct forward_stop {
    std::stop_source source;
    // Use a copy, because a user's callback may end the request, and so destroy this object.
    void operator()() const noexcept { std::stop_source{source}.request_stop(); }
  };

  const std::shared_ptr<kernel_state> kernel_;
  const timer_key timer_;
  std::stop_source source_;
  const std::stop_callback<forward_stop> link_;
};

struct cancellation::table {
  struct sources {
    std::stop_source without_deadline;
    std::stop_source with_deadline;

    void apply(stop_order order) noexcept {
      if (order >= stop_order::drained) without_deadline.request_stop();
      if (order > stop_order::overdue) with_deadline.request_stop();
    }
  };
  // Request a stop only outside the lock, because that runs the user's callbacks.
  guarded<std::map<std::uint64_t, sources>> by_generation;
};

cancellation::~cancellation() { delete table_.load(); }

std::stop_token cancellation::token_of(cell& owner) {
  if (table_ == nullptr) table_ = new table;
  const work_context& work = owner.work();
  auto sources = table_.load()->by_generation.with([&](auto& all) { return all[work.generation]; });
  // `handle_order` writes the order and then reads the table. This does the reverse, so one of the two stops the token.
  sources.apply(order_);
  if (work.deadline() == instant_never) return sources.without_deadline.get_token();
  auto& own = work.request->cancellation;
  if (!own) {
    own = std::make_shared<request_cancellation>(*owner.shared_kernel(), work.deadline(),
                                                 sources.with_deadline.get_token());
  }
  return own->token();
}

void cancellation::handle_order(stop_order order) noexcept {
  for (stop_order known = order_; known < order && !order_.compare_exchange_weak(known, order);) {
  }
  table* const used = table_;
  if (used == nullptr) return;
  for (auto& [generation, sources] : used->by_generation.with([](const auto& all) { return all; }))
    sources.apply(order);
}

void cancellation::handle_instance_ended(std::optional<std::uint64_t> generation) noexcept {
  table* const used = table_.load(std::memory_order_relaxed);
  if (used == nullptr) return;
  std::map<std::uint64_t, table::sources> ended;
  used->by_generation.with(
      [&](auto& all) { generation ? void(ended.insert(all.extract(*generation))) : ended.swap(all); });
  for (auto& [number, sources] : ended) sources.apply(stop_order::now);
}

}  // namespace muster::actor_kernel
