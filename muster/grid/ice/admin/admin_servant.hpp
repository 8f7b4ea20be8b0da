#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <IceGrid/Admin.h>

#include "muster/base/task.hpp"
#include "muster/grid/ice/admin/session_servants.hpp"

namespace muster::grid::ice {

/// Serves `IceGrid::Admin` to one session. It answers reads from the replica's latest snapshot
/// (`registry::published_state`). It builds short answers on the dispatch thread, and long lists on the background
/// thread. It passes all other requests to `registry::administration`.
///
/// The sources are split by subject: admin_objects.cpp, admin_adapters.cpp, admin_applications.cpp, admin_servers.cpp
/// (with nodes) and admin_replicas.cpp; admin_servant.cpp has their common parts.
class admin_servant final : public IceGrid::Admin, public std::enable_shared_from_this<admin_servant> {
 public:
  admin_servant(std::shared_ptr<session_host> host, registry::requester session, std::shared_ptr<admin_access> access)
      : host_{std::move(host)}, session_{std::move(session)}, access_{std::move(access)} {}

  using done = std::function<void()>;
  using exception_callback = std::function<void(std::exception_ptr)>;
  template <typename T>
  using reply = std::function<void(const T&)>;
  using proxy_reply = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;

  // Applications.
  void addApplicationAsync(IceGrid::ApplicationDescriptor descriptor, done response, exception_callback exception,
                           const Ice::Current& current) override;
  void syncApplicationAsync(IceGrid::ApplicationDescriptor descriptor, done response, exception_callback exception,
                            const Ice::Current& current) override;
  void updateApplicationAsync(IceGrid::ApplicationUpdateDescriptor descriptor, done response,
                              exception_callback exception, const Ice::Current& current) override;
  void syncApplicationWithoutRestartAsync(IceGrid::ApplicationDescriptor descriptor, done response,
                                          exception_callback exception, const Ice::Current& current) override;
  void updateApplicationWithoutRestartAsync(IceGrid::ApplicationUpdateDescriptor descriptor, done response,
                                            exception_callback exception, const Ice::Current& current) override;
  void removeApplicationAsync(std::string name, done response, exception_callback exception,
                              const Ice::Current& current) override;
  void instantiateServerAsync(std::string application, std::string node, IceGrid::ServerInstanceDescriptor instance,
                              done response, exception_callback exception, const Ice::Current& current) override;
  void patchApplicationAsync(std::string name, bool shutdown, done response, exception_callback exception,
                             const Ice::Current& current) override;
  void getApplicationInfoAsync(std::string name, reply<IceGrid::ApplicationInfo> response, exception_callback exception,
                               const Ice::Current& current) const override;
  void getDefaultApplicationDescriptorAsync(reply<IceGrid::ApplicationDescriptor> response,
                                            exception_callback exception, const Ice::Current& current) const override;
  void getAllApplicationNamesAsync(reply<Ice::StringSeq> response, exception_callback exception,
                                   const Ice::Current& current) const override;

  // Servers.
  void getServerInfoAsync(std::string id, reply<IceGrid::ServerInfo> response, exception_callback exception,
                          const Ice::Current& current) const override;
  void getServerStateAsync(std::string id, std::function<void(IceGrid::ServerState)> response,
                           exception_callback exception, const Ice::Current& current) const override;
  void getServerPidAsync(std::string id, std::function<void(int)> response, exception_callback exception,
                         const Ice::Current& current) const override;
  void getServerAdminCategoryAsync(reply<std::string> response, exception_callback exception,
                                   const Ice::Current& current) const override;
  void getServerAdminAsync(std::string id, proxy_reply response, exception_callback exception,
                           const Ice::Current& current) const override;
  void enableServerAsync(std::string id, bool enabled, done response, exception_callback exception,
                         const Ice::Current& current) override;
  void isServerEnabledAsync(std::string id, std::function<void(bool)> response, exception_callback exception,
                            const Ice::Current& current) const override;
  void startServerAsync(std::string id, done response, exception_callback exception,
                        const Ice::Current& current) override;
  void stopServerAsync(std::string id, done response, exception_callback exception,
                       const Ice::Current& current) override;
  void patchServerAsync(std::string id, bool shutdown, done response, exception_callback exception,
                        const Ice::Current& current) override;
  void sendSignalAsync(std::string id, std::string signal, done response, exception_callback exception,
                       const Ice::Current& current) override;
  void getAllServerIdsAsync(reply<Ice::StringSeq> response, exception_callback exception,
                            const Ice::Current& current) const override;

