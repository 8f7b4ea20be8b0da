#include "muster/grid/catalog/descriptor/contents.hpp"

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "muster/grid/catalog/descriptor/application_part.hpp"
#include "muster/grid/catalog/descriptor/expand_adapters.hpp"
#include "muster/grid/catalog/descriptor/expand_server.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/templates.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

/// Collects the replica groups, servers and adapters of one application, and finds ids that are defined twice.
class contents_builder {
 public:
  /// Expands the application. Call this only once on each builder.
  contents build(const IceGrid::ApplicationDescriptor& application) {
    if (application.name.empty()) state_.problems.emplace_back("invalid application: empty name");
    descriptor_scope scope{application, state_};
    scope.define_property_sets(application.propertySets);
    check_templates(scope);
    // Any server may use the property sets and templates, so a problem in them counts as a problem of every server.
    const auto shared_problem = state_.first_problem;
    // The description and the distribution are expanded only to find their problems and warnings.
    static_cast<void>(scope.description(application.description));
    expand_distribution(scope, application.distrib);
    blame_new_problems_on({});  // an empty part stands for the application as a whole
    for (std::size_t index = 0; const auto& group : application.replicaGroups) {
      add_group(scope, expand_group(scope, group));
      blame_new_problems_on({application_part::kind::replica_group, /*node=*/nullptr, index++});
    }
    for (const auto& [name, node] : application.nodes) {
      state_.first_problem = shared_problem;
      add_node(scope, name, node);
      blame_new_problems_on({application_part::kind::node, &node});
    }
    out_.problems = std::move(state_.problems);
    out_.warnings = std::move(state_.warnings);
    return std::move(out_);
  }

  [[nodiscard]] const std::vector<application_part>& problem_parts() const noexcept { return problem_parts_; }

 private:
  /// Records `part` as the cause of the problems found since the previous call.
  void blame_new_problems_on(const application_part& part) { problem_parts_.resize(state_.problems.size(), part); }

  void add_group(const descriptor_scope& application_scope, replica_group_entry group) {
    if (group.id.empty()) return;
    if (!adapter_owners_.emplace(group.id, "a replica group").second) {
      application_scope.refuse(fmt::format("duplicate replica group {}", quote_value(group.id)));
    }
    // Count the objects' proxies against the application's size limit; each proxy contains the group's id.
    if (!application_scope.spend(group.objects.size() * group.id.size())) return;
    claim_objects({application_scope, "replica group", group.id}, group.objects, /*allocatables=*/{});
    out_.replica_groups.push_back(std::move(group));
  }

  void add_node(const descriptor_scope& application_scope, const std::string& name,
                const IceGrid::NodeDescriptor& node) {
    if (name.empty()) application_scope.refuse("invalid node: empty name");
    out_.nodes.push_back(name);
    if (!application_scope.spend(application_scope.application().name.size())) return;
    descriptor_scope scope{application_scope, name, node};
    scope.define_property_sets(node.propertySets);
    server_entry base_entry;  // the fields that all servers of this node share
    base_entry.node = name;
    base_entry.application = scope.application().name;
    base_entry.problem = state_.first_problem;
    static_cast<void>(scope.description(node.description));
    const auto factor = scope.text(node.loadFactor, "load-factor");
    if (const auto number = parse_load_factor(factor)) {
      if (*number >= 0) base_entry.load_factor = fmt::to_string(*number);  // a negative factor means the default
    } else if (!factor.empty()) {
      scope.refuse_value("load-factor", quote_value(factor) + " is not a number");
    }
    blame_new_problems_on({application_part::kind::node, &node});
    const auto add_servers = [&](const auto& servers, application_part::kind type) {
      for (std::size_t index = 0; const auto& server : servers) {
        if (!scope.spend(sizeof base_entry + name.size() + base_entry.application.size() + base_entry.problem.size())) {
          return;
        }
        state_.first_problem = base_entry.problem;
        add_server(scope, base_entry, expand_server(scope, server));
        blame_new_problems_on({type, &node, index++});
      }
    };
    add_servers(node.servers, application_part::kind::server);
    add_servers(node.serverInstances, application_part::kind::server_instance);
  }

