#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/cluster/dial_plan.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/net/own_certificate.hpp"
#include "muster/net/transport_options.hpp"

namespace muster::net {

inline constexpr duration certificate_check_interval = std::chrono::seconds{1};

/// Forwards the `handle_*` calls to a `transport_receiver`. `close` waits for the calls that are running, and the gate
/// drops all later calls. While the receiver handles a call, it may call `handle_*` again, but must not call `close`.
class receiver_gate {
 public:
  void open(std::shared_ptr<cluster::transport_receiver> receiver);
  void close();

  void handle_frame(bytes content, std::string_view authenticated_name) const;
  /// Forwards the frames of one connection. Returns true if the receiver wants reading to pause (backpressure).
  [[nodiscard]] bool handle_frames(std::vector<bytes> frames, std::string_view authenticated_name) const;
  void handle_guest_connection_frames(std::string_view connection, std::vector<bytes> frames,
                                      std::string_view authenticated_name) const;
  void handle_guest_connection_ended(std::string_view connection, std::string_view reason) const;
  void handle_connection_lost(std::string_view address) const;
  void handle_connection_refused(std::string_view address) const;
  void handle_connection_accepted(std::string_view address) const;

 private:
  /// Calls `function(receiver)`, unless this object is closed.
  template <typename Function>
  void with_receiver(Function&& function) const;

  mutable checked_mutex mutex_;  // no other lock is taken while this one is held
  mutable std::condition_variable calls_done_;
  mutable std::size_t running_calls_ MUSTER_GUARDED_BY(mutex_){0};
  std::shared_ptr<cluster::transport_receiver> receiver_ MUSTER_GUARDED_BY(mutex_);
};

/// The state shared by a transport's connections. Thread-safe. Internal to this directory and to Ice's transport.
struct link_context {
  /// The thread-safe form of `transport_counters`, which documents the fields.
  struct atomic_counters {
    std::atomic<std::uint64_t> connections{0};
    std::atomic<std::uint64_t> refused{0};
    std::atomic<std::uint64_t> lost{0};
    std::atomic<std::uint64_t> oversized{0};
    std::atomic<std::uint64_t> unusable_addresses{0};
    std::atomic<std::uint64_t> unnamed{0};
    std::atomic<std::uint64_t> misnamed{0};
    std::atomic<std::uint64_t> heartbeats{0};

    [[nodiscard]] transport_counters snapshot() const noexcept {
      return {connections, refused, lost, oversized, unusable_addresses, unnamed, misnamed, heartbeats};
    }
  };
  struct listener {
    std::string host;
    int port{0};
  };

  link_context(event_log& sink, std::function<instant()> clock) : log{sink}, now{std::move(clock)} {}

  /// The name of the node that should answer at this address, as set by `expect`; empty if none is set.
  [[nodiscard]] std::string expected_name_at(const std::string& address) const;
  /// Records that the node `name` should answer at this address. An empty name clears the record.
  void expect(const std::string& address, std::string_view name);
  /// Whether `expect` has cleared the name at this address, which means that the node has left the cluster or was
  /// removed. If such a node refuses a connection, that is not worth logging.
  [[nodiscard]] bool has_departed(const std::string& address) const;

  /// Plans an attempt to connect to `address`, which consists of `endpoints`.
  [[nodiscard]] cluster::dial_plan plan_dial(const std::string& address,
                                             const std::vector<config::endpoint_text>& endpoints) const;
  /// Records that the endpoint with this index has accepted a connection, and that the peer there may be the expected
  /// node. Call it before sending a frame on the connection. After `expect`, call it again for each open connection.
  void record_accepted(const std::string& address, std::size_t endpoint);
  /// Whether a connection to `address` has certainly reached a process other than the expected node. Logs why.
  /// `peer_name` is the name in the peer's certificate.
  [[nodiscard]] bool is_wrong_peer(const std::string& address, bool is_this_process, std::string_view peer_name);

  /// Logs only the first failure for each address. After `clear_failure(address)`, the next failure is logged again.
  /// `message` states the consequence and the remedy. Its default describes a failed attempt to connect.
  void log_failure(std::string_view event_name, const std::string& address, std::string_view reason,
                   std::string_view message =
                       "this node cannot connect to the address; if this persists, check the address, the firewall, "
                       "and that the other node is running");
  void clear_failure(const std::string& address);

  /// Checks an address that came from another node. Counts and logs one that is malformed or differs in its use of TLS.
  [[nodiscard]] std::optional<cluster_address> usable_address(const std::string& address);
  /// Whether a connection from `local_host` to `remote` ends at this process. Both hosts are numeric.
  [[nodiscard]] bool leads_to_self(const listener& remote, const std::string& local_host) const;
  void report_own_address(const std::string& address, std::string_view expected_name);
  void report_misnamed(const std::string& address, std::string_view peer_name, std::string_view expected_name);
  /// Counts a frame from a peer whose certificate has no name, and logs the first one. The caller must drop the frame,
  /// because the receiver skips its check of the sender if there is no name.
  void report_unnamed();

  // These functions use the optional `join_guard`, which keeps a node with certificate errors from forming a second
  // cluster.
  void report_dialed(const std::string& address, const result<void>& outcome) const;
  /// Checks this node's certificate, and passes the result to `join_guard`. A transport with TLS calls this when it
  /// starts, and then every `certificate_check_interval`.
  void check_own_certificate(ssl_ctx_st* context);
  [[nodiscard]] bool must_appear_absent() const { return join_guard && join_guard->must_appear_absent(); }

  /// These two functions increment and decrement the count of open and opening connections.
  void add_connection();
  void remove_connection();
  /// Waits until no connection is open or opening. Returns false on timeout.
  [[nodiscard]] bool wait_until_idle(std::chrono::milliseconds timeout);

  event_log& log;
  const std::function<instant()> now;
  bool is_secure{false};            ///< whether the connections use TLS
  std::vector<listener> listeners;  ///< where this process listens; set before the first connection
  std::size_t frame_bytes_max{0};
  duration silence_timeout{};  ///< how long a connection may go without a heartbeat
  std::shared_ptr<cluster::join_guard> join_guard;
  std::optional<own_certificate> certificate;  ///< empty without TLS
  receiver_gate receiver;
  atomic_counters counters;
  std::atomic<bool> is_stopped{false};

 private:
  mutable checked_mutex mutex_;  // no other lock is taken while this one is held
  std::unordered_map<std::string, std::string> expected_names_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string, std::less<>> departed_ MUSTER_GUARDED_BY(mutex_);
  /// For each address, the indexes of the endpoints that have accepted a connection. Holds only addresses that are in
  /// `expected_names_` or `departed_`.
  std::unordered_map<std::string, std::set<std::size_t>> accepted_endpoints_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string, std::less<>> logged_failures_ MUSTER_GUARDED_BY(mutex_);
  std::size_t connection_count_ MUSTER_GUARDED_BY(mutex_){0};
  std::condition_variable idle_;
};

}  // namespace muster::net
