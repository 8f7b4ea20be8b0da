// A faulty node B joins the cluster properly and then sends an arbitrary frame every 50 ms. The node under test, A, may
// log warnings, but must keep its own registrations and a valid member list, and must not crash.
//
// The input is a sequence of frames. Each has a byte that selects the channel, a length byte and the payload.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/membership/message_codec.hpp"

namespace fuzz_cluster_member {
namespace {

using muster::byte_view;
using muster::bytes;
namespace cluster = muster::cluster;
namespace gossip = muster::gossip;
namespace membership = muster::membership;

constexpr std::uint64_t b_incarnation = 5;

bytes frame_from_b(cluster::channel layer, byte_view payload) {
  return cluster::encode_frame(
      {.layer = layer, .cluster = cluster::cluster_key("fuzz"), .name = "B", .incarnation = b_incarnation}, payload);
}

bytes encoded_hello() {
  return membership::encode(
      {.from = {.name = "B", .incarnation = membership::incarnation{b_incarnation}, .to = {}},
       .body = membership::hello{.purpose = membership::hello_purpose::introduce,
                                 .sequence = 1,
                                 .sender = {.cluster = "fuzz", .versions = {1, 1}, .address = "at-B", .meta = {}},
                                 .root = 0},
       .updates = {}});
}

class node_under_test {
 public:
  node_under_test() {
    cluster::options options;
    options.name = "A";
    options.cluster = "fuzz";
    options.gossip.registrations_per_origin_max = 64;
    auto core = cluster::node_core::make(options, "at-A", /*wall_clock_ms=*/1'000'000, random_, now_);
    MUSTER_INVARIANT(core.has_value(), "the options are valid");
    core_ = *std::move(core);
    MUSTER_INVARIANT(core_->add("own", own_entry_).has_value(), "the first registration is within the bounds");
    receive(cluster::channel::membership, encoded_hello());
    MUSTER_INVARIANT(core_->is_member({"B", muster::node_incarnation{b_incarnation}}),
                     "a hello makes the sender a member");
  }

  void receive(cluster::channel layer, byte_view payload) {
    now_ += std::chrono::milliseconds{50};
    core_->handle_frame(frame_from_b(layer, payload), /*authenticated_name=*/"B", now_);
    if (core_->next_deadline() <= now_) core_->handle_tick(now_);
    // A link passes on the messages about watches, so try the payload as one of them too.
    if (layer == cluster::channel::actors) {
      core_->handle_link_control({"B", muster::node_incarnation{b_incarnation}}, payload, now_);
    }
    for (int poll_count = 0; poll_count < 3; ++poll_count) (void)core_->poll_ready(now_);
  }

  void check() const {
    std::size_t own_count = 0;
    core_->registrations().for_each_entry("own", [&](const auto& origin, const auto& item) {
      own_count += origin.node.view() == "A" && item == own_entry_ ? 1U : 0U;
    });
    MUSTER_INVARIANT(own_count == 1, "no peer changes a node's registrations");
    const auto members = core_->members();
    MUSTER_INVARIANT(members->find(core_->self()) != nullptr, "a node is among its members");
  }

 private:
  muster::prng random_{1};
  muster::instant now_{std::chrono::seconds{1}};
  const gossip::entry own_entry_{gossip::shared_text{"/user/own"}, /*incarnation=*/1, gossip::shared_text{"t"}};
  std::unique_ptr<cluster::node_core> core_;
};

void run(const std::uint8_t* data, std::size_t size) {
  node_under_test node;
  byte_view rest{data, size};
  while (rest.size() >= 2) {
    const auto layer = static_cast<cluster::channel>(rest[0] % 3);
    const std::size_t length = std::min<std::size_t>(rest[1], rest.size() - 2);
    node.receive(layer, rest.subspan(2, length));
    rest = rest.subspan(2 + length);
  }
  node.check();
}

const fuzz::target registered{"cluster_member", run};

}  // namespace
}  // namespace fuzz_cluster_member
