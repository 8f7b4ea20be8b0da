#include "muster/grid/catalog/rollback.hpp"

#include <algorithm>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::grid::catalog {
namespace {

using descriptor::count_copies;

/// Returns the descriptor from which a rollback to version `number` takes the number and placement of copies. That is
/// the current descriptor, unless an update since `number` removed copies because `--copies` was omitted, and no
/// operator has changed the number of copies afterwards.
IceGrid::ApplicationDescriptor source_of_copies(const application& stored, std::uint64_t number) {
  auto later = stored.info->descriptor;
  for (auto version = versions_of(stored).back().number; version > number; --version) {
    auto earlier = descriptor_of(stored, version - 1);
    if (!earlier || !descriptor::has_copies(*earlier)) break;
    if (descriptor::has_dropped_copies(later)) return *earlier;
    // Keep the current copies, because an operator changed their number on purpose.
    if (count_copies(*earlier) != count_copies(later)) break;
    later = *std::move(earlier);
  }
  return stored.info->descriptor;
}

bool was_started_first(const application& stored) {
  const auto& current = stored.info->descriptor;
  if (!descriptor::has_copies(current) || count_copies(current) == 0) return false;
  const auto previous = descriptor_of(stored, versions_of(stored).back().number - 1);
  return previous && count_copies(*previous) != 0 &&
         descriptor::has_second_ids(*previous) != descriptor::has_second_ids(current);
}

}  // namespace

update_strategy strategy_of(const application& stored) {
  return stored.strategy ? *stored.strategy : update_strategy{.starts_first = was_started_first(stored)};
}

bool is_implied(const update_strategy& strategy, const application* stored,
                const IceGrid::ApplicationDescriptor& target) {
  if (strategy != update_strategy{}) return false;
  return stored == nullptr ||
         (!stored->strategy && !was_started_first(*stored) &&
          descriptor::has_second_ids(stored->info->descriptor) == descriptor::has_second_ids(target));
}

void choose_ids(const application& stored, bool starts_first, IceGrid::ApplicationDescriptor& wanted) {
  const auto& current = stored.info->descriptor;
  if (!descriptor::has_copies(current) || !descriptor::has_copies(wanted)) return;
  const bool has_second_ids = descriptor::has_second_ids(current);
  descriptor::set_second_ids(wanted, has_second_ids);
  if (!starts_first || descriptor::needs_free_port(wanted)) return;
  const auto servers =
      descriptor::difference_of(descriptor::expand_application(current), descriptor::expand_application(wanted));
  if (!servers.restarted.empty() || !servers.changed.empty()) descriptor::set_second_ids(wanted, !has_second_ids);
}

std::map<std::uint64_t, std::vector<std::uint64_t>> rollbacks_of(const application& stored, const rollout_log& log) {
  const auto versions = versions_of(stored);
  const auto content_of = [&](const version& one) {
    return descriptor::encode(
        descriptor::with_copies_of(stored.info->descriptor, descriptor_of(stored, one.number).value()));
  };
  std::map<std::uint64_t, std::vector<std::uint64_t>> out;
  for (const auto& [record, key] : in_order(log)) {
    const bool goes_back = record->kind == rollout_kind::rollback || record->kind == rollout_kind::undo;
    if (!goes_back || record->stage != rollout_stage::complete || !record->concerns(stored.id())) continue;
    const auto made =
        std::ranges::find_if(versions, [&](const version& one) { return one.deployed.time_ms >= record->begun_ms; });
    if (made == versions.begin() || made == versions.end()) continue;
    std::vector<std::uint64_t> targets;
    const auto content = content_of(*made);
    for (const auto& earlier : std::ranges::subrange(versions.begin(), made)) {
      if (content_of(earlier) == content) targets.push_back(earlier.number);
    }
    // A rollback without a target and without steps has changed nothing, so `made` is a later deployment.
    if (!targets.empty() || !record->steps.empty()) out[made->number] = std::move(targets);
  }
  return out;
}

result<IceGrid::ApplicationDescriptor> descriptor_for_rollback(const application& stored, std::uint64_t number,
                                                               std::optional<bool> starts_first) {
  const auto& current = stored.info->descriptor;
  auto earlier = descriptor_of(stored, number);
  if (!earlier) return earlier;
  const bool has_copies = descriptor::has_copies(current) && descriptor::has_copies(*earlier);
  const bool can_start_first = has_copies && !descriptor::needs_free_port(*earlier);
  if (starts_first.value_or(false) && !can_start_first) {
    return fail(errc::invalid_argument,
                "--start-first works only for a program that `muster run` has started without --port");
  }
  if (!has_copies) return earlier;
  if (descriptor::encode(descriptor::with_copies_of(current, *earlier)) == descriptor::encode(current)) return current;

  auto out = descriptor::with_copies_of(source_of_copies(stored, number), *std::move(earlier));
  choose_ids(stored, starts_first.value_or(strategy_of(stored).starts_first), out);
  return out;
}

}  // namespace muster::grid::catalog
