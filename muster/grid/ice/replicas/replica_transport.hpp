#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/grid/front_end/api/messages.hpp"
#include "muster/grid/ice/replicas/replica_link.hpp"
#include "muster/grid/registry/replica/transport.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

class peer_connector;

struct replica_transport_options {
  std::string instance_name;
  std::string replica_name;
  /// Whether the default locator comes from the discovery plug-in. Normally `discover` looks for a replica at each
  /// endpoint of the default locator. The plug-in's locator has no endpoints, so `discover` first asks it for those
  /// of all replicas.
  bool locator_is_discovered{false};
  std::chrono::milliseconds search_timeout{2000};
  std::chrono::milliseconds forward_timeout{5000};
  std::size_t in_flight_bytes_max{std::size_t{64} * 1024 * 1024};
  /// IceGrid.Registry.RequireReplicaCertCN: the CN of a peer's certificate must be the name that the peer claims.
  bool requires_certificate_name{false};
  /// The replicas that may act as master, if `requires_certificate_name` is set.
  std::vector<std::string> master_names{"Master"};
  /// Whether a replica restarts in its last role rather than its configured one. Assumed to be the same on all
  /// replicas.
  bool keeps_role{false};
  bool can_bootstrap{false};  ///< `muster bootstrap` applies to this replica, which has no arbiter
};

/// Exchanges messages with other replicas over Ice (`Muster::Replica`), for the replication core.
///
/// Each connection gets its own `peer_id` and carries requests in both directions, whichever side opened it. No
/// function blocks: outgoing requests are asynchronous, and incoming messages are passed to
/// `registry::replica_runtime`.
class replica_transport final : public registry::transport, public std::enable_shared_from_this<replica_transport> {
 public:
  [[nodiscard]] static std::shared_ptr<replica_transport> make(Ice::CommunicatorPtr communicator,
                                                               replica_transport_options options, event_log& log);
  ~replica_transport() override;

  /// Sets the service that receives incoming messages. Call this before the first message can arrive. The service must
  /// outlive the communicator's adapters.
  void attach(registry::replica_runtime& runtime);
  /// Sets the handler for API requests that other replicas forward. Call it before the first message can arrive.
  void offer_routes(front_end::api::forwarder take) { routes_ = std::move(take); }
  [[nodiscard]] const front_end::api::forwarder& routes() const noexcept { return routes_; }
  /// Forwards an API request to the master, and waits for as long as the session with the master lasts. If this replica
  /// is the master or has none, the request goes to the replica that it names (`front_end::api::replica_named_by`)
  /// instead.
  void forward_route(const front_end::api::credentials& sender, const front_end::api::request& asked,
                     const front_end::api::responder& done);
  /// Sets this replica's internal endpoints, so that `discover` skips this replica.
  void set_own_proxy(const std::shared_ptr<Ice::ObjectPrx>& internal);
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> own_proxy() const;
  /// The servant of `<instance>/MusterReplica`. The caller adds it to the replica's internal object adapter.
  [[nodiscard]] std::shared_ptr<Ice::Object> servant();
  [[nodiscard]] Ice::Identity identity() const { return {"MusterReplica", options_.instance_name}; }
  /// The endpoints of the default locator, for `replication::options::locators`.
  [[nodiscard]] std::vector<std::string> configured_locators() const;
  /// Closes all connections and drops all later messages.
  void close();

  void send(replication::outgoing message) override;
  void discover(replication::search_request request) override;
  void forward(replication::peer_id master, registry::adapter_registration registration,
               registry::registration_done done) override;
  void forward(replication::peer_id master, registry::process_registration registration,
               registry::registration_done done) override;
  void shut_down(replication::peer_id slave) override;
  void inspect(replication::peer_id slave, const node::protocol::inspection& request,
               const node::protocol::inspection_done& done) override;

  // `replica_servant` calls the following functions.
  /// Returns the connection's link, and makes the link if there is none yet. Null after `close`.
  [[nodiscard]] std::shared_ptr<replica_link> link_of(const Ice::ConnectionPtr& connection);
  /// Whether the peer has identified itself as a replica in an accepted handshake.
  [[nodiscard]] bool is_replica(replication::peer_id peer) const;
  void handle_frame(const Ice::Current& request, byte_view frame);
  [[nodiscard]] registry::replica_runtime& runtime() const noexcept { return *runtime_; }
  [[nodiscard]] const replica_transport_options& options() const noexcept { return options_; }

 private:
  class search_round;
  friend class search_round;
  struct pending_question;

