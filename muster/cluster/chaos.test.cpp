#include "muster/cluster/test_cluster.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::cluster::testing {
namespace {

using muster::testing::probe;

/// One watch, and the number of `terminated` messages that it produced.
struct watch_record {
  std::string watcher;  // the name of the watcher's process
  actor_node watcher_incarnation;
  actor_address target;
  std::size_t terminations{0};
};

/// A random scenario in which nodes start, crash, leave and are cut off. Actors register, watch each other and stop.
/// `test_cluster` checks that no node reports the same change of a registration twice.
class chaos {
 public:
  explicit chaos(std::uint64_t seed) : cluster_{seed} {
    cluster_.settings.membership.removal_timeout = seconds{5};
    // A watch ends if the target's node is still unknown after this timeout. That must not happen during the faults.
    cluster_.settings.unknown_node_timeout = minutes{5};
    for (std::size_t i = 0; i < node_count; ++i) start(test_cluster::name_of(i));
  }

  void run_faults(std::size_t steps) {
    for (std::size_t i = 0; i < steps; ++i) {
      take_random_step();
      cluster_.run(milliseconds{static_cast<std::int64_t>(random(200))});
    }
  }

  /// Ends the faults and restarts the stopped nodes.
  void end_faults() {
    cluster_.network.link_faults = {};
    cluster_.network.heal_all();
    cluster_.run(cluster_.settings.membership.leave_timeout + seconds{1});  // lets pending leaves finish
    for (std::size_t i = 0; i < node_count; ++i) {
      const auto name = test_cluster::name_of(i);
      if (cluster_.is_running(name) && cluster_.at(name).last_phase == phase::ended) cluster_.kill(name);
      if (!cluster_.is_running(name)) start(name);
    }
  }

  void expect_equal_registrations(std::uint64_t seed) {
    EXPECT_TRUE(
        cluster_.run_until([&] { return cluster_.all_joined() && cluster_.all_see_same_registrations(); }, minutes{3}))
        << "seed " << seed;
    // Exactly the registrations of the running processes must be visible.
    std::multiset<std::string> expected_keys;
    for (const auto& [name, keys] : registered_) {
      if (cluster_.is_running(name)) expected_keys.insert(keys.begin(), keys.end());
    }
    for (const auto& name : cluster_.running()) {
      EXPECT_EQ(cluster_.view_of(name).reachable_keys(), expected_keys) << name << ", seed " << seed;
    }
    // Equal registrations do not imply equal root hashes: the hash covers how many changes each node has made. If A has
    // added a key and removed it again, B may not have heard of either change yet. Give gossip time to repair that.
    cluster_.run(seconds{20});
    const auto root = cluster_.inspect("A", [](const node_core& core) { return core.registrations().root_hash(); });
    for (const auto& name : cluster_.running()) {
      EXPECT_EQ(cluster_.inspect(name, [](const node_core& core) { return core.registrations().root_hash(); }), root);
    }
  }

  /// A live watcher must have received exactly one `terminated` if its target is dead, and none otherwise.
  void expect_correct_terminations(std::uint64_t seed) {
    cluster_.run(cluster_.settings.unknown_node_timeout + seconds{5});
    for (const auto& watch : watches_) {
      if (!cluster_.is_running(watch->watcher) || incarnations_.at(watch->watcher) != watch->watcher_incarnation) {
        continue;
      }
      const auto& target_node = watch->target.node.name;
      const bool is_alive = cluster_.is_running(target_node) &&
                            cluster_.at(target_node).handle->self() == watch->target.node &&
                            !cluster_.system(target_node).resolve(watch->target)->is_stopped();
      EXPECT_EQ(watch->terminations, is_alive ? 0U : 1U)
          << watch->watcher << " watches " << to_string(watch->target) << ", seed " << seed;
    }
  }

  [[nodiscard]] test_cluster& cluster() noexcept { return cluster_; }

 private:
  static constexpr std::size_t node_count = 5;

  std::uint64_t random(std::uint64_t bound) { return cluster_.random().below(bound); }
  std::string random_node() { return test_cluster::name_of(random(node_count)); }

