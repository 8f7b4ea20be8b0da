#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "muster/cluster/transport.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/peers/shared_addresses.hpp"

namespace muster::sim::peers {

/// A simulated network that is as unreliable as `cluster::transport` allows. It delays, loses, duplicates and reorders
/// frames, and it reports broken and refused connections late or never.
class network {
 public:
  /// Receives the frames and connection events that arrive at running processes.
  class receiver {
   public:
    virtual ~receiver() = default;
    virtual void deliver(node_index host, const cluster::shared_frame& frame) = 0;
    virtual void connection_lost(node_index host, node_index to) = 0;
    virtual void connection_refused(node_index host, node_index to) = 0;
  };

  struct options {
    std::size_t hosts{0};
    /// If true, a channel behaves like TCP: frames keep their order and are lost with the connection. Otherwise frames
    /// are independent, and a frame sent before its receiver restarted may reach the new process.
    bool keeps_order{false};
    std::uint32_t disconnects_reported_percent{100};  ///< how often a broken or refused connection is reported
    shared_addresses::options sharing{};
  };

  network(const options& settings, scheduler& clock, prng& random, receiver& destination)
      : options_{settings},
        clock_{clock},
        random_{random},
        receiver_{destination},
        links_{settings.hosts, random},
        addresses_{settings.sharing},
        hosts_(settings.hosts) {}

  [[nodiscard]] links& all_links() noexcept { return links_; }
  [[nodiscard]] shared_addresses& addresses() noexcept { return addresses_; }

  void process_started(node_index host);
  /// If `host_answers` is false, the host is down too: peers see silence instead of broken and refused connections.
  void process_ended(node_index host, bool host_answers);
  void send(node_index from, node_index to, cluster::channel channel, cluster::shared_frame frame);
  /// Simulates a connection reset, which both ends may notice.
  void break_connection(node_index from, node_index to);
  /// From now on, broken and refused connections are always reported.
  void always_report_disconnects() noexcept { options_.disconnects_reported_percent = 100; }

 private:
  struct host_state {
    std::uint64_t process_id{0};  ///< the number of the running process; 0 if there is none
    bool is_host_up{true};
    std::set<node_index> connected;  ///< the peers whose frames have reached this process
  };

  /// Only the process `process_id` may receive the frame. If that id is 0, any process on host `to` may.
  void arrive(node_index from, node_index to, std::uint64_t process_id, const cluster::shared_frame& frame);
  /// With shared addresses: the frame cannot reach `to` at that host's own endpoint.
  void try_shared_endpoint(node_index from, node_index to, shared_addresses::failure at_own_endpoint,
                           const cluster::shared_frame& frame);
  void report_lost(node_index observer, node_index peer);
  void report_refused(node_index observer, node_index peer);

  options options_;
  scheduler& clock_;
  prng& random_;
  receiver& receiver_;
  links links_;
  shared_addresses addresses_;
  std::vector<host_state> hosts_;
  std::uint64_t last_process_id_{0};
  std::map<std::tuple<node_index, node_index, cluster::channel>, instant> last_arrivals_;
};

}  // namespace muster::sim::peers