  replica_transport(Ice::CommunicatorPtr communicator, replica_transport_options options, event_log& log);
  void make_bidirectional_adapter();
  [[nodiscard]] std::shared_ptr<replica_link> find(replication::peer_id peer) const;
  /// Returns the link of the latest handshake with the replica `name`, or null. Ignores replicas that have no database.
  /// If the history `own` has a database, also ignores replicas with a different one.
  [[nodiscard]] std::shared_ptr<replica_link> find(const std::string& name, const lineage::history& own) const;
  void note_handshake(const replica_link& link, const replication::self_description& sender);
  /// Forwards a registration to the master. `send` starts the request. It gets the master's proxy and the callbacks for
  /// success and failure.
  template <typename Send>
  void forward(replication::peer_id master, registry::registration_done done, const Send& send);
  void handle_closed(const Ice::ConnectionPtr& connection);
  [[nodiscard]] bool is_open() const;
  [[nodiscard]] bool is_current(std::uint64_t round) const;
  /// Records that a `describe` request awaits its answer on `link`. Returns false if the link has closed, or a later
  /// search round has begun.
  [[nodiscard]] bool expect_answer(const replica_link& link, std::uint64_t round, pending_question question);
  /// Removes and returns the `describe` request that awaits the peer's answer. The result has a null `round` if no
  /// request is pending, or if the argument `round` names a search round other than the current one.
  [[nodiscard]] pending_question take_question(replication::peer_id peer, std::optional<std::uint64_t> round = {});
  [[nodiscard]] bool accepts_sender(replica_link& link, const replication::message& message,
                                    const Ice::Current& request);
  /// Tells the peer why its message is refused, if that message awaits an answer.
  void refuse(replica_link& link, const replication::message& message, const std::string& reason) const;
  /// Checks the peer's certificate against `sender`, which the peer claims to be. Returns the problem, if there is one.
  [[nodiscard]] std::optional<std::string> certificate_problem(const Ice::ConnectionPtr& connection,
                                                               const replication::self_description& sender) const;
  /// Logs that a peer has rejected this replica's `describe` request, and informs the search round. Does nothing
  /// unless such a request is pending on `link`.
  void handle_refused_question(const replica_link& link, const replication::refused& refusal);

  const Ice::CommunicatorPtr communicator_;
  const std::shared_ptr<peer_connector> connector_;
  const replica_transport_options options_;
  const bool verifies_peers_;  ///< IceSSL.VerifyPeer is not 0
  const bool requires_roles_;
  event_log& log_;
  registry::replica_runtime* runtime_{nullptr};
  front_end::api::forwarder routes_;
  /// An adapter without endpoints, which serves requests on the connections that this replica opened.
  Ice::ObjectAdapterPtr bidirectional_adapter_;

  mutable checked_mutex mutex_;  // never held while the service or a proxy is called
  std::shared_ptr<Ice::ObjectPrx> own_proxy_ MUSTER_GUARDED_BY(mutex_);
  std::unordered_map<std::uint64_t, std::shared_ptr<replica_link>> links_ MUSTER_GUARDED_BY(mutex_);
  std::unordered_map<const Ice::Connection*, std::uint64_t> peer_by_connection_ MUSTER_GUARDED_BY(mutex_);
  std::uint64_t last_peer_id_ MUSTER_GUARDED_BY(mutex_){0};
  struct handshake {
    replication::peer_id peer;
    std::string name;
    uuid database;
  };
  /// The most recent handshake of each link, newest first.
  std::vector<handshake> handshakes_ MUSTER_GUARDED_BY(mutex_);
  /// A `describe` message that waits for its answer.
  struct pending_question {
    std::shared_ptr<search_round> round{};
    std::shared_ptr<Ice::ObjectPrx> replica{};
    std::string key{};      ///< the replica's key in the round's `search_state`
    std::string address{};  ///< the address at which the replica was reached
    bool is_retry{false};
  };
  /// The number of the latest search round; earlier rounds stop sending requests.
  std::uint64_t current_round_ MUSTER_GUARDED_BY(mutex_){0};
  /// Keyed by peer id.
  std::unordered_map<std::uint64_t, pending_question> pending_questions_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string> logged_failures_ MUSTER_GUARDED_BY(mutex_);  ///< the last search round's failures
  /// The message of the refusal that was logged last, to avoid repeats.
  std::string logged_refusal_ MUSTER_GUARDED_BY(mutex_);
  bool is_closed_ MUSTER_GUARDED_BY(mutex_){false};
};

}  // namespace muster::grid::ice
