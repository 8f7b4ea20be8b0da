#include "muster/grid/catalog/row_cursor.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "muster/grid/catalog/row_codec.hpp"
#include "muster/grid/catalog/service_codec.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {
namespace {

std::optional<row> take_last(auto& records) {
  if (records.empty()) return std::nullopt;
  auto out = row_of(*records.back().second);
  records.pop_back();
  return out;
}

}  // namespace

row_cursor::row_cursor(state snapshot)
    : state_{std::move(snapshot)},
      application_{state_.applications().begin()},
      rollout_{state_.applications().begin()} {
  for (const auto& one : state_.objects()) {
    // Skip objects that an application defines, because they are stored in the application's row.
    if (!one.is_deployed()) objects_.emplace_back(one.row_key(), &one);
  }
  for (const auto& one : state_.adapters()) adapters_.emplace_back(one.row_key(), &one);
  for (const auto& application : state_.applications()) {
    for (const auto& one : application.history) versions_.emplace_back(one->row_key, one.get());
  }
  std::ranges::sort(versions_, std::greater{});
  std::ranges::sort(objects_, std::greater{});
  std::ranges::sort(adapters_, std::greater{});
}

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
    case table::objects: return take_last(objects_);
    case table::adapters: return take_last(adapters_);
    case table::versions: return take_last(versions_);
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
    case table::rollout_log:
      for (; searches(logged_); ++logged_) found = row_of(logged_->value);
      break;
    case table::tokens:
      for (; searches(token_); ++token_) found = row_of(token_->value);
      break;
  }
  return found;
}

}  // namespace muster::grid::catalog
