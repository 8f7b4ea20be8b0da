#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/peers/peer_request.hpp"
#include "muster/grid/ice/replicas/replica_transport.hpp"
#include "muster/grid/ice/replicas/search_state.hpp"

namespace muster::grid::ice {

/// One search for other replicas, started by `replica_transport::discover`. Each pending request holds a reference to
/// the round. The round reports its completion to the service once no pending answer could reveal another replica, or
/// at the latest in its destructor. It is thread-safe, but callers must not hold the transport's mutex.
class replica_transport::search_round : public std::enable_shared_from_this<search_round> {
 public:
  search_round(std::shared_ptr<replica_transport> transport, replication::search_request request);
  search_round(const search_round&) = delete;
  search_round& operator=(const search_round&) = delete;
  ~search_round();

  void start();

  /// Passes a replica's answer to the service, unless `replication::judge_answer` rejects it because it comes from
  /// another grid. At the end of the round, `forget_foreign_replicas` forgets the recorded replicas whose addresses led
  /// to such a grid, except those that the configuration also names.
  void handle_answer(const pending_question& asked, replica_link& link, const replication::description& answer);
  /// Records that the peer rejects this replica's certificate, or that this replica rejects the peer's.
  void handle_rejection(const pending_question& asked, const std::string& reason);
  /// Handles a connection that closed before the answer arrived. Retries once, because the connection may have closed
  /// unnoticed while this process was suspended.
  void handle_closed(const pending_question& asked);

 private:
  using proxy = std::shared_ptr<Ice::ObjectPrx>;
  using address_origin = replication::address_origin;

  /// How this replica learned of a locator. The source decides whether this replica may connect without TLS to the
  /// replicas that the locator names.
  ///
  /// A configured locator with TLS is trusted: the operator has chosen it, and its certificate proves its identity.
  /// All other locators are untrusted. A replica whose internal endpoints all use TLS also insists on TLS for the
  /// replicas that an untrusted locator names. Otherwise an impostor could lead a slave to a false master, by listening
  /// at a client endpoint or at an address that a replica had before the grid used TLS.
  enum class source {
    configured,  ///< the default locator, or a locator that the discovery plug-in found
    recorded,    ///< the locator of a replica that this replica has met before
    reported,    ///< a locator that another locator has named
  };

  void ask_known_replica(const replication::replica_info& known);
  void ask_default_locator();
  /// At each address of `locator`, looks up the replica that runs there, and then asks that replica to describe
  /// itself. Unless `origin` is `reported`, also gets the other locators that `locator` knows, and asks them in the
  /// same way. So the search finds the master through any running replica, even through a slave.
  void ask_locator(const proxy& locator, source origin, const address_origin& way);
  /// Resolves the endpoint's host name, and keeps the round from completing meanwhile.
  void resolve(const Ice::EndpointPtr& endpoint, std::function<void(const std::vector<peer_address>&)> use);
  void handle_slow_lookup(const std::string& name);
  void ask_locator_at(const peer_address& address, const proxy& locator, source origin, address_origin way);
  void handle_locator(std::size_t number, source origin, const address_origin& way, const attempt_outcome& outcome);
  /// Asks the replica at these endpoints to describe itself, at most once a round. Returns the replica's key in
  /// `state_`.
  std::string ask_replica(const proxy& internal, const address_origin& way);
  void connect(const pending_question& question);
  void send_question(pending_question question, const peer_contact& peer);
  void give_up(const std::string& key, const unreached_peer& peer);

  /// Sends a request that `state_` does not track, and keeps the round from completing until that request finishes.
  /// `send` starts the request with the given callbacks for success and failure. `use` receives the answer.
  template <typename Answer, typename Send>
  void await(const Send& send, std::function<void(const Answer&)> use);
  /// Runs `change` under the mutex, and then completes the round if no more answers are needed.
  void update(const std::function<void()>& change);
  /// `report_rejections` passes the certificate rejections so far to the service, and `complete` passes the final
  /// results of the search.
  void report_rejections() const MUSTER_REQUIRES(mutex_);
  void complete() MUSTER_REQUIRES(mutex_);

  [[nodiscard]] proxy decode(const catalog::encoded_proxy& encoded) const;
  /// Records the published client endpoints of the replica with this key.
  void note_advertised(const std::string& key, const replication::self_description& replica);
  /// Returns `other` without its insecure endpoints if all internal endpoints of this replica use TLS. Otherwise
  /// returns `other` unchanged.
  [[nodiscard]] proxy apply_tls_requirement(const proxy& other, source origin);
  void forget_foreign_replicas(const search_state& state);
  /// Logs failures that only an operator can fix, such as a refused certificate.
  void log_if_lasting(const failed_attempt& attempt);
  /// Logs a failure, unless it already occurred in this round or the previous one. Rounds repeat until the search
  /// succeeds, so the same failure would otherwise fill the log.
  void log_once(event entry, const std::string& subject, const std::string& reason);

  const std::shared_ptr<replica_transport> transport_;
  const replication::search_request request_;
  const replication::describe& question_{request_.question};
  const std::chrono::milliseconds timeout_;
  const int timeout_ms_;

  checked_mutex mutex_;
  search_state state_ MUSTER_GUARDED_BY(mutex_){transport_->options_.can_bootstrap &&
                                                !question_.from.history.has_database()};
  /// The number of pending requests sent by `await`, plus one until `start` returns.
  std::size_t awaited_ MUSTER_GUARDED_BY(mutex_){1};
  bool is_complete_ MUSTER_GUARDED_BY(mutex_){false};
  bool has_found_master_ MUSTER_GUARDED_BY(mutex_){false};
  /// All failures of this round, including those that were not logged again.
  std::set<std::string> failures_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