  void start(const std::string& name) {
    registered_[name].clear();
    leaving_.erase(name);
    cluster_.start(name, /*seeds=*/{"A", "B", "C"});
    incarnations_[name] = cluster_.at(name).handle->self();
  }

  void take_random_step() {
    const auto name = random_node();
    const bool is_active =
        cluster_.is_running(name) && cluster_.at(name).last_phase != phase::ended && !leaving_.contains(name);
    switch (random(12)) {
      case 0: {
        // After a quiet kill, the node's peers do not see their connections break.
        if (cluster_.is_running(name)) cluster_.kill(name, /*quietly=*/random(2) == 0);
        return;
      }
      case 1:
      case 2: {
        if (!is_active) {
          if (cluster_.is_running(name)) cluster_.kill(name);
          start(name);
        }
        return;
      }
      case 3: {
        if (const auto other = random_node(); other != name) {
          cluster_.network.cut(test_cluster::address_of(name), test_cluster::address_of(other));
        }
        return;
      }
      case 4: cluster_.network.heal_all(); return;
      case 5: {
        cluster_.network.link_faults = {.lost_percent = random(20),
                                        .duplicated_percent = random(20),
                                        .delay_max = milliseconds{static_cast<std::int64_t>(1 + random(30))},
                                        .in_order = random(2) == 0};
        return;
      }
      case 6: {
        if (is_active && random(4) == 0) {
          leaving_.insert(name);
          cluster_.leave(name);
        }
        return;
      }
      case 7:
      case 8: {
        if (!is_active) return;
        const auto key = fmt::format("{} {}", name, ++key_count_);
        registered_[name].insert(key);
        cluster_.add(name, key);
        return;
      }
      case 9: {
        if (!is_active || registered_[name].empty()) return;
        cluster_.remove(name, *registered_[name].begin());
        registered_[name].erase(registered_[name].begin());
        return;
      }
      case 10: {
        const auto other = random_node();
        if (is_active && other != name && cluster_.is_running(other)) watch(name, other);
        return;
      }
      default: {
        if (is_active && !targets_[name].empty()) {
          cluster_.system(name).stop(cluster_.system(name).find(targets_[name].back()));
          targets_[name].pop_back();
        }
        return;
      }
    }
  }

  void watch(const std::string& watcher, const std::string& target_node) {
    const probe<test_message> target{cluster_.system(target_node)};
    targets_[target_node].push_back(target.ref().path());
    const auto record =
        std::make_shared<watch_record>(watch_record{watcher, incarnations_[watcher], target.ref().address()});
    watches_.push_back(record);
    const auto remote = cluster_.remote_ref_to(watcher, target.ref());
    cluster_.system(watcher)
        .spawn<std::variant<int, terminated>>(spawn_options{},
                                              [record, remote](actor_context<std::variant<int, terminated>>& self,
                                                               const std::variant<int, terminated>& message) {
                                                if (std::holds_alternative<int>(message)) self.watch(remote);
                                                if (std::holds_alternative<terminated>(message)) ++record->terminations;
                                              })
        .tell(1);  // any int makes the actor start its watch
  }

  test_cluster cluster_;
  std::map<std::string, std::set<std::string>> registered_;
  std::map<std::string, actor_node> incarnations_;
  std::set<std::string> leaving_;
  std::map<std::string, std::vector<std::string>> targets_;
  std::vector<std::shared_ptr<watch_record>> watches_;
  std::size_t key_count_{0};
};

TEST(chaos, ends_with_equal_registrations_and_correct_watch_notifications) {
  constexpr std::uint64_t seeds = tests::sanitized ? 4 : 30;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    chaos scenario{seed};
    scenario.run_faults(150);
    scenario.end_faults();
    scenario.expect_equal_registrations(seed);
    scenario.expect_correct_terminations(seed);
    if (::testing::Test::HasFailure()) return;
  }
}

TEST(chaos, is_deterministic_for_a_given_seed) {
  const auto run = [](std::uint64_t seed) {
    chaos scenario{seed};
    scenario.run_faults(60);
    return std::pair{scenario.cluster().network.frames, scenario.cluster().network.sent_bytes};
  };
  EXPECT_EQ(run(7), run(7));
  EXPECT_NE(run(7), run(8));
}

}  // namespace
}  // namespace muster::cluster::testing
