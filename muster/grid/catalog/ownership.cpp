#include "muster/grid/catalog/ownership.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/catalog/conflicts.hpp"
#include "muster/grid/catalog/descriptor/limits.hpp"

namespace muster::grid::catalog {

namespace {

/// An application, and the entries (servers, adapters, replica groups and objects) that it has been granted so far.
struct claimant {
  ref<application> record;
  descriptor::contents owned{};
  std::map<std::string_view, std::size_t> server_positions{};  // from id to index in `owned.servers`
  bool has_lost_an_id{false};
};

/// Grants each id to the first entry that claims it. The maps record the owner of each id: the name of an application,
/// or an empty string for a dynamic registration.
class id_arbiter {
 public:
  id_arbiter(const state& dynamic, disputed_names& disputed) : dynamic_{dynamic}, disputed_{disputed} {}

  void claim_groups(claimant& app) {
    for (const auto& group : app.record->expanded->replica_groups) {
      const claim_context context{app, location_text(app.record->id(), group)};
      if (!claim_adapter_id(context, group.id)) continue;
      granted_groups_.insert(group.id);
      auto& owned = app.owned.replica_groups.emplace_back(group);
      std::vector<descriptor::object_entry> no_allocatables;
      claim_objects(context, owned.objects, no_allocatables);
    }
  }

  /// Tries to reserve the ids of the application's servers and adapters: those from templates if `from_templates` is
  /// true, and otherwise the rest.
  void claim_servers(claimant& app, bool from_templates) {
    for (const auto& server : app.record->expanded->servers) {
      if (server.is_from_template == from_templates) claim_server(app, server);
    }
    for (const auto& adapter : app.record->expanded->adapters) {
      if (adapter.is_from_template == from_templates) claim_adapter(app, adapter);
    }
  }

 private:
  struct claim_context {
    claimant& app;
    std::string location;
    descriptor::server_entry* server{nullptr};
  };

  void record_loss(const claim_context& context, const std::string& name, const error& reason) {
    disputed_.insert(name);
    context.app.has_lost_an_id = true;
    if (context.app.owned.problems.size() < descriptor::diagnostics_max) {
      context.app.owned.problems.push_back(reason.message);
    }
    if (context.server != nullptr && context.server->problem.empty()) context.server->problem = reason.message;
  }

  void claim_server(claimant& app, const descriptor::server_entry& server) {
    if (const auto [owner, is_new] = server_owners_.emplace(server.id, app.record->id()); !is_new) {
      const claim_context context{app, location_text(app.record->id(), server)};
      record_loss(context, server.id, name_taken(context.location, "server", server.id, owner->second));
      return;
    }
    app.server_positions.emplace(server.id, app.owned.servers.size());
    app.owned.servers.push_back(server);
  }

  void claim_adapter(claimant& app, const descriptor::adapter_entry& adapter) {
    const auto position = app.server_positions.find(adapter.server);
    if (position == app.server_positions.end()) return;  // skip the adapter, because its server's id was already taken
    const claim_context context{app, location_text(app.record->id(), adapter), &app.owned.servers[position->second]};
    // An application may define the same server id on two nodes. Skip the adapters of the server that lost the id.
    if (context.server->node != adapter.node || !claim_adapter_id(context, adapter.id)) return;
    auto& owned = app.owned.adapters.emplace_back(adapter);
    if (!adapter.replica_group.empty() && !granted_groups_.contains(adapter.replica_group)) {
      record_loss(context, adapter.replica_group, group_missing(context.location, adapter.replica_group));
      owned.replica_group.clear();
    }
    claim_objects(context, owned.objects, owned.allocatables);
  }

  [[nodiscard]] bool claim_adapter_id(const claim_context& context, const std::string& id) {
    if (dynamic_.find_adapter(id) != nullptr || dynamic_.find_replica_group(id) != nullptr) {
      adapter_owners_.emplace(id, "");
    }
    const auto [owner, is_new] = adapter_owners_.emplace(id, context.app.record->id());
    if (!is_new) record_loss(context, id, name_taken(context.location, owner->second));
    return is_new;
  }

  /// Removes from both lists the objects whose identities are taken, and reserves the remaining identities. Both lists
  /// are checked before anything is reserved, so an object that is in both does not conflict with itself.
  void claim_objects(const claim_context& context, std::vector<descriptor::object_entry>& objects,
                     std::vector<descriptor::object_entry>& allocatables) {
    const auto is_lost = [&](const descriptor::object_entry& entry) {
      if (dynamic_.find_object(view_of(entry.id)) != nullptr) object_owners_.emplace(entry.id, "");
      const auto owner = object_owners_.find(entry.id);
      if (owner == object_owners_.end()) return false;
      record_loss(context, entry.id.name,
                  name_taken(context.location, "object", to_text(view_of(entry.id)), owner->second));
      return true;
    };
    std::erase_if(objects, is_lost);
    std::erase_if(allocatables, is_lost);
    for (const auto* list : {&objects, &allocatables}) {
      for (const auto& entry : *list) object_owners_.emplace(entry.id, context.app.record->id());
    }
  }

  const state& dynamic_;
  disputed_names& disputed_;
  std::map<std::string_view, std::string_view> server_owners_;
  std::map<std::string_view, std::string_view> adapter_owners_;  // includes replica groups
  std::map<Ice::Identity, std::string_view> object_owners_;
  std::set<std::string_view> granted_groups_;
};

}  // namespace

ownership decide_ownership(const state& dynamic, std::vector<ref<application>> applications) {
  std::ranges::sort(applications, {}, [](const auto& record) { return std::pair{record->row_key, record->id()}; });
  std::vector<claimant> claimants;
  claimants.reserve(applications.size());
  for (const auto& record : applications) {
    claimants.push_back({.record = record});
    auto& owned = claimants.back().owned;
    owned.nodes = record->expanded->nodes;
    owned.warnings = record->expanded->warnings;
    owned.problems = record->expanded->problems;
  }
  ownership decision;
  id_arbiter arbiter{dynamic, decision.disputed};
  for (auto& app : claimants) arbiter.claim_groups(app);
  for (const bool from_templates : {false, true}) {
    for (auto& app : claimants) arbiter.claim_servers(app, from_templates);
  }
  for (auto& app : claimants) {
    auto owned =
        app.has_lost_an_id ? std::make_shared<const descriptor::contents>(std::move(app.owned)) : app.record->expanded;
    decision.applications.emplace_back(new application{*app.record, std::move(owned)});
  }
  return decision;
}

}  // namespace muster::grid::catalog
