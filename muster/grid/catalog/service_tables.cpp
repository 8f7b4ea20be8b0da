#include "muster/grid/catalog/service_tables.hpp"

#include "muster/grid/catalog/registration.hpp"

namespace muster::grid::catalog {

const registration* service_tables::find_instance(std::string_view id) const noexcept {
  const auto* found = instances.get(id);
  return found != nullptr ? found->content.get() : nullptr;
}

const registration* service_tables::find_owner_of_check(std::string_view check_id) const noexcept {
  const auto* id = instance_of_check.get(check_id);
  return id != nullptr ? find_instance(*id) : nullptr;
}

void service_tables::put(const stored_registration& record) {
  const auto& id = record.content->instance.id;
  erase(id);
  instances.put(id, record);
  for (const auto& check : record.content->checks) instance_of_check.put(check.definition.id, id);
}

void service_tables::erase(std::string_view id) {
  const auto removed = instances.erase(id);
  if (!removed) return;
  for (const auto& check : removed->value.content->checks) instance_of_check.erase(check.definition.id);
}

}  // namespace muster::grid::catalog
