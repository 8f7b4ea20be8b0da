#include "bench/receptionist/muster_node.hpp"

#include <condition_variable>
#include <future>
#include <mutex>

#include "bench/tls.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/muster.hpp"

namespace muster::bench {

namespace {

/// The number of reachable members, as reported by the node.
class reachable_count {
 public:
  void put(std::size_t count) {
    {
      const std::lock_guard lock{mutex_};
      count_ = count;
    }
    changed_.notify_all();
  }
  void await(std::size_t count) {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [&] { return count_ == count; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::size_t count_{1};
};

std::shared_ptr<cluster::node> join(actor_system& system, const muster_node_options& settings) {
  if (settings.listen.empty() && !settings.is_guest) return nullptr;
  cluster::join_options options;
  options.name = settings.name;
  options.listen = settings.listen;
  options.guest = settings.is_guest;
  options.seeds = settings.seeds;
  options.keep_majority = settings.keep_majority;
  options.more.membership.majority_delay = muster_node_options::majority_delay;
  if (!settings.tls_directory.empty()) {
    for (const auto& [key, value] : tls_properties(settings.tls_directory)) options.properties[key] = value;
  }
  return cluster::join(system, options);
}

}  // namespace

struct muster_node::parts {
  explicit parts(const muster_node_options& settings)
      : system{"bench",
               {.runs_on =
                    os::actor_pool::make({.spin = settings.should_spin ? muster_node_options::spin_time : duration{0}})
                        .value()}},
        node{join(system, settings)},
        services{receptionist::start(system, node)} {
    if (!node) return;
    node->subscribe(
        system.spawn<cluster::member_news>("members", [reachable = reachable](const cluster::member_news& news) {
          std::size_t count = 0;
          for (const auto& member : news.now->members) count += member.is_reachable ? 1 : 0;
          reachable->put(count);
        }));
  }

  actor_system system;
  std::shared_ptr<reachable_count> reachable = std::make_shared<reachable_count>();
  std::shared_ptr<cluster::node> node;
  receptionist::handle services;
};

muster_node::muster_node(const muster_node_options& settings) : parts_{std::make_unique<parts>(settings)} {}
muster_node::~muster_node() = default;

actor_system& muster_node::system() noexcept { return parts_->system; }
const std::shared_ptr<cluster::node>& muster_node::node() const noexcept { return parts_->node; }
const receptionist::handle& muster_node::services() const noexcept { return parts_->services; }
void muster_node::await_members(std::size_t count) {
  if (parts_->node) parts_->reachable->await(count);
}

traffic muster_node::sent() const {
  if (!parts_->node) return {};
  std::promise<traffic> promise;
  parts_->node->inspect([&](const cluster::node_core& core) {
    const auto counters = core.counters();
    promise.set_value({.frames_sent = counters.frames_sent,
                       .bytes_sent = counters.bytes_sent,
                       .gossip_bytes_sent = counters.gossip_bytes_sent});
  });
  return promise.get_future().get();
}

}  // namespace muster::bench
