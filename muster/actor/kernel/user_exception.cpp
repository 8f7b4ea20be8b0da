#include "muster/actor/kernel/user_exception.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {

std::string text_of(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& thrown) {
    return thrown.what();
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

void log_ignored(kernel_state& kernel, const std::exception_ptr& exception, std::string_view doing,
                 std::string_view message) {
  event line{severity::error, "function_of_user_failed"};
  line.with("node", kernel.node().name).with("doing", doing).with("cause", text_of(exception));
  kernel.write(line.with("message", message));
}

}  // namespace muster::actor_kernel
