#include "muster/descriptor/validate.hpp"

namespace muster::descriptor {

result<void> validate(const contents& expanded) {
  if (expanded.problems.empty()) return {};
  return fail(error{errc::invalid_argument, expanded.problems.front()});
}

result<void> validate(const IceGrid::ApplicationDescriptor& application) { return validate(contents_of(application)); }

}  // namespace muster::descriptor
