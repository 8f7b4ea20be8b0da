#include "muster/actor/actor_ref.hpp"

#include <atomic>
#include <ostream>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/standard_error_log.hpp"

namespace muster {

bool actor_kernel::refuses_after_fork(const ref_target& to) {
  static std::atomic<bool> was_logged{false};
  if (to.kernel().is_inherited() && !was_logged.exchange(true)) {
    standard_error_log().write(
        event{severity::error, "used_after_fork"}.with("message", to.kernel().stopped_error().message));
  }
  return to.kernel().is_inherited();
}

const std::string& any_ref::path() const noexcept {
  static const std::string null_path{"(null)"};
  return target_ ? target_->path() : null_path;
}

std::ostream& operator<<(std::ostream& out, printing::streamed<any_ref> ref) { return out << ref.value.path(); }

}  // namespace muster
