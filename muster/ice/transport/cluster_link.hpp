#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <Ice/Ice.h>
#include <Muster/Cluster.h>

#include "muster/base/mutex.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/net/link_context.hpp"

namespace muster::ice {

/// The bytes added to the size of each frame in flight, to account for the objects that Ice allocates for it. A frame
/// counts as "in flight" from when `cluster_link::send` accepts it until it is written to the socket or lost.
inline constexpr std::size_t flight_overhead_bytes = cluster::transport_overhead_bytes_max;

/// The connection to one address for one `cluster::channel` (a kind of traffic), and the frames queued for it.
///
/// A link connects and reconnects on demand. Frames queue meanwhile, up to `in_flight_bytes_max`. One thread at a time
/// passes them to Ice, in order and without holding a lock. Thread-safe. Internal to this directory.
class cluster_link final : public std::enable_shared_from_this<cluster_link> {
 public:
  /// `endpoints` is `address` in canonical form. `on_idle` is called when a connection ends with no frames queued.
  cluster_link(std::shared_ptr<net::link_context> context, Ice::CommunicatorPtr communicator, std::string address,
               std::string_view endpoints, std::size_t in_flight_bytes_max,
               std::function<void(const std::shared_ptr<cluster_link>&)> on_idle);

  /// The result of `send`. `refused` means that the frame would exceed `in_flight_bytes_max`. `retired` means that the
  /// caller must create a new link; see `try_retire`.
  enum class send_result : std::uint8_t { accepted, refused, retired };
  [[nodiscard]] send_result send(const cluster::shared_frame& frame);
  [[nodiscard]] std::size_t in_flight_bytes() const noexcept { return in_flight_bytes_; }
  [[nodiscard]] const std::string& address() const noexcept { return address_; }

  /// Closes the connection if it leads back to this process, or if the peer's certificate lacks the expected node's
  /// name. Call this after `cluster::transport::expect` has declared which node that is.
  void check_expected_node();
  /// Retires the link if it has no connection and no queued frames. A retired link never accepts frames again, so
  /// its owner can remove it.
  [[nodiscard]] bool try_retire();
  /// Stops accepting frames, sends the queued ones, and closes the connection gracefully.
  void close();
  /// Drops the connection to an unresponsive node. The next frame reconnects.
  void disconnect();
  /// Connects in advance, without waiting for a frame. Does nothing if already connected or connecting.
  void connect_if_idle();
  /// Aborts the connection and drops the unsent frames. Call this only after `close`.
  void abort();

 private:
  enum class state : std::uint8_t { idle, connecting, open };
  enum class close_reason : std::uint8_t {
    none,
    silent,       ///< the peer's heartbeats have stopped, or `disconnect` was called
    misnamed,     ///< the peer's certificate lacks the expected name
    own_address,  ///< the address leads back to this process
  };

  /// The state of one attempt to connect. The link tries the endpoints itself, because Ice would report only the last
  /// endpoint's failure.
  struct dial {
    cluster::dial_plan plan;
    std::string reason{};              ///< the first failure, as text for the log
    std::optional<error> rejection{};  ///< set if either side has rejected the other's certificate
  };

  void connect();
  void try_next_endpoint(const std::shared_ptr<dial>& attempt);
  void handle_endpoint_failed(const std::shared_ptr<dial>& attempt, cluster::dial_plan::failure kind,
                              std::string reason);
  void handle_connected(const std::shared_ptr<dial>& attempt, std::size_t endpoint,
                        const Ice::ConnectionPtr& connection);
  void handle_not_connected(const dial& attempt);
  void handle_closed(const Ice::ConnectionPtr& connection);
  void send_queued_frames();
  void transmit(Muster::ClusterNodePrx& proxy, const cluster::shared_frame& frame);
  void release_in_flight(std::size_t frame_bytes) noexcept;
  void count_all_lost(const std::deque<cluster::shared_frame>& frames);
  void count_lost(const cluster::shared_frame& frame);
  [[nodiscard]] bool leads_to_self(const Ice::ConnectionPtr& connection) const;
  /// Returns `own_address` or `misnamed` if the connection does not lead to the node `expected_name`, otherwise `none`.
  [[nodiscard]] close_reason reason_to_reject(const std::string& expected_name) const MUSTER_REQUIRES(mutex_);
  /// Logs the reason and closes the connection.
  void reject(const Ice::ConnectionPtr& connection, close_reason reason, const std::string& peer_name,
              const std::string& expected_name);
  void handle_connection_ended(bool is_closing);
  [[nodiscard]] bool is_heartbeat_overdue() const;

  const std::shared_ptr<net::link_context> context_;
  const Ice::CommunicatorPtr communicator_;
  const std::string address_;
  const std::vector<config::endpoint_text> endpoints_;
  const std::size_t in_flight_bytes_max_;
  const std::function<void(const std::shared_ptr<cluster_link>&)> on_idle_;

  std::atomic<std::size_t> in_flight_bytes_{0};
  std::atomic<instant::rep> last_heartbeat_{0};

  mutable checked_mutex mutex_;  // never held while calling Ice or the `cluster::transport_receiver`
  state state_ MUSTER_GUARDED_BY(mutex_){state::idle};
  // Why this side is closing the current connection.
  close_reason close_reason_ MUSTER_GUARDED_BY(mutex_){close_reason::none};
  bool is_sending_ MUSTER_GUARDED_BY(mutex_){false};
  bool is_closing_ MUSTER_GUARDED_BY(mutex_){false};
  bool is_retired_ MUSTER_GUARDED_BY(mutex_){false};
  std::deque<cluster::shared_frame> queue_ MUSTER_GUARDED_BY(mutex_);
  Ice::ConnectionPtr connection_ MUSTER_GUARDED_BY(mutex_);
  std::shared_ptr<Muster::ClusterNodePrx> proxy_ MUSTER_GUARDED_BY(mutex_);
  std::string peer_name_ MUSTER_GUARDED_BY(mutex_);
  std::size_t endpoint_ MUSTER_GUARDED_BY(mutex_){0};     // which of the address's endpoints the connection uses
  bool is_own_address_ MUSTER_GUARDED_BY(mutex_){false};  // the connection leads back to this process
};

}  // namespace muster::ice
