// Runs gossip with random registrations, network faults, restarts and removals of nodes. Checks a node's invariants
// after each input. Once the faults stop, every node must end up with exactly the running nodes' registrations.

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "muster/gossip/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class random_faults {
 public:
  explicit random_faults(std::uint64_t seed) : random_{seed}, net_{seed + 1} {
    net_.settings.message_bytes_max = 8192;
    net_.settings.log_operations_max = random_.chance(1, 2) ? 8 : 1000;
    net_.settings.push_peers_max = random_.chance(1, 2) ? 64 : 2;  // send to all peers, or let peers relay
    net_.settings.push_fan_out = 2;
    net_.settings.relay_fan_out = 2;
    net_.settings.transfer_window_chunks = 1 + random_.below(4);
    trust_mode_ = random_.below(3);
    net_.after_turn = [this](network::node& node) { check(node); };
    const std::size_t nodes = 3 + random_.below(8);
    for (std::size_t i = 0; i < nodes; ++i) {
      names_.push_back(network::name_of(i));
      start(names_.back());
    }
    net_.join_all();
  }

  void run_faults(int steps) {
    net_.link_faults = {.lost_percent = random_.below(40),
                        .duplicated_percent = random_.below(30),
                        .delay_max = milliseconds{1 + static_cast<int>(random_.below(300))},
                        .in_order = random_.chance(1, 2)};
    for (int i = 0; i < steps && failure_.empty(); ++i) {
      step();
      reincarnate_removed_nodes();
      if (random_.chance(1, 3)) net_.run(milliseconds{random_.below(1500)});
    }
  }

  /// Stops the faults. Returns the failure, or an empty string if all nodes converged.
  std::string converge() {
    net_.link_faults = {};
    net_.heal_all();
    for (const std::string& name : names_) {
      net_.resume(name);
      reincarnate_removed_nodes();
    }
    for (const std::string& name : names_) {
      for (const std::string& other : names_) {
        if (name != other) net_.introduce(name, other);
      }
    }
    const bool has_converged = net_.run_until(
        [&] {
          reincarnate_removed_nodes();
          return net_.all_see_same_registrations() && net_.view(names_.front()) == expected_view();
        },
        seconds{90});
    if (failure_.empty() && !has_converged) return "the nodes did not converge to the true registrations";
    // The converged state must be stable.
    net_.run(seconds{5});
    return failure_.empty() && net_.view(names_.front()) != expected_view() ? "the converged state changed" : failure_;
  }

 private:
  /// Starts a node. `trust_mode_` decides from whom it accepts registrations: 0 from any member, 1 only from the node
  /// that made them, 2 one of these at random.
  void start(const std::string& name) {
    const bool is_origin_only = trust_mode_ == 2 ? random_.chance(1, 2) : trust_mode_ == 1;
    net_.settings.taken_from = is_origin_only ? update_source::origin_only : update_source::any_member;
    net_.start(name, ++last_incarnation_);
  }

  void step() {
    const std::string& name = names_[random_.below(names_.size())];
    const std::string& other = names_[random_.below(names_.size())];
    switch (random_.below(20)) {
      case 0: net_.pause(name); break;
      case 1: net_.resume(name); break;
      case 2:
        if (name != other) net_.cut(name, other);
        break;
      case 3: net_.heal_all(); break;
      case 4: restart(name); break;
      case 5: forget_on_some_nodes(name); break;
      case 6:
        net_.gossip(other).handle_member_unreachable(net_.at(name).id);
        net_.pump(net_.at(other));
        break;
      case 7:
        if (name != other) net_.introduce(other, name);
        break;
      case 8: add_many(name); break;
      default: add_or_remove(name); break;
    }
  }

  void add_or_remove(const std::string& name) {
    const std::string key = fmt::format("k{}", random_.below(6));
    const std::uint64_t actor_incarnation = 1 + random_.below(3);
    if (random_.chance(3, 5)) {
      ever_registered_[net_.at(name).id].insert({key, actor_incarnation});
      if (expected_[name].insert({key, actor_incarnation}).second) net_.add(name, key, actor_incarnation);
    } else {
      expected_[name].erase({key, actor_incarnation});
      net_.remove(name, key, actor_incarnation);
    }
  }

  /// Adds enough registrations at once to fill several messages and chunks.
  void add_many(const std::string& name) {
    const std::uint64_t actor_incarnation = 100 + random_.below(1000);
    for (int i = 0; i < 300; ++i) {
      const std::string key = fmt::format("many-{}", i);
      ever_registered_[net_.at(name).id].insert({key, actor_incarnation});
      expected_[name].insert({key, actor_incarnation});
      (void)*net_.gossip(name).add(key, network::entry_for(key, actor_incarnation));
    }
    net_.pump(net_.at(name));
  }

  void restart(const std::string& name) {
    net_.crash(name);
    start(name);
    expected_[name].clear();
    last_versions_.erase(name);
    forgotten_by_.erase(name);
    for (const std::string& other : names_) {
      if (other != name && random_.chance(1, 2)) net_.introduce(other, name);
      if (other != name && random_.chance(2, 3)) net_.introduce(name, other);
    }
  }

  /// Makes some nodes treat the node `name` as removed from the cluster, although it still runs.
  void forget_on_some_nodes(const std::string& name) {
    const origin_id origin = net_.at(name).id;
    for (const std::string& other : names_) {
      if (other != name && random_.chance(1, 2)) {
        forgotten_by_[other].insert(origin);
        net_.gossip(other).forget(origin, net_.now());
        net_.pump(net_.at(other));
      }
    }
  }

  /// Does what a real node does when it learns that others have removed it: takes a new incarnation and announces it.
  void reincarnate_removed_nodes() {
    for (const std::string& name : names_) {
      network::node& node = net_.at(name);
      if (!node.forgotten_self || node.paused) continue;
      last_incarnation_ = std::max(last_incarnation_, node.forgotten_self->above.value()) + 1;
      node.forgotten_self.reset();
      const bool is_reincarnated = node.gossip->reincarnate(incarnation{last_incarnation_}).has_value();
      RC_ASSERT(is_reincarnated);
      // With a new incarnation, a node again accepts the nodes that it had forgotten. It has dropped their
      // registrations, and may get them from a peer that is behind.
      for (const origin_id& origin : forgotten_by_[name]) last_versions_[name].erase(origin);
      forgotten_by_.erase(name);
      ever_registered_[make_origin(name, last_incarnation_)] = expected_[name];
      node.id = make_origin(name, last_incarnation_);
      for (const std::string& other : names_) {
        if (other != name) net_.introduce(other, name);
      }
      net_.pump(node);
    }
  }

  void check(network::node& node) {
    const std::string node_name{node.id.node.view()};
    const auto record_failure = [&](std::string text) {
      failure_ = failure_.empty() ? text + " on " + node_name : failure_;
    };
    if (net_.inconsistent || net_.undecodable) {
      record_failure(net_.inconsistent ? "an impossible change" : "a message that cannot be read");
    }
    std::size_t visible_count = 0;
    node.gossip->for_each_key([&](const shared_text& key, std::size_t count) {
      visible_count += count;
      node.gossip->for_each_entry(key.view(), [&](const origin_id& origin, const entry& entry) {
        if (!ever_registered_[origin].contains({std::string{key.view()}, entry.incarnation})) {
          record_failure(fmt::format("key {}, which {} never registered, is visible", key, origin));
        }
        if (forgotten_by_[node_name].contains(origin)) {
          record_failure(fmt::format("{} of the forgotten {}", key, origin));
        }
        if (!node.visible_entries.contains({std::string{key.view()}, origin, entry})) {
          record_failure(fmt::format("key {} of {}, which no change event announced, is visible", key, origin));
        }
      });
    });
    if (visible_count != node.visible_entries.size() || visible_count != node.gossip->registration_count()) {
      record_failure("changes that do not add up to what is visible");
    }
    node.gossip->for_each_origin([&](const origin_status& status) {
      auto& last = last_versions_[node_name][status.origin];
      if (status.version < last) record_failure(fmt::format("a version of {} that decreased", status.origin));
      last = status.version;
      if (!status.complete) {
        record_failure(
            fmt::format("the registrations of {} are incomplete at version {}", status.origin, status.version));
      }
    });
  }

  [[nodiscard]] std::multiset<visible_registration> expected_view() {
    std::multiset<visible_registration> out;
    for (const std::string& name : names_) {
      for (const auto& [key, actor_incarnation] : expected_[name]) {
        out.emplace(key, fmt::format("{}", net_.at(name).id), actor_incarnation);
      }
    }
    return out;
  }

  prng random_;
  network net_;
  std::vector<std::string> names_;
  std::uint64_t last_incarnation_{0};
  std::uint64_t trust_mode_{0};
  std::map<std::string, std::set<std::pair<std::string, std::uint64_t>>> expected_;
  std::map<origin_id, std::set<std::pair<std::string, std::uint64_t>>> ever_registered_;
  std::map<std::string, std::set<origin_id>> forgotten_by_;  // for each node, the origins that it has forgotten
  std::map<std::string, std::map<origin_id, version>> last_versions_;
  std::string failure_;
};

RC_GTEST_PROP(gossip_chaos, converges_and_never_shows_an_impossible_state, ()) {
  const auto seed = *rc::gen::resize(1000, rc::gen::arbitrary<std::uint64_t>());
  random_faults run{seed};
  run.run_faults(*rc::gen::inRange(10, tests::sanitized ? 40 : 120));
  const std::string failure = run.converge();
  RC_LOG() << "seed " << seed << ": " << failure;
  RC_ASSERT(failure.empty());
}

// B forgets A at version 305, takes a new incarnation, and then gets version 304 before 305.
TEST(gossip_chaos, a_version_seemed_to_decrease_when_a_forgotten_node_was_accepted_again) {
  random_faults run{5'297'989'438'254'049'680U};
  run.run_faults(51);
  EXPECT_EQ(run.converge(), "");
}

}  // namespace
}  // namespace muster::gossip::testing
