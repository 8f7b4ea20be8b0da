#include "muster/grid/services/view_editor.hpp"

#include <tuple>
#include "muster/base/ascii.hpp"
#include "muster/base/invariant.hpp"

namespace muster::grid::services {
namespace {

constexpr std::size_t transitions_max = 10;

/// Updates the service's instance counts. `step` is 1 when an instance is added, and -1 when it is removed.
void tally(service& whole, const instance& one, int step) {
  whole.by_status.at(static_cast<std::size_t>(one.verdict.status)) += step;
  MUSTER_INVARIANT(whole.count(one.verdict.status) >= 0, "only an instance that was counted goes");
  whole.by_source.at(static_cast<std::size_t>(one.source)) += step;
  whole.idle += one.verdict.is_idle ? step : 0;
  whole.asleep += one.verdict.is_asleep ? step : 0;
  whole.wakeable += one.verdict.can_wake ? step : 0;
  whole.may_fail += one.may_fail ? step : 0;
  for (const auto& tag : one.record->instance.tags) {
    const auto known = whole.by_tag.erase(tag);
    if (const int count = (known ? known->value : 0) + step; count != 0) whole.by_tag.put(tag, count);
  }
}

/// Adds a place to one of the view's indexes, or removes it. An empty `name` is not indexed.
void list_under(catalog::named_map<catalog::named_map<place>>& index, std::string_view name, const place& at,
                bool is_there) {
  if (name.empty()) return;
  const auto* known = index.get(name);
  auto places = known != nullptr ? *known : catalog::named_map<place>{};
  const auto key = std::to_string(at.first.size()) + ':' + at.first + at.second;
  if (is_there) {
    places.put(key, at);
  } else {
    MUSTER_INVARIANT(places.get(key) != nullptr, "each instance is listed in each index");
    places.erase(key);
  }
  if (!places.empty()) return index.put(name, std::move(places));
  index.erase(name);
}

template <typename Value>
bool point_at_equals(const std::shared_ptr<Value>& left, const std::shared_ptr<Value>& right) {
  return left == right || (left && right && *left == *right);
}

/// Whether two hosts have the same catalog entry. Their checks are ignored.
bool have_same_entry(const catalog::host* left, const catalog::host* right) {
  const auto entry_of = [](const catalog::host& one) {
    return std::tie(one.name, one.address, one.id, one.meta, one.tagged_addresses);
  };
  return left == right || (left != nullptr && right != nullptr && entry_of(*left) == entry_of(*right));
}

bool have_same_entry(const instance& left, const instance& right) {
  return left.record->instance == right.record->instance && left.address() == right.address() &&
         have_same_entry(left.host.get(), right.host.get());
}

}  // namespace

place place_of(const instance& one, std::string_view key) {
  // The key includes the server. Otherwise, when an adapter moves, erasing its old entry could remove the new one.
  auto owner = one.server;
  if (one.host && one.source == source::registered) {
    owner = fmt::format("{}{}\n", one.host->role == catalog::host_role::external ? "e" : "a", one.host->name);
  }
  return {in_lower_case(one.record->instance.name), fmt::format("{}{}/{}", static_cast<int>(one.source), owner, key)};
}

view_editor::view_editor(std::int64_t wall_clock_ms) {
  // Start the indices at 25 times the clock's milliseconds, so that they keep rising across restarts at up to 25,000
  // changes a second. The factor is small enough that, until 2096, an index has at most 14 digits, the most that Lua
  // clients print exactly.
  view_.index = view_.catalog_index = view_.absence_index = static_cast<std::uint64_t>(wall_clock_ms) * 25 + 1;
}

bool view_editor::put(const place& at, instance next, std::int64_t now_ms) {
  const auto* known = find(at);
  if (known != nullptr && point_at_equals(known->record, next.record) && point_at_equals(known->host, next.host) &&
      known->verdict == next.verdict && known->node == next.node && known->may_fail == next.may_fail &&
      known->has_failed == next.has_failed) {
    return false;
  }
  const auto* existing = view_.by_name.get(at.first);
  auto whole = existing != nullptr ? *existing : service{.name = next.record->instance.name};
  if (known != nullptr) {
    next.history = known->history;
    tally(whole, *known, -1);
    if (known->machine() != next.machine()) list_under(view_.by_machine, known->machine(), at, /*is_there=*/false);
  }
  if (known == nullptr || known->host_name() != next.host_name()) {
    if (known != nullptr) list_under(view_.by_host_name, in_lower_case(known->host_name()), at, /*is_there=*/false);
    list_under(view_.by_host_name, in_lower_case(next.host_name()), at, /*is_there=*/true);
  }
  if (known == nullptr || known->verdict.status != next.verdict.status) {
    if (next.history.size() == transitions_max) next.history.erase(next.history.begin());
    const bool has_own_time = next.source == source::registered && (known == nullptr || !next.host);
    next.history.push_back({has_own_time ? next.record->since_ms : now_ms, next.verdict.status, next.verdict.reason});
  }
  whole.index = ++view_.index;
  next.created_index = known != nullptr ? known->created_index : view_.index;
  next.modified_index = view_.index;
  const bool is_new_entry = known == nullptr || !have_same_entry(*known, next);
  if (is_new_entry) view_.catalog_index = view_.index;
  tally(whole, next, 1);
  list_under(view_.by_machine, next.machine(), at, /*is_there=*/true);
  whole.instances.put(at.second, std::move(next));
  view_.by_name.put(at.first, std::move(whole));
  return is_new_entry;
}

void view_editor::erase(const place& at) {
  const auto* known = find(at);
  if (known == nullptr) return;
  list_under(view_.by_machine, known->machine(), at, /*is_there=*/false);
  list_under(view_.by_host_name, in_lower_case(known->host_name()), at, /*is_there=*/false);
  auto whole = *view_.by_name.get(at.first);
  tally(whole, whole.instances.erase(at.second)->value, -1);
  whole.index = view_.catalog_index = ++view_.index;
  if (!whole.instances.empty()) return view_.by_name.put(at.first, std::move(whole));
  MUSTER_INVARIANT(whole.by_tag.empty() && whole.idle == 0 && whole.wakeable == 0, "the counts end with the instances");
  view_.by_name.erase(at.first);
  view_.absence_index = view_.index;
}

void view_editor::respell(const std::string& key, const std::string& name) {
  const auto* existing = view_.by_name.get(key);
  if (existing == nullptr || existing->name == name) return;
  auto whole = *existing;
  whole.name = name;
  whole.index = view_.catalog_index = ++view_.index;
  view_.by_name.put(key, std::move(whole));
}

void view_editor::set_host(std::string_view name, const std::shared_ptr<const catalog::host>& host) {
  const auto key = in_lower_case(name);
  const auto* known = view_.hosts.get(key);
  if (known != nullptr ? point_at_equals(*known, host) : !host) return;
  ++view_.index;
  if (known == nullptr || !have_same_entry(known->get(), host.get())) view_.catalog_index = view_.index;
  if (host) return view_.hosts.put(key, host);
  view_.hosts.erase(key);
}

void view_editor::set_summary(std::string_view name, const service_summary* known) {
  const auto key = in_lower_case(name);
  const auto* before = view_.summaries.get(key);
  if (before != nullptr && known != nullptr ? *before == *known : before == known) return;
  view_.catalog_index = ++view_.index;
  if (known != nullptr) return view_.summaries.put(key, *known);
  view_.summaries.erase(key);
}

}  // namespace muster::grid::services