  // Adapters.
  void getAdapterInfoAsync(std::string id, reply<IceGrid::AdapterInfoSeq> response, exception_callback exception,
                           const Ice::Current& current) const override;
  void removeAdapterAsync(std::string id, done response, exception_callback exception,
                          const Ice::Current& current) override;
  void getAllAdapterIdsAsync(reply<Ice::StringSeq> response, exception_callback exception,
                             const Ice::Current& current) const override;

  // Objects.
  void addObjectAsync(std::shared_ptr<Ice::ObjectPrx> object, done response, exception_callback exception,
                      const Ice::Current& current) override;
  void updateObjectAsync(std::shared_ptr<Ice::ObjectPrx> object, done response, exception_callback exception,
                         const Ice::Current& current) override;
  void addObjectWithTypeAsync(std::shared_ptr<Ice::ObjectPrx> object, std::string type, done response,
                              exception_callback exception, const Ice::Current& current) override;
  void removeObjectAsync(Ice::Identity id, done response, exception_callback exception,
                         const Ice::Current& current) override;
  void getObjectInfoAsync(Ice::Identity id, reply<IceGrid::ObjectInfo> response, exception_callback exception,
                          const Ice::Current& current) const override;
  void getObjectInfosByTypeAsync(std::string type, reply<IceGrid::ObjectInfoSeq> response, exception_callback exception,
                                 const Ice::Current& current) const override;
  void getAllObjectInfosAsync(std::string expression, reply<IceGrid::ObjectInfoSeq> response,
                              exception_callback exception, const Ice::Current& current) const override;

  // Nodes.
  void pingNodeAsync(std::string name, std::function<void(bool)> response, exception_callback exception,
                     const Ice::Current& current) const override;
  void getNodeLoadAsync(std::string name, reply<IceGrid::LoadInfo> response, exception_callback exception,
                        const Ice::Current& current) const override;
  void getNodeInfoAsync(std::string name, reply<IceGrid::NodeInfo> response, exception_callback exception,
                        const Ice::Current& current) const override;
  void getNodeAdminAsync(std::string name, proxy_reply response, exception_callback exception,
                         const Ice::Current& current) const override;
  void getNodeProcessorSocketCountAsync(std::string name, std::function<void(int)> response,
                                        exception_callback exception, const Ice::Current& current) const override;
  void shutdownNodeAsync(std::string name, done response, exception_callback exception,
                         const Ice::Current& current) override;
  void getNodeHostnameAsync(std::string name, reply<std::string> response, exception_callback exception,
                            const Ice::Current& current) const override;
  void getAllNodeNamesAsync(reply<Ice::StringSeq> response, exception_callback exception,
                            const Ice::Current& current) const override;

  // Replicas.
  void pingRegistryAsync(std::string name, std::function<void(bool)> response, exception_callback exception,
                         const Ice::Current& current) const override;
  void getRegistryInfoAsync(std::string name, reply<IceGrid::RegistryInfo> response, exception_callback exception,
                            const Ice::Current& current) const override;
  void getRegistryAdminAsync(std::string name, proxy_reply response, exception_callback exception,
                             const Ice::Current& current) const override;
  void shutdownRegistryAsync(std::string name, done response, exception_callback exception,
                             const Ice::Current& current) override;
  void getAllRegistryNamesAsync(reply<Ice::StringSeq> response, exception_callback exception,
                                const Ice::Current& current) const override;
  void shutdownAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void getSliceChecksumsAsync(reply<Ice::SliceChecksumDict> response, exception_callback exception,
                              const Ice::Current& current) const override;

 private:
  [[nodiscard]] std::shared_ptr<const registry::published_state> snapshot() const { return host_->runtime().current(); }
  [[nodiscard]] registry::administration& administration() const noexcept { return host_->administration(); }

  /// Calls `response` with the proxy of the `Ice.Admin` object of `process`, or `exception` if no such process is
  /// known. Either call happens before this function returns.
  void answer_admin_proxy(const registry::process_name& process, const proxy_reply& response,
                          const exception_callback& exception) const;
  /// Runs slow work on the background thread, so that other requests need not wait for it. Calls `exception`
  /// immediately if that thread refuses the work.
  void in_background(task work, const exception_callback& exception) const;
  /// Calls `response` with `names`. If the reply is large, it may first log a warning that names `operation`.
  static void answer_names(const session_host& host, const Ice::StringSeq& names, std::string_view operation,
                           const reply<Ice::StringSeq>& response);

  const std::shared_ptr<session_host> host_;
  const registry::requester session_;
  const std::shared_ptr<admin_access> access_;  ///< makes the proxies of `Ice.Admin` objects for this session
};

}  // namespace muster::grid::ice
