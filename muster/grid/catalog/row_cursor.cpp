#include "muster/grid/catalog/row_cursor.hpp"

#include <iterator>
#include <utility>

#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"

namespace muster::catalog {

row_cursor::row_cursor(state snapshot)
    : state_{std::move(snapshot)},
      object_{state_.objects().begin()},
      adapter_{state_.adapters().begin()},
      application_{state_.applications().begin()},
      rollout_{state_.applications().begin()} {}

std::optional<row> row_cursor::next() {
  for (const table source : tables) {
    if (auto found = next_in(source)) return found;
  }
  return std::nullopt;
}

std::optional<row> row_cursor::next_in(table source) {
  std::optional<row> found;
  const auto searches = [&](const auto& position) { return !found && position != std::default_sentinel; };
  switch (source) {
    case table::objects:
      for (; searches(object_); ++object_) {
        if (!object_->is_deployed()) found = row_of(*object_);  // otherwise it is stored in its application's row
      }
      break;
    case table::adapters:
      for (; searches(adapter_); ++adapter_) found = row_of(*adapter_);
      break;
    case table::applications:
      for (; searches(application_); ++application_) found = row_of(*application_);
      break;
    case table::rollouts:
      for (; searches(rollout_); ++rollout_) {
        if (rollout_->rollout) found = rollout_row_of(*rollout_);
      }
      break;
    case table::instances:
      for (; searches(instance_); ++instance_) found = row_of(instance_->value);
      break;
    case table::withdrawals:
      for (; searches(withdrawal_); ++withdrawal_) found = row_of(withdrawal_->value);
      break;
    case table::external_hosts:
      for (; searches(host_); ++host_) found = row_of(host_->value);
      break;
    case table::tokens:
      for (; searches(token_); ++token_) found = row_of(token_->value);
      break;
  }
  return found;
}

}  // namespace muster::catalog
