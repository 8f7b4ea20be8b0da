#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "muster/grid/catalog/descriptor/merge.hpp"
#include "muster/grid/catalog/descriptor/update.hpp"

// This file applies the application updates that earlier Muster versions have written to the replication log. Its rules
// are part of the log's format, so they must not change, even where they differ from Ice's.
namespace muster::grid::catalog::descriptor {

namespace {

/// A scope that expands variables as earlier Muster versions do. If a name is defined twice, the first value wins.
class legacy_variables {
 public:
  explicit legacy_variables(const legacy_variables* outer) noexcept : outer_{outer} {}

  void define(const IceGrid::StringStringDict& values) { values_.insert(values.begin(), values.end()); }

  [[nodiscard]] std::optional<std::string> substitute(std::string_view text) const {
    std::string out;
    std::size_t budget = (1U << 20U) + text.size();
    if (!append(out, text, /*depth=*/0, budget)) return std::nullopt;
    return out;
  }

 private:
  [[nodiscard]] const std::string* find(const std::string& name) const {
    if (const auto found = values_.find(name); found != values_.end()) return &found->second;
    return outer_ != nullptr ? outer_->find(name) : nullptr;
  }

  [[nodiscard]] bool append(std::string& out, std::string_view text, std::size_t depth, std::size_t& budget) const {
    if (depth == 32 || budget <= text.size()) return false;
    budget -= text.size() + 1;
    for (auto dollar = text.find("${"); dollar != std::string_view::npos; dollar = text.find("${")) {
      out.append(text.substr(0, dollar));
      if (dollar != 0 && text[dollar - 1] == '$') {
        out += '{';
        text.remove_prefix(dollar + 2);
        continue;
      }
      const auto closing_brace = text.find('}', dollar);
      if (closing_brace == std::string_view::npos) return false;
      const auto* value = find(std::string{text.substr(dollar + 2, closing_brace - dollar - 2)});
      if (value == nullptr || !append(out, *value, depth + 1, budget)) return false;
      text.remove_prefix(closing_brace + 1);
    }
    out.append(text);
    return true;
  }

  const legacy_variables* outer_;
  IceGrid::StringStringDict values_;
};

/// The scope of an application or a node. `kind` is "application" or "node". The scope holds `values`, and a variable
/// `${application}` or `${node}` whose value is `name`.
[[nodiscard]] legacy_variables legacy_scope(const legacy_variables* outer, const std::string& kind,
                                            const std::string& name, const IceGrid::StringStringDict& values) {
  legacy_variables scope{outer};
  scope.define({{kind, name}});
  scope.define(values);
  return scope;
}

/// The id of the server that `instance` creates, as earlier Muster versions compute it.
[[nodiscard]] std::optional<std::string> legacy_server_id(const IceGrid::ApplicationDescriptor& application,
                                                          const legacy_variables& node,
                                                          const IceGrid::ServerInstanceDescriptor& instance) {
  const auto found = application.serverTemplates.find(instance._cpp_template);
  if (found == application.serverTemplates.end()) return std::nullopt;
  const auto* server = dynamic_cast<const IceGrid::ServerDescriptor*>(found->second.descriptor.get());
  if (server == nullptr) return std::nullopt;
  legacy_variables scope{&node};
  for (const auto& [name, value] : instance.parameterValues) {
    if (const auto resolved = node.substitute(value)) scope.define({{name, *resolved}});
  }
  scope.define(found->second.parameterDefaults);
  return scope.substitute(server->id);
}

/// Applies the update to the servers and server instances of a node. The ids of both the existing and the new ones are
/// expanded with the updated variables. A server or instance whose id cannot be expanded is kept.
void replay_servers(const IceGrid::ApplicationDescriptor& after, IceGrid::NodeDescriptor& node,
                    const IceGrid::NodeUpdateDescriptor& update) {
  const auto outer = legacy_scope(/*outer=*/nullptr, "application", after.name, after.variables);
  const auto scope = legacy_scope(&outer, "node", update.name, node.variables);
  const auto id_of = [&](const auto& server) { return server ? scope.substitute(server->id) : std::nullopt; };
  std::set<std::optional<std::string>> ids_to_remove(update.removeServers.begin(), update.removeServers.end());
  for (const auto& server : update.servers) ids_to_remove.insert(id_of(server));
  for (const auto& instance : update.serverInstances) ids_to_remove.insert(legacy_server_id(after, scope, instance));
  ids_to_remove.erase(std::nullopt);
  merge_sequence(node.servers, update.servers,
                 [&](const auto& server) { return ids_to_remove.contains(id_of(server)); });
  merge_sequence(node.serverInstances, update.serverInstances, [&](const auto& instance) {
    return ids_to_remove.contains(legacy_server_id(after, scope, instance));
  });
}

}  // namespace

result<IceGrid::ApplicationDescriptor> replay_update(const IceGrid::ApplicationDescriptor& before,
                                                     const IceGrid::ApplicationUpdateDescriptor& update) {
  auto after = merge_update(before, update, replay_servers);
  if (!after) return after;
  const auto scope = legacy_scope(/*outer=*/nullptr, "application", after->name, after->variables);
  std::set<std::optional<std::string>> ids_to_remove(update.removeReplicaGroups.begin(),
                                                     update.removeReplicaGroups.end());
  for (const auto& group : update.replicaGroups) ids_to_remove.insert(scope.substitute(group.id));
  ids_to_remove.erase(std::nullopt);
  merge_sequence(after->replicaGroups, update.replicaGroups,
                 [&](const auto& group) { return ids_to_remove.contains(scope.substitute(group.id)); });
  return after;
}

}  // namespace muster::grid::catalog::descriptor
