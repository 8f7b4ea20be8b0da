#include "muster/actor/kernel/callback_answer.hpp"

#include <exception>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/actor/kernel/user_exception.hpp"

namespace muster::actor_kernel {
namespace {

constexpr message_type callback_operation{"the callback of an ask", {}};

/// Holds a callback and runs it in the destructor, so that it runs even if the actor spawned for it never starts.
class owed_callback {
 public:
  owed_callback(std::shared_ptr<kernel_state> kernel, task function) noexcept
      : kernel_{std::move(kernel)}, function_{std::move(function)} {}
  owed_callback(owed_callback&&) noexcept = default;
  ~owed_callback() {
    if (!function_) return;
    turn_watch::note_operation(callback_operation);
    try {
      function_();
    } catch (...) {
      log_ignored(*kernel_, std::current_exception(), callback_operation.log_name,
                  "the callback of an ask threw an exception, which was ignored; fix the callback");
    }
  }

 private:
  std::shared_ptr<kernel_state> kernel_;
  task function_;
};

class callback_runner final : public actor<std::monostate> {
 public:
  explicit callback_runner(owed_callback callback) noexcept : callback_{std::move(callback)} {}
  void on_start(context& self) override { self.stop(); }
  void receive(context&, std::monostate) override {}

 private:
  owed_callback callback_;
};

}  // namespace

void run_callback(const std::shared_ptr<kernel_state>& kernel, task function) {
  owed_callback callback{kernel, std::move(function)};
  if (kernel->has_stopped()) return;
  (void)spawn_class_at<callback_runner>({.kernel = kernel}, /*options=*/{}, "callback", std::move(callback));
}

}  // namespace muster::actor_kernel
