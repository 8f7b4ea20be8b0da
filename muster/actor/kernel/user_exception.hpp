#pragma once

#include <exception>
#include <string>
#include <string_view>

namespace muster::actor_kernel {

class kernel_state;

/// Returns the `what()` of an exception from user code, which may have any type.
[[nodiscard]] std::string text_of(const std::exception_ptr& exception);

/// Logs an exception that neither a caller nor an actor's supervision will see. Any thread may call this.
void log_ignored(kernel_state& kernel, const std::exception_ptr& exception, std::string_view doing,
                 std::string_view message);

}  // namespace muster::actor_kernel
