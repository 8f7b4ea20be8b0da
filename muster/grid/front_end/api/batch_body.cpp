#include "muster/grid/front_end/api/batch_body.hpp"

#include <utility>

#include "muster/base/base64.hpp"
#include "muster/base/codec.hpp"
#include "muster/grid/front_end/api/messages.hpp"

namespace muster::grid::front_end::api {

result<std::vector<catalog::change>> read_batch_body(std::string_view body) {
  std::vector<catalog::change> changes;
  const bytes content = bytes_from_base64(body);
  for (byte_reader in{content}; !in.at_end() || changes.empty();) {
    auto wanted = catalog::decode(in.blob());
    if (!wanted || changes.size() == batch_changes_max) {
      return fail(errc::invalid_argument, "the body is not a list of 1 to {} changes", batch_changes_max);
    }
    changes.push_back(*std::move(wanted));
  }
  return changes;
}

}  // namespace muster::grid::front_end::api
