#pragma once

#include <functional>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::os {

/// Runs `work` in a forked child and returns its result. This protects the caller from a crash, such as one from
/// reading a corrupt memory-mapped file. If a signal kills the child, the result is `corrupt` with the message
/// "the child process for `description` was killed by signal …". Call it only while the process has a single thread.
[[nodiscard]] result<void> run_in_child(std::string_view description, const std::function<result<void>()>& work);

}  // namespace muster::os
