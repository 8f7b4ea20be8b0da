#include "sim/replicas/model.hpp"

#include <algorithm>

#include <IceGrid/Descriptor.h>
#include <fmt/format.h>

#include "muster/base/overloaded.hpp"

namespace muster::sim::replicas {

namespace {

bytes content_of(const grid::catalog::encoded_proxy& proxy) { return {proxy.content().begin(), proxy.content().end()}; }

std::pair<std::string, std::string> identity_of(const grid::catalog::encoded_proxy& proxy) {
  const auto id = proxy.view().identity;
  return {std::string{id.name}, std::string{id.category}};
}

std::set<std::pair<std::string, std::string>> objects_of(const IceGrid::ApplicationDescriptor& application) {
  std::set<std::pair<std::string, std::string>> out;
  for (const auto& group : application.replicaGroups) {
    for (const auto& object : group.objects) {
      out.emplace(object.id.name, object.id.category);
    }
  }
  return out;
}

}  // namespace

void model::apply(const grid::catalog::change& change) {
  std::visit(
      overloaded{
          [&](const grid::catalog::add_object& step) {
            object_proxies_[identity_of(step.proxy)] = content_of(step.proxy);
          },
          [&](const grid::catalog::update_object& step) {
            object_proxies_[identity_of(step.proxy)] = content_of(step.proxy);
          },
          [&](const grid::catalog::remove_object& step) { object_proxies_.erase({step.id.name, step.id.category}); },
          [&](const grid::catalog::set_adapter& step) {
            adapter_proxies_[step.id] = content_of(step.proxy);
            groups_of_adapters_[step.id] = step.replica_group;
          },
          [&](const grid::catalog::unset_adapter& step) {
            adapter_proxies_.erase(step.id);
            groups_of_adapters_.erase(step.id);
          },
          [&](const grid::catalog::remove_adapter& step) {
            if (adapter_proxies_.erase(step.id) != 0) {
              groups_of_adapters_.erase(step.id);
              return;
            }
            // No adapter has this id, so it names a replica group. Its adapters stay, without a group.
            for (auto& [adapter, group] : groups_of_adapters_) {
              if (group == step.id) group.clear();
            }
          },
          [&](const grid::catalog::add_application& step) {
            applications_[step.descriptor->name] = objects_of(*step.descriptor);
          },
          [&](const grid::catalog::sync_application& step) {
            applications_[step.descriptor->name] = objects_of(*step.descriptor);
          },
          [&](const grid::catalog::update_application&) {},  // The workload never updates an application.
          [&](const grid::catalog::remove_application& step) { applications_.erase(step.name); },
          [](const grid::catalog::set_rollout&) {},  // The workload has no rollouts.
          [](const grid::catalog::remove_rollout&) {},
          [](const grid::catalog::record_rollout&) {},
          [](const grid::catalog::change_services&) {},  // Services have a world of their own.
          [](const grid::catalog::put_token&) {},        // The workload has no tokens.
          [](const grid::catalog::remove_token&) {},
      },
      change);
}

std::string model::compare(const grid::catalog::state& actual) const {
  std::size_t deployed_objects = 0;
  for (const auto& [name, objects] : applications_) {
    if (actual.find_application(name) == nullptr) return fmt::format("application \"{}\" is missing", name);
    deployed_objects += objects.size();
    for (const auto& [object, category] : objects) {
      if (actual.find_object({object, category}) == nullptr) {
        return fmt::format("object \"{}\" of application \"{}\" is missing", object, name);
      }
    }
  }
  for (const auto& [id, proxy] : object_proxies_) {
    const auto* found = actual.find_object({id.first, id.second});
    if (found == nullptr) return fmt::format("object \"{}\" is missing", id.first);
    if (!std::ranges::equal(found->proxy(), proxy)) return fmt::format("object \"{}\" has the wrong proxy", id.first);
  }
  for (const auto& [id, proxy] : adapter_proxies_) {
    const auto* found = actual.find_adapter(id);
    if (found == nullptr) return fmt::format("adapter \"{}\" is missing", id);
    if (!std::ranges::equal(found->proxy(), proxy)) return fmt::format("adapter \"{}\" has the wrong proxy", id);
    if (found->replica_group() != groups_of_adapters_.at(id)) {
      return fmt::format("adapter \"{}\" is in the wrong replica group", id);
    }
  }
  // All expected entries exist, so `actual` has no extra entries if the counts are equal.
  if (actual.objects().size() != object_proxies_.size() + deployed_objects) {
    return fmt::format("{} objects, but {} are expected", actual.objects().size(),
                       object_proxies_.size() + deployed_objects);
  }
  if (actual.adapters().size() != adapter_proxies_.size()) {
    return fmt::format("{} adapters, but {} are expected", actual.adapters().size(), adapter_proxies_.size());
  }
  if (actual.applications().size() != applications_.size()) {
    return fmt::format("{} applications, but {} are expected", actual.applications().size(), applications_.size());
  }
  return {};
}

}  // namespace muster::sim::replicas
