#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/runtime/join_plan.hpp"

namespace muster::cluster {

/// Wraps a transport so that a seed (an endpoint through which to join the cluster) may have a host name. A frame for
/// such a seed goes to all IP addresses of the host. If one of them is this node's own, the node gets the frame back,
/// and so learns that it is a seed. The name is resolved in the background for each send, so a new or changed DNS
/// record is picked up. Other frames pass through unchanged.
///
/// If a lookup fails or is slow, a hello goes to the name's last addresses, with a request that only this node's
/// cluster may answer. If the name has never resolved, it goes to the members that were lost last instead, because one
/// of them may be that seed. Any thread may use this transport. Internal to this folder.
class named_seeds final : public transport, public std::enable_shared_from_this<named_seeds> {
 public:
  using lookup_done = os::name_resolver::handler;
  /// Resolves a host name, and must not block. It calls `on_done` on any thread, within `lookup_timeout`.
  using lookup = std::function<void(const std::string& host, lookup_done on_done)>;

  /// `all_seeds` are the node's configured seeds, including those without a name. `guard` may be null.
  named_seeds(std::shared_ptr<event_log> log, std::shared_ptr<transport> inner, std::vector<seed_name> seed_names,
              lookup look_up, std::vector<std::string> all_seeds = {}, std::shared_ptr<join_guard> guard = {});

  [[nodiscard]] result<std::string> start(std::shared_ptr<transport_receiver> receiver) override;
  void stop() override;
  [[nodiscard]] send_outcome send(const std::string& address, channel channel, const shared_frame& frame) override;
  [[nodiscard]] send_outcome enqueue(const std::string& address, channel channel, const shared_frame& frame) override;
  void flush(const std::string& address, channel channel) override { inner_->flush(address, channel); }
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address, channel channel) const override {
    return inner_->in_flight_bytes(address, channel);
  }
  void connect(const std::string& address, channel channel) override { inner_->connect(address, channel); }
  void disconnect(const std::string& address) override;
  void expect(const std::string& address, std::string_view name) override;

 private:
  struct name_state {
    seed_name name;
    bool was_looked_up{false};
    bool has_warned{false};
  };

  /// Sends a frame once the host in `address` is resolved. Returns false instead if `address` needs no lookup.
  [[nodiscard]] bool send_after_lookup(const std::string& address, channel channel, const shared_frame& frame);
  void handle_resolved(const std::string& address, const os::resolution& found, channel channel, shared_frame frame);
  /// Records that the member at `address`, if there is one, has left or is unreachable.
  void note_lost(const std::string& address) MUSTER_REQUIRES(mutex_);
  /// Records this node's own addresses, so that it sends no frames to itself.
  void add_own_addresses(const config::endpoint_text& endpoint);

  const std::shared_ptr<event_log> log_;  // declared first, so that it outlives `inner_`, which writes to it
  const std::shared_ptr<transport> inner_;
  const lookup look_up_;
  const std::vector<std::string> all_seeds_;
  const std::shared_ptr<join_guard> guard_;
  mutable checked_mutex mutex_;  // never held during a call to another object
  std::map<std::string, name_state, std::less<>> seeds_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string, std::less<>> own_addresses_ MUSTER_GUARDED_BY(mutex_);
  /// The members' addresses. One may equal a seed, such as "tcp -h node-a -p 4070". Frames for that address are then
  /// meant for that one member, so they pass through unchanged.
  std::set<std::string, std::less<>> members_ MUSTER_GUARDED_BY(mutex_);
  std::vector<std::string> lost_members_ MUSTER_GUARDED_BY(mutex_);  ///< their addresses, with the latest at the end
  std::shared_ptr<transport_receiver> receiver_ MUSTER_GUARDED_BY(mutex_);  ///< null unless the transport runs
};

}  // namespace muster::cluster
