#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/guarded.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster {

/// Wraps a transport so that one seed stands for a list of addresses that changes, such as the copies of a service. A
/// frame for that seed goes to a few of the listed nodes that are no members, and the next frame to the next few. A
/// node never stops calling a seed that is no member, so clusters that have formed apart become one. If the node is
/// listed itself, it gets the frame back, and so learns that it may start the cluster. Other frames pass through.
class listed_seeds final : public transport {
 public:
  static constexpr std::size_t targets_max = 4;

  /// These run in the node's actor, and must not block.
  struct source {
    std::string seed;  ///< as in `options::seeds`
    /// Returns the current list. If this node is listed, it appears as `own_address`.
    std::function<std::vector<std::string>(const std::string& own_address)> list;
    /// The ways in which the list may name a member with this address.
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
  [[nodiscard]] bool has_room(const std::string& address, channel channel, std::size_t frame_bytes) const override {
    return inner_->has_room(address, channel, frame_bytes);
  }
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address, channel channel) const override {
    return inner_->in_flight_bytes(address, channel);
  }
  void connect(const std::string& address, channel channel) override { inner_->connect(address, channel); }
  void disconnect(const std::string& address) override { inner_->disconnect(address); }
  void expect(const std::string& address, std::string_view name) override;

 private:
  struct state {
    std::string own_address;
    std::shared_ptr<transport_receiver> receiver;             ///< null unless the transport runs
    std::map<std::string, std::vector<std::string>> members;  ///< `names_of` by address
    std::set<std::string> called;                             ///< the inner transport may have connections to these
    std::string last_target;
  };
  struct round {
    std::vector<std::string> targets;
    std::vector<std::string> finished;  ///< were called earlier, and are now members or gone
  };

  send_outcome send_to_listed(channel channel, const shared_frame& frame);
  [[nodiscard]] static round plan_round(state& now, std::set<std::string> strangers);

  const std::shared_ptr<transport> inner_;
  const source source_;
  actor_kernel::guarded<state> state_;
};

}  // namespace muster::cluster
