#pragma once

#include <memory>
#include <string>

#include <IceGrid/PluginFacade.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/locate/registry_filters.hpp"

namespace muster::grid::ice {

class session_host;

/// Gives plug-ins access to the registry; they get it from `IceGrid::getRegistryPluginFacade()`. Any thread may call
/// it. Filters can be added and removed at any time. The other functions throw `RegistryUnreachableException` while the
/// replica is starting or stopping.
class plugin_facade final : public IceGrid::RegistryPluginFacade {
 public:
  explicit plugin_facade(std::shared_ptr<registry_filters> filters) : filters_{std::move(filters)} {}

  /// Connects the facade to the replica. Passing null disconnects it, and waits for the calls in progress.
  void attach(std::shared_ptr<session_host> host);

  IceGrid::ApplicationInfo getApplicationInfo(const std::string& name) const override;
  IceGrid::ServerInfo getServerInfo(const std::string& id) const override;
  std::string getAdapterServer(const std::string& adapter) const override;
  std::string getAdapterApplication(const std::string& adapter) const override;
  std::string getAdapterNode(const std::string& adapter) const override;
  IceGrid::AdapterInfoSeq getAdapterInfo(const std::string& id) const override;
  IceGrid::ObjectInfo getObjectInfo(const Ice::Identity& id) const override;
  IceGrid::NodeInfo getNodeInfo(const std::string& name) const override;
  IceGrid::LoadInfo getNodeLoad(const std::string& name) const override;
  std::string getPropertyForAdapter(const std::string& adapter, const std::string& name) const override;

  void addReplicaGroupFilter(const std::string& id,
                             const std::shared_ptr<IceGrid::ReplicaGroupFilter>& filter) noexcept override {
    filters_->groups().add(id, filter);
  }
  bool removeReplicaGroupFilter(const std::string& id,
                                const std::shared_ptr<IceGrid::ReplicaGroupFilter>& filter) noexcept override {
    return filters_->groups().remove(id, filter);
  }
  void addTypeFilter(const std::string& type, const std::shared_ptr<IceGrid::TypeFilter>& filter) noexcept override {
    filters_->types().add(type, filter);
  }
  bool removeTypeFilter(const std::string& type, const std::shared_ptr<IceGrid::TypeFilter>& filter) noexcept override {
    return filters_->types().remove(type, filter);
  }

 private:
  /// Calls `read` with the `session_host` and the replica's current state.
  template <typename Read>
  auto with_replica(const Read& read) const;

  const std::shared_ptr<registry_filters> filters_;
  mutable checked_shared_mutex mutex_;
  std::shared_ptr<session_host> host_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
