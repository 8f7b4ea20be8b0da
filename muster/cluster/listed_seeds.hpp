#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster {

/// Wraps a transport so that one seed stands for a changing list of addresses, such as the instances of a service. Each
/// frame for that seed goes to a few of the listed nodes that are not members yet, in rotation. Other frames pass
/// through unchanged.
///
/// A node never stops calling a seed that is not a member, so clusters that have formed separately eventually merge. If
/// the node itself is listed, it receives its own frame, and so learns that it may start the cluster.
class listed_seeds final : public transport {
 public:
  static constexpr std::size_t targets_max = 4;

  /// Supplies the list of addresses that the seed stands for. Its functions run in the node's actor, and must not
  /// block.
  struct source {
    std::string seed;  ///< the entry of `options::seeds` that stands for the list
    /// Returns the current list. If this node is listed, it appears as `own_address`.
    std::function<std::vector<std::string>(const std::string& own_address)> list;
    /// Returns all addresses under which the member at `address` may appear in the list.
    std::function<std::vector<std::string>(const std::string& address)> names_of;
  };

  listed_seeds(std::shared_ptr<transport> inner, source from) : inner_{std::move(inner)}, source_{std::move(from)} {}

  [[nodiscard]] result<std::string> start(std::shared_ptr<transport_receiver> receiver) override;
  void stop() override;
  [[nodiscard]] send_outcome send(const std::string& address, channel channel, const shared_frame& frame) override {
    return address == source_.seed ? send_to_listed(channel, frame) : inner_->send(address, channel, frame);
  }
  [[nodiscard]] send_outcome enqueue(const std::string& address, channel channel, const shared_frame& frame) override {
    return address == source_.seed ? send_to_listed(channel, frame) : inner_->enqueue(address, channel, frame);
  }
  void flush(const std::string& address, channel channel) override { inner_->flush(address, channel); }
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address, channel channel) const override {
    return inner_->in_flight_bytes(address, channel);
  }
  void connect(const std::string& address, channel channel) override { inner_->connect(address, channel); }
  void disconnect(const std::string& address) override { inner_->disconnect(address); }
  void expect(const std::string& address, std::string_view name) override;

 private:
  struct state {
    std::string own_address;
    std::shared_ptr<transport_receiver> receiver;  ///< null unless the transport runs
    /// For each member's address, the addresses under which that member may be listed.
    std::map<std::string, std::vector<std::string>> members;
    std::set<std::string> called;  ///< the addresses to which the inner transport may have connections
    std::string last_target;
  };
  struct round {
    std::vector<std::string> targets;
    /// Addresses to disconnect: they now belong to members, or are no longer listed.
    std::vector<std::string> finished;
  };

  send_outcome send_to_listed(channel channel, const shared_frame& frame);
  [[nodiscard]] static round plan_round(state& now, std::set<std::string> non_members);

  const std::shared_ptr<transport> inner_;
  const source source_;
  actor_kernel::guarded<state> state_;
};

}  // namespace muster::cluster