  void add_server(const descriptor_scope& node_scope, server_entry entry, const expanded_server& expanded) {
    if (!expanded.server) return;
    entry.id = without_escapes(expanded.server->id);
    entry.server = expanded.server;
    entry.is_from_template = expanded.is_from_template;
    entry.encoded = std::make_shared<const bytes>(encode(expanded.server));
    const descriptor_scope scope{node_scope, "server", entry.id};
    if (entry.encoded->size() > server_bytes_max) {
      scope.refuse(fmt::format("it expands to more than {} MiB", server_bytes_max >> 20U));
    }
    if (const auto [existing, is_new] = server_nodes_.emplace(entry.id, entry.node); !is_new) {
      node_scope.refuse(fmt::format("duplicate server {}: node {} already has it", quote_value(entry.id),
                                    quote_value(existing->second)));
    }
    add_adapters(scope, entry, *entry.server, entry.is_from_template);
    for (const auto& instance : services_of(*entry.server)) {
      const auto& service = *instance.descriptor;
      add_adapters({scope, "service", service.name}, entry, service,
                   entry.is_from_template || expanded.services_from_templates.contains(&service));
    }
    entry.problem = state_.first_problem;
    out_.servers.push_back(std::move(entry));
  }

  void add_adapters(const descriptor_scope& owner_scope, const server_entry& server,
                    const IceGrid::CommunicatorDescriptor& expanded, bool is_from_template) {
    for (const auto& adapter : expanded.adapters) {
      const descriptor_scope scope{owner_scope, "adapter", adapter.name};
      const auto proxy_bytes = (adapter.objects.size() + adapter.allocatables.size()) * adapter.id.size();
      if (!scope.spend(sizeof(adapter_entry) + server.id.size() + server.node.size() + proxy_bytes)) return;
      adapter_entry entry{.id = without_escapes(adapter.id),
                          .server = server.id,
                          .node = server.node,
                          .replica_group = without_escapes(adapter.replicaGroupId),
                          .priority = parse_integer(adapter.priority).value_or(0),
                          .objects = entries_of(adapter.objects),
                          .allocatables = entries_of(adapter.allocatables),
                          .is_from_template = is_from_template};
      if (const auto [existing, is_new] = adapter_owners_.emplace(entry.id, "server " + quote_value(server.id));
          !is_new) {
        scope.refuse(
            fmt::format("duplicate adapter {}: {} already has this id", quote_value(entry.id), existing->second));
      }
      claim_objects(scope, entry.objects, entry.allocatables);
      out_.adapters.push_back(std::move(entry));
    }
  }

  /// Records the objects' identities as used, and reports a problem for each that is already in use. One adapter may
  /// list the same object both as well-known and as allocatable.
  void claim_objects(const descriptor_scope& owner, const std::vector<object_entry>& objects,
                     const std::vector<object_entry>& allocatables) {
    std::set<Ice::Identity> owner_ids;
    for (const auto* list : {&objects, &allocatables}) {
      std::set<Ice::Identity> list_ids;
      for (const auto& object : *list) {
        if (!object_ids_.contains(object.id) && list_ids.insert(object.id).second) continue;
        owner.refuse(fmt::format("duplicate object {}", quote_value(identity_for_message(object.id))));
      }
      owner_ids.merge(list_ids);
    }
    object_ids_.merge(owner_ids);
  }

  expansion_state state_;
  contents out_;
  std::vector<application_part> problem_parts_;
  std::map<std::string, std::string> server_nodes_;  // server id -> its node
  // Maps the id of an adapter or replica group to a phrase for messages that says who has the id. Adapters and groups
  // share this map, because the id in a locate request may name either.
  std::map<std::string, std::string> adapter_owners_;
  std::set<Ice::Identity> object_ids_;
};

}  // namespace

bool operator==(const server_entry& left, const server_entry& right) {
  return left.id == right.id && left.node == right.node && left.application == right.application &&
         left.problem == right.problem &&
         (left.server == right.server || (left.encoded && right.encoded && *left.encoded == *right.encoded));
}

contents expand_application(const IceGrid::ApplicationDescriptor& application) {
  return contents_builder{}.build(application);
}

std::vector<application_part> parts_with_problems(const IceGrid::ApplicationDescriptor& application) {
  contents_builder builder;
  builder.build(application);
  return builder.problem_parts();
}

}  // namespace muster::grid::catalog::descriptor
