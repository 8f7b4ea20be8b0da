#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/bytes.hpp"
#include "muster/base/mutex.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::ice {

/// Holds the connections (*links*) between grid nodes and replicas; each side has its own table. Messages travel in
/// both directions, as fragments in calls of `Muster::NodeLink`. Any thread may call the table, but only one at a time
/// may send on a link. No function waits for a peer. The table must outlive the communicator.
class link_table {
 public:
  using link_id = node::protocol::link_id;

  /// Called on Ice's threads, in order for each link, and never under a lock.
  struct handlers {
    std::function<void(link_id, const Ice::Current&, byte_view message)> received{};
    std::function<void(link_id, std::string reason)> closed{};
    /// Returns a new link id for a connection that a peer has opened. If `accept` is not set, messages are accepted
    /// only on connections that were passed to `add`.
    std::function<link_id()> accept{};
  };

  link_table(const std::string& instance_name, handlers callbacks);

  /// The identity under which to add the result of `make_servant` to an object adapter. It is the same on both sides.
  [[nodiscard]] const Ice::Identity& identity() const noexcept { return identity_; }
  [[nodiscard]] std::shared_ptr<Ice::Object> make_servant();

  /// Adds a link. `handlers::closed` is called once for it, even if the connection has already closed.
  void add(link_id id, const Ice::ConnectionPtr& connection);
  /// Sends a message. If too many bytes are still queued because the peer does not read, closes the link instead.
  void send(link_id id, byte_view message);
  /// Closes the link after the queued messages have been sent, or at once if more than 1 MB is queued. Messages that
  /// arrive after this call are dropped.
  void close(link_id id, std::string reason = {});

 private:
  class servant;
  struct link;

  [[nodiscard]] std::shared_ptr<link> find(link_id id) const;
  [[nodiscard]] std::shared_ptr<link> find(const Ice::ConnectionPtr& connection) const;
  void receive(const Ice::Current& request, byte_view fragment, bool is_last);
  void handle_closed(const Ice::ConnectionPtr& connection);

  const Ice::Identity identity_;
  const handlers handlers_;

  mutable checked_mutex mutex_;
  std::map<link_id, std::shared_ptr<link>> by_id_ MUSTER_GUARDED_BY(mutex_);
  std::map<Ice::ConnectionPtr, std::shared_ptr<link>> by_connection_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
