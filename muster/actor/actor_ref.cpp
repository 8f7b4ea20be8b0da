#include "muster/actor/actor_ref.hpp"

#include <ostream>

namespace muster {

const std::string& any_ref::path() const noexcept {
  static const std::string null_path{"(null)"};
  return target_ ? target_->path() : null_path;
}

std::ostream& operator<<(std::ostream& out, printing::streamed<any_ref> ref) { return out << ref.value.path(); }

}  // namespace muster
