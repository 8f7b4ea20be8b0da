#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include <Ice/Ice.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/admin/owned_object.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/registry/admin/administration.hpp"

namespace muster::grid::ice {

/// The identity category under which a replica serves the `Ice.Admin` objects of servers, of nodes or of replicas.
[[nodiscard]] std::string admin_category(const std::string& instance, registry::process_kind kind);

/// Forwards requests to the `Ice.Admin` objects of servers, nodes and replicas. The caller must own an administrative
/// session. As in IceGrid, a request that cannot be forwarded fails with `Ice::ObjectNotExistException`. A caller with
/// too many unanswered calls gets `Ice::UnknownException`. Any thread may call the router, and it never blocks.
class admin_router final : public Ice::BlobjectArrayAsync {
 public:
  using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;

  admin_router(const servant_context& context, std::shared_ptr<registry::administration> administration);
  /// Makes a router and adds it to the adapters that serve administrative sessions.
  [[nodiscard]] static std::shared_ptr<admin_router> serve(const servant_context& context,
                                                           std::shared_ptr<registry::administration> administration);

  /// Lets `owner` send requests through this `admin_router`, until the owner's last session is removed.
  void add_session(const session_owner& owner, const registry::requester& session);
  void remove_session(const session_owner& owner, registry::session::session_id id);

  void ice_invokeAsync(byte_range parameters, std::function<void(bool, const byte_range&)> response,
                       std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;

 private:
  /// Counts and limits the unanswered calls of one caller, in total and for each target process. All clients of a
  /// Glacier2 router count as one caller. Without the limit for each target, one client's calls to a process that hangs
  /// could use up the total and lock out the other clients.
  class waiting_calls {
   public:
    /// Counts a new call to `target`. Throws `Ice::UnknownException` if the caller has too many unanswered calls.
    void add(const Ice::Identity& target);
    void remove(const Ice::Identity& target);

   private:
    checked_mutex mutex_;
    std::map<Ice::Identity, std::size_t> count_by_target_ MUSTER_GUARDED_BY(mutex_);
    std::size_t total_ MUSTER_GUARDED_BY(mutex_){0};
  };
  struct caller {
    std::map<registry::session::session_id, registry::requester> sessions;  ///< guarded by `admin_router::mutex_`
    waiting_calls waiting;
  };
  /// Identifies a caller: a client by its connection, a Glacier2 router by its certificate.
  using owner_key = std::pair<Ice::ConnectionPtr, std::string>;

  /// Returns the caller that sent the request, and the id, user and address of the caller's session. If the caller has
  /// several sessions, only the address is set, because a request does not say to which session it belongs. Throws
  /// `Ice::ObjectNotExistException` if the caller has no session.
  [[nodiscard]] std::pair<std::shared_ptr<caller>, registry::requester> identify(const Ice::Current& current) const;

  const daemon::registry_settings& settings_;
  event_log& log_;
  const std::shared_ptr<registry::administration> administration_;
  const Ice::ObjectAdapter* const glacier2_adapter_;
  std::map<std::string, registry::process_kind> kind_by_category_;

  mutable checked_mutex mutex_;
  std::map<owner_key, std::shared_ptr<caller>> callers_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
