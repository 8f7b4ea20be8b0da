#include "muster/cluster/test_cluster.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::cluster::testing {
namespace {

using muster::testing::probe;

/// One watch, and the number of `terminated` messages that it produced.
struct expected_watch {
  std::string watcher;  // the name of the watcher's process
  actor_node watcher_incarnation;
  actor_address target;
  std::size_t terminations{0};
};

/// A random scenario in which nodes start, crash, leave and are cut off. Actors register, watch each other and stop.
/// `test_cluster` checks every notification.
class chaos {
 public:
  explicit chaos(std::uint64_t seed) : c_{seed} {
    c_.settings.membership.removal_timeout = seconds{5};
    c_.settings.unknown_node_timeout = minutes{5};  // so that no watch ends just because its node is not known yet
    for (std::size_t i = 0; i < nodes; ++i) start(test_cluster::name_of(i));
  }

  void run_faults(std::size_t steps) {
    for (std::size_t i = 0; i < steps; ++i) {
      do_something();
      c_.run(milliseconds{static_cast<std::int64_t>(random(200))});
    }
  }

  /// Ends the faults and restarts the stopped nodes.
  void end_faults() {
    c_.network.link_faults = {};
    c_.network.heal_all();
    c_.run(c_.settings.membership.leave_timeout + seconds{1});  // lets pending leaves finish
    for (std::size_t i = 0; i < nodes; ++i) {
      const auto name = test_cluster::name_of(i);
      if (c_.is_running(name) && c_.at(name).last_phase == phase::ended) c_.kill(name);
      if (!c_.is_running(name)) start(name);
    }
  }

  void expect_equal(std::uint64_t seed) {
    EXPECT_TRUE(c_.run_until([&] { return c_.all_joined() && c_.all_equal(); }, minutes{3})) << "seed " << seed;
    // Exactly the registrations of the running processes must be visible.
    std::multiset<std::string> truth;
    for (const auto& [name, keys] : registered_) {
      if (c_.is_running(name)) truth.insert(keys.begin(), keys.end());
    }
    for (const auto& name : c_.running()) {
      EXPECT_EQ(c_.view_of(name).reachable_keys(), truth) << name << ", seed " << seed;
    }
    // Nodes may still hold different version numbers for a node that has no registrations, until they next compare
    // their hashes.
    c_.run(seconds{20});
    const auto root = c_.inspect("A", [](const node_core& n) { return n.registrations().root_hash(); });
    for (const auto& name : c_.running()) {
      EXPECT_EQ(c_.inspect(name, [](const node_core& n) { return n.registrations().root_hash(); }), root);
    }
  }

  /// A live watcher must have exactly one `terminated` if its target is dead, and none otherwise.
  void expect_watches_kept(std::uint64_t seed) {
    c_.run(c_.settings.unknown_node_timeout + seconds{5});
    for (const auto& watch : watches_) {
      if (!c_.is_running(watch->watcher) || incarnations_.at(watch->watcher) != watch->watcher_incarnation) continue;
      const auto& home = watch->target.node.name;
      const bool alive = c_.is_running(home) && c_.at(home).handle->self() == watch->target.node &&
                         !c_.system(home).resolve(watch->target)->is_stopped();
      EXPECT_EQ(watch->terminations, alive ? 0U : 1U)
          << watch->watcher << " watches " << to_string(watch->target) << ", seed " << seed;
    }
  }

  [[nodiscard]] test_cluster& cluster() noexcept { return c_; }

 private:
  static constexpr std::size_t nodes = 5;

  std::uint64_t random(std::uint64_t below) { return c_.random().below(below); }
  std::string random_node() { return test_cluster::name_of(random(nodes)); }

  void start(const std::string& name) {
    registered_[name].clear();
    leaving_.erase(name);
    c_.start(name, {"A", "B", "C"});
    incarnations_[name] = c_.at(name).handle->self();
  }

  void do_something() {
    const auto name = random_node();
    const bool runs = c_.is_running(name) && c_.at(name).last_phase != phase::ended && !leaving_.contains(name);
    switch (random(12)) {
      case 0: {
        if (c_.is_running(name)) c_.kill(name, random(2) == 0);
        return;
      }
      case 1:
      case 2: {
        if (!runs) {
          if (c_.is_running(name)) c_.kill(name);
          start(name);
        }
        return;
      }
      case 3: {
        if (const auto other = random_node(); other != name) {
          c_.network.cut(test_cluster::address_of(name), test_cluster::address_of(other));
        }
        return;
      }
      case 4: c_.network.heal_all(); return;
      case 5: {
        c_.network.link_faults = {.lost_percent = random(20),
                                  .duplicated_percent = random(20),
                                  .delay_max = milliseconds{static_cast<std::int64_t>(1 + random(30))},
                                  .in_order = random(2) == 0};
        return;
      }
      case 6: {
        if (runs && random(4) == 0) {
          leaving_.insert(name);
          c_.leave(name);
        }
        return;
      }
      case 7:
      case 8: {
        if (!runs) return;
        const auto key = fmt::format("{} {}", name, ++keys_);
        registered_[name].insert(key);
        c_.add(name, key);
        return;
      }
      case 9: {
        if (!runs || registered_[name].empty()) return;
        c_.remove(name, *registered_[name].begin());
        registered_[name].erase(registered_[name].begin());
        return;
      }
      case 10: {
        const auto other = random_node();
        if (runs && other != name && c_.is_running(other)) watch(name, other);
        return;
      }
      default: {
        if (runs && !targets_[name].empty()) {
          c_.system(name).stop(c_.system(name).find(targets_[name].back()));
          targets_[name].pop_back();
        }
        return;
      }
    }
  }

  void watch(const std::string& watcher, const std::string& home) {
    const probe<test_message> target{c_.system(home)};
    targets_[home].push_back(target.ref().path());
    const auto made =
        std::make_shared<expected_watch>(expected_watch{watcher, incarnations_[watcher], target.ref().address()});
    watches_.push_back(made);
    const auto there = c_.remote_ref_to(watcher, target.ref());
    c_.system(watcher)
        .spawn<std::variant<int, terminated>>(spawn_options{},
                                              [made, there](actor_context<std::variant<int, terminated>>& self,
                                                            const std::variant<int, terminated>& message) {
                                                if (std::holds_alternative<int>(message)) self.watch(there);
                                                if (std::holds_alternative<terminated>(message)) ++made->terminations;
                                              })
        .tell(1);
  }

  test_cluster c_;
  std::map<std::string, std::set<std::string>> registered_;
  std::map<std::string, actor_node> incarnations_;
  std::set<std::string> leaving_;
  std::map<std::string, std::vector<std::string>> targets_;
  std::vector<std::shared_ptr<expected_watch>> watches_;
  std::size_t keys_{0};
};

TEST(chaos, ends_with_equal_registrations_and_correct_watch_notifications) {
  constexpr std::uint64_t seeds = tests::threads_sanitized ? 1 : tests::sanitized ? 4 : 30;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    chaos all{seed};
    all.run_faults(150);
    all.end_faults();
    all.expect_equal(seed);
    all.expect_watches_kept(seed);
    if (::testing::Test::HasFailure()) return;
  }
}

TEST(chaos, is_deterministic_for_a_given_seed) {
  const auto run = [](std::uint64_t seed) {
    chaos all{seed};
    all.run_faults(60);
    return std::pair{all.cluster().network.frames, all.cluster().network.sent_bytes};
  };
  EXPECT_EQ(run(7), run(7));
  EXPECT_NE(run(7), run(8));
}

}  // namespace
}  // namespace muster::cluster::testing
