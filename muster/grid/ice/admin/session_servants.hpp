#pragma once

#include <atomic>
#include <memory>
#include <string>

#include <IceGrid/Admin.h>
#include <IceGrid/Session.h>

#include "muster/grid/ice/admin/admin_access.hpp"
#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// An administrator's session. An `owned_object` wraps this servant and checks who may call it. When the session ends,
/// the servant is removed, so later calls throw `Ice::ObjectNotExistException`.
class admin_session_servant final : public IceGrid::AdminSession {
 public:
  admin_session_servant(std::shared_ptr<session_host> host, registry::requester session,
                        const std::shared_ptr<Ice::ObjectPrx>& admin, std::shared_ptr<admin_access> access);

  using done = std::function<void()>;
  using exception_callback = std::function<void(std::exception_ptr)>;
  using file_reply = std::function<void(const std::shared_ptr<IceGrid::FileIteratorPrx>&)>;

  void destroyAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void keepAliveAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void getAdminAsync(std::function<void(const std::shared_ptr<IceGrid::AdminPrx>&)> response,
                     exception_callback exception, const Ice::Current& current) const override;
  void getAdminCallbackTemplateAsync(std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)> response,
                                     exception_callback exception, const Ice::Current& current) const override;
  void setObserversAsync(std::shared_ptr<IceGrid::RegistryObserverPrx> registries,
                         std::shared_ptr<IceGrid::NodeObserverPrx> nodes,
                         std::shared_ptr<IceGrid::ApplicationObserverPrx> applications,
                         std::shared_ptr<IceGrid::AdapterObserverPrx> adapters,
                         std::shared_ptr<IceGrid::ObjectObserverPrx> objects, done response,
                         exception_callback exception, const Ice::Current& current) override;
  void setObserversByIdentityAsync(Ice::Identity registries, Ice::Identity nodes, Ice::Identity applications,
                                   Ice::Identity adapters, Ice::Identity objects, done response,
                                   exception_callback exception, const Ice::Current& current) override;
  void startUpdateAsync(std::function<void(int)> response, exception_callback exception,
                        const Ice::Current& current) override;
  void finishUpdateAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void getReplicaNameAsync(std::function<void(const std::string&)> response, exception_callback exception,
                           const Ice::Current& current) const override;
  void openServerLogAsync(std::string id, std::string path, int count, file_reply response,
                          exception_callback exception, const Ice::Current& current) override;
  void openServerStdErrAsync(std::string id, int count, file_reply response, exception_callback exception,
                             const Ice::Current& current) override;
  void openServerStdOutAsync(std::string id, int count, file_reply response, exception_callback exception,
                             const Ice::Current& current) override;
  void openNodeStdErrAsync(std::string name, int count, file_reply response, exception_callback exception,
                           const Ice::Current& current) override;
  void openNodeStdOutAsync(std::string name, int count, file_reply response, exception_callback exception,
                           const Ice::Current& current) override;
  void openRegistryStdErrAsync(std::string name, int count, file_reply response, exception_callback exception,
                               const Ice::Current& current) override;
  void openRegistryStdOutAsync(std::string name, int count, file_reply response, exception_callback exception,
                               const Ice::Current& current) override;

 private:
  const std::shared_ptr<session_host> host_;
  const registry::requester session_;
  const std::shared_ptr<IceGrid::AdminPrx> admin_;
  const std::shared_ptr<admin_access> access_;
};

/// A client's session. `routed` is null unless the session was created through a Glacier2 router.
class client_session_servant final : public IceGrid::Session,
                                     public std::enable_shared_from_this<client_session_servant> {
 public:
  client_session_servant(std::shared_ptr<session_host> host, registry::requester session,
                         std::shared_ptr<routed_session> routed)
      : host_{std::move(host)}, session_{std::move(session)}, routed_{std::move(routed)} {}

  using done = std::function<void()>;
  using exception_callback = std::function<void(std::exception_ptr)>;
  using object_reply = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;

  void destroyAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void keepAliveAsync(done response, exception_callback exception, const Ice::Current& current) override;
  void allocateObjectByIdAsync(Ice::Identity id, object_reply response, exception_callback exception,
                               const Ice::Current& current) override;
  void allocateObjectByTypeAsync(std::string type, object_reply response, exception_callback exception,
                                 const Ice::Current& current) override;
  void releaseObjectAsync(Ice::Identity id, done response, exception_callback exception,
                          const Ice::Current& current) override;
  void setAllocationTimeoutAsync(int timeout, done response, exception_callback exception,
                                 const Ice::Current& current) override;

 private:
  [[nodiscard]] std::function<void(const result<bytes>&)> allocation_callback(const Ice::Identity& id,
                                                                              object_reply response,
                                                                              exception_callback exception);
  /// Answers a call that has allocated or released the object `id`. If the session has a router, the answer is sent
  /// after the router's filters are updated. Logs `trace` if `Trace.Object` is 2 or more. Called on the strand.
  void trace_and_respond(event trace, const Ice::Identity& id, const done& response,
                         const exception_callback& exception) const;

  const std::shared_ptr<session_host> host_;
  const registry::requester session_;
  const std::shared_ptr<routed_session> routed_;
  std::atomic<duration> allocation_timeout_{duration{-1}};  ///< negative means no timeout
};

}  // namespace muster::grid::ice
