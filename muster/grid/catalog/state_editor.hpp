#pragma once

#include <string_view>
#include <vector>

#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Changes a state record by record, and updates its indexes: the objects of each type, the members of groups, and the
/// *entries* of applications (the servers, adapters, groups and objects that they deploy). The editor validates
/// nothing; its callers do.
class state_editor {
 public:
  explicit state_editor(state& target) noexcept : state_{target} {}

  /// The name of a type, shared with existing objects of this type.
  [[nodiscard]] ref<interned> intern_type(std::string_view type) const;

  /// These functions insert a record. If one with the same id exists, they replace it and return the old record.
  ref<object> put_object(const ref<object>& record);
  ref<adapter> put_adapter(const ref<adapter>& record);

  void erase_object(identity_view id);
  void erase_adapter(std::string_view id);

  /// Inserts an application with all its entries, or replaces the one with the same name. After a replacement, the
  /// adapters of other applications are still members of this application's replica groups.
  void put_application(const ref<application>& application);
  void erase_application(std::string_view name);

  /// Removes all applications with their entries, and returns them.
  [[nodiscard]] std::vector<ref<application>> take_applications();
  /// Inserts applications into a state that has none. The names of their entries may clash; `decide_ownership` decides
  /// which entry gets each name.
  void put_applications(std::vector<ref<application>> applications);

  [[nodiscard]] service_tables& services() const noexcept { return state_.services_; }
  [[nodiscard]] token_map& tokens() const noexcept { return state_.tokens_; }
  [[nodiscard]] rollout_log& rollouts() const noexcept { return state_.rollouts_; }

 private:
  void drop_from_type(const object& record);
  void drop_from_group(const adapter& record);
  void deploy(const application& application);
  void undeploy(const application& application);
  void deploy_objects(const std::vector<descriptor::object_entry>& objects, std::string_view adapter_id,
                      const ref<interned>& application_name);

  state& state_;
};

}  // namespace muster::grid::catalog
