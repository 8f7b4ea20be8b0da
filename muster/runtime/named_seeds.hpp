#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/runtime/join_plan.hpp"

namespace muster::cluster {

/// Wraps a transport so that a seed (an endpoint through which to join the cluster) may have a host name. A frame for
/// such a seed goes to all IP addresses of the host, except this node's own. If the host is this node alone, the node
/// gets the frame back, and so learns that it may start the cluster. The name is resolved in the background for each
/// send, so a new or changed DNS record is picked up. While DNS is slow or down, the frames go to the name's last
/// addresses. Other frames pass through unchanged. Any thread may use this transport. Internal to this folder.
class named_seeds final : public transport, public std::enable_shared_from_this<named_seeds> {
 public:
  using lookup_done = os::name_resolver::handler;
  /// Resolves a host name, and must not block. It may call `on_done` on any thread, or not at all.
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
  void disconnect(const std::string& address) override { inner_->disconnect(address); }
  void expect(const std::string& address, std::string_view name) override;

 private:
  struct name_state {
    seed_name name;
    /// True if a member's own address is this seed's endpoint, such as "tcp -h node-a -p 4070". Frames for that address
    /// are then meant for that one member, so they pass through unchanged. Set by `expect`.
    bool is_member{false};
    bool is_resolving{false};
    bool was_looked_up{false};
    bool has_warned{false};
    std::vector<std::pair<channel, shared_frame>> waiting_frames{};
  };

  /// Queues a frame until the host in `address` is resolved. Returns false instead if `address` needs no lookup.
  [[nodiscard]] bool queue_for_lookup(const std::string& address, channel channel, const shared_frame& frame);
  void handle_resolved(const std::string& address, const os::resolution& found);
  /// Records this node's own addresses, so that it sends no frames to itself.
  void add_own_addresses(const std::string& address);

  const std::shared_ptr<event_log> log_;  // declared first, so that it outlives `inner_`, which writes to it
  const std::shared_ptr<transport> inner_;
  const lookup look_up_;
  const std::vector<std::string> all_seeds_;
  const std::shared_ptr<join_guard> guard_;
  mutable std::mutex mutex_;  // never held during a call to another object
  std::map<std::string, name_state, std::less<>> seeds_;
  std::set<std::string, std::less<>> own_addresses_;
  std::shared_ptr<transport_receiver> receiver_;
  bool is_stopped_{false};
};

}  // namespace muster::cluster
