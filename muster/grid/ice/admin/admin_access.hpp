#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/admin/callback_router.hpp"
#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// One administrative session's access to servers, nodes and replicas: the session can call their `Ice.Admin` objects
/// through the `admin_router`, receive their callbacks, and read their files. `close` ends this access. Any thread may
/// use this class, and no call blocks.
class admin_access : public std::enable_shared_from_this<admin_access> {
 public:
  using file_reply = std::function<void(const std::shared_ptr<IceGrid::FileIteratorPrx>&)>;

  /// Grants access to `session`. The session's file iterators get the identity category `category`. No other session
  /// uses that category, so a Glacier2 filter can allow all of it. `on_request` is called for each request to an
  /// iterator.
  admin_access(std::shared_ptr<session_host> host, const registry::requester& session,
               const session_host::open_request& request, std::string category,
               owned_object::request_callback on_request);

  /// The proxy of a process's `Ice.Admin` object. If the session belongs to a Glacier2 router that sent a certificate,
  /// the proxy has only secure endpoints, because the registry recognises that router by its certificate.
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> admin_of(const registry::process_name& process) const;
  /// The proxy for `AdminSession::getAdminCallbackTemplate`: servers reach the administrator's own objects through it.
  /// Null for a session through Glacier2, because Glacier2 routes such callbacks.
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> callback_template();
  /// Responds with an iterator that begins `request.last_lines` lines before the end of the file.
  void open_file(const registry::process_name& process, const node::protocol::file_read& request, file_reply response,
                 session_host::exception_callback exception);
  void close();

 private:
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> proxy_of(const Ice::Identity& id) const;
  /// Adds a new iterator to the object adapter. On failure it throws the exception that the remote caller should get.
  [[nodiscard]] Ice::Identity add_iterator(const registry::process_name& process, node::protocol::file_read first_read);
  void remove_iterator(const Ice::Identity& id);

  const std::shared_ptr<session_host> host_;
  const registry::session::session_id session_;
  const session_owner owner_;
  const Ice::ObjectAdapterPtr adapter_;
  const std::string category_;
  const owned_object::request_callback on_request_;

  checked_mutex mutex_;
  bool is_closed_ MUSTER_GUARDED_BY(mutex_){false};
  std::string callback_category_ MUSTER_GUARDED_BY(mutex_);
  /// Null until `callback_template` is called.
  std::shared_ptr<callback_router> callback_router_ MUSTER_GUARDED_BY(mutex_);
  std::set<Ice::Identity> iterators_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
