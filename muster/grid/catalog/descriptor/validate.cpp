#include "muster/grid/catalog/descriptor/validate.hpp"

namespace muster::grid::catalog::descriptor {

result<void> validate(const contents& expanded) {
  if (expanded.problems.empty()) return {};
  return fail(error{errc::invalid_argument, expanded.problems.front()});
}

result<void> validate(const IceGrid::ApplicationDescriptor& application) {
  return validate(expand_application(application));
}

}  // namespace muster::grid::catalog::descriptor
