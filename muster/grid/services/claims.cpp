#include "muster/grid/services/claims.hpp"

#include <string>
#include "muster/base/ascii.hpp"

namespace muster::grid::services {
namespace {

std::string id_key_of(const catalog::registration& record) {
  return fmt::format("{}\n{}", record.instance.id, in_lower_case(record.address()));
}

void count_holder(catalog::named_map<int>& holders, std::string_view key, int step) {
  const auto known = holders.erase(key);
  if (const int count = (known ? known->value : 0) + step; count != 0) holders.put(key, count);
}

}  // namespace

void claims::count_id(const catalog::registration& deployed, int step) {
  if (!deployed.address().empty()) count_holder(ids, id_key_of(deployed), step);
}

void claims::count_names(const catalog::registration& deployed, int step) {
  const auto name = in_lower_case(deployed.instance.name);
  count_holder(names, name, step);
  for (const auto& tag : deployed.instance.tags) {
    count_holder(names, fmt::format("{}.{}", in_lower_case(tag), name), step);
  }
}

result<void> claims::check(const catalog::registration& record) const {
  if (!names.empty() && names.get(in_lower_case(record.instance.name)) != nullptr) {
    return fail(
        errc::conflict,
        "the name '{}' belongs to a deployed service, and Muster.Registry.Services.Exclusive is set; use another "
        "name",
        record.instance.name);
  }
  if (!ids.empty() && ids.get(id_key_of(record)) != nullptr) {
    return fail(errc::conflict, "the id '{}' belongs to a deployed instance at {}; use another id", record.instance.id,
                record.address());
  }
  return {};
}

std::string_view claims::id_in(std::string_view key) { return key.substr(0, key.rfind('\n')); }

}  // namespace muster::grid::services
