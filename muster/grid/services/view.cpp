#include "muster/grid/services/view.hpp"

#include <algorithm>
#include <tuple>
#include "muster/base/ascii.hpp"

namespace muster::grid::services {

bool instance::has_tags(std::span<const std::string> tags) const {
  return std::ranges::all_of(tags, [this](const std::string& tag) {
    return std::ranges::count(record->instance.tags, in_lower_case(tag), in_lower_case) != 0;
  });
}

availability service::availability() const {
  const int passing = count(health::passing);
  if (passing + idle == 0) return availability::failing;
  if (count(health::critical) - idle + count(health::warning) != 0) return availability::degraded;
  if (passing != 0) return availability::passing;
  return asleep == idle ? availability::idle : availability::starting;
}

std::vector<std::string_view> service::sorted_tags() const {
  std::vector<std::string_view> out;
  for (const auto& tag : by_tag) out.push_back(tag.id());
  std::ranges::sort(out);
  return out;
}

std::vector<const instance*> service::sorted() const {
  std::vector<const instance*> out;
  for (const auto& entry : instances) out.push_back(&entry.value);
  std::ranges::sort(out, {}, [](const instance* one) { return std::tie(one->id(), one->host_name()); });
  return out;
}

std::vector<const instance*> service::callable(health worst) const {
  auto out = sorted();
  std::erase_if(out, [&](const instance* one) { return one->address().empty() || one->verdict.status > worst; });
  return out;
}

const service* view::find(std::string_view name) const { return by_name.get(in_lower_case(name)); }

std::vector<const instance*> view::instances_on(std::string_view machine) const {
  std::vector<const instance*> out;
  if (const auto* places = by_machine.get(machine)) {
    for (const auto& entry : *places) out.push_back(find(entry.value));
  }
  return out;
}

const instance* view::find(const place& at) const {
  const auto* whole = by_name.get(at.first);
  return whole != nullptr ? whole->instances.get(at.second) : nullptr;
}

const catalog::host* view::find_host(std::string_view name) const {
  const auto* found = hosts.get(in_lower_case(name));
  return found != nullptr ? found->get() : nullptr;
}

bool view::has(std::string_view name) const {
  return find(name) != nullptr || summaries.get(in_lower_case(name)) != nullptr;
}

std::uint64_t view::index_of(std::string_view name) const {
  const auto* found = find(name);
  return found != nullptr ? found->index : absence_index;
}

std::vector<const service*> view::sorted() const {
  std::vector<const service*> out;
  for (const auto& entry : by_name) out.push_back(&entry.value);
  std::ranges::sort(out, {}, &service::name);
  return out;
}

}  // namespace muster::grid::services
