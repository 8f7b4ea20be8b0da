#include "muster/actor/actor_ref.hpp"

namespace muster {

const std::string& any_ref::path() const noexcept {
  static const std::string null_path{"(null)"};
  return target_ ? target_->path() : null_path;
}

}  // namespace muster
