#include "muster/grid/catalog/row_cursor.hpp"

#include <iterator>
#include <utility>

#include "muster/grid/catalog/row_codec.hpp"

namespace muster::catalog {

row_cursor::row_cursor(state snapshot)
    : state_{std::move(snapshot)},
      object_{state_.objects().begin()},
      adapter_{state_.adapters().begin()},
      application_{state_.applications().begin()} {}

std::optional<row> row_cursor::next() {
  for (; object_ != std::default_sentinel; ++object_) {
    if (object_->is_deployed()) continue;  // the object is stored in its application's row
    auto next_row = row_of(*object_);
    ++object_;
    return next_row;
  }
  if (adapter_ != std::default_sentinel) {
    auto next_row = row_of(*adapter_);
    ++adapter_;
    return next_row;
  }
  if (application_ != std::default_sentinel) {
    auto next_row = row_of(*application_);
    ++application_;
    return next_row;
  }
  return std::nullopt;
}

}  // namespace muster::catalog
