#include <gtest/gtest.h>

#include <map>
#include <set>

#include "muster/grid/replication/test_cluster.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// Subjects a few replicas to random changes, faults and operator actions, and checks the invariants whenever a replica
/// has acted. When the faults end, all replicas must become equal. They must also hold every change that was
/// confirmed to a caller.
class chaos {
 public:
  explicit chaos(std::uint64_t seed) : random_{seed}, cluster_{seed * 7 + 1} {
    const std::size_t count = 2 + random_.below(4);
    for (std::size_t i = 0; i < count; ++i) {
      names_.push_back(fmt::format("R{}", i));
    }
    cluster_.after_effects = [this](cluster::node& node) { check_invariants(node); };
    cluster_.on_answer = [this](cluster::node& node, const completion& reply) { check_answer(node, reply); };
  }

  void run() {
    bring_up();
    const bool has_slow_store = random_.chance(1, 2);
    for (int round = 0; round < 60 && !::testing::Test::HasFailure(); ++round) {
      cluster_.faults = {
          .lost_percent = random_.chance(1, 2) ? random_.below(20) : 0,
          .duplicated_percent = random_.below(10),
          .delay_max = milliseconds{1 + static_cast<int>(random_.below(random_.chance(1, 4) ? 400 : 5))},
          .commit_time_max = has_slow_store ? milliseconds{1 + static_cast<int>(random_.below(30))} : milliseconds{0}};
      random_action();
      for (std::uint64_t i = random_.below(20); i > 0; --i) {
        propose();
        cluster_.run(milliseconds{static_cast<int>(random_.below(60))});
      }
      cluster_.run(milliseconds{static_cast<int>(random_.below(3000))});
    }
    converge();
  }

 private:
  options random_options(const std::string& name, role own_role) {
    options out = cluster::defaults(name, own_role);
    out.log_entries_max = 5 + random_.below(60);
    out.message_bytes_max = 30 + random_.below(300);
    out.snapshot_window_chunks = 1 + random_.below(4);
    return out;
  }

  void bring_up() {
    cluster_.start(random_options(names_[0], role::master));
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is(names_[0], phase::serving); }, seconds{10}));
    for (std::size_t i = 1; i < names_.size(); ++i) {
      cluster_.start(random_options(names_[i], role::slave));
    }
    cluster_.run(seconds{3});
  }

  bool is_running(const std::string& name) { return cluster_.at(name).replica != nullptr; }
  bool is_master(const std::string& name) {
    return is_running(name) && cluster_.at(name).replica->basic_status().role == role::master;
  }
  const std::string& random_name() { return names_[random_.below(names_.size())]; }

  void propose() {
    for (const auto& name : names_) {
      if (is_master(name)) {
        const std::string key = fmt::format("k{}", ++last_key_);
        keys_by_ticket_[cluster_.propose(name, fmt::format("{}={}", key, name))] = key;
      }
    }
  }

  /// Whether this replica's disk holds every change that was confirmed to a caller.
  bool holds_all_confirmed(const std::string& name) {
    std::set<std::string> keys;
    // `live_copy` is the database in use, as opposed to a snapshot that is still arriving.
    for (const auto& [row_key, row] : cluster_.at(name).disk.live_copy.rows) {
      byte_reader in{row};
      keys.insert(std::string{in.string()});
    }
    return std::ranges::all_of(confirmed_keys_, [&](const std::string& key) { return keys.contains(key); });
  }

  /// Acts as the operator: kills all masters, then starts as master a replica that holds every confirmed change.
  void promote() {
    for (const auto& name : names_) {
      if (is_master(name)) cluster_.crash(name);
    }
    std::vector<std::string> candidates;
    std::ranges::copy_if(names_, std::back_inserter(candidates),
                         [&](const auto& name) { return holds_all_confirmed(name); });
    if (candidates.empty()) {
      ADD_FAILURE() << "no replica holds all confirmed changes";
      return;
    }
    const std::string chosen = candidates[random_.below(candidates.size())];
    options settings = random_options(chosen, role::master);
    settings.force = true;
    cluster_.start(settings);
  }

  void random_action() {
    switch (random_.below(9)) {
      case 0: cluster_.crash(random_name(), /*connections_break=*/random_.chance(3, 4)); break;
      case 1:
      case 2: {
        const std::string name = random_name();
        if (!is_running(name)) cluster_.start(random_options(name, role::slave));
        break;
      }
      case 3: cluster_.cut(random_name(), random_name()); break;
      case 4: cluster_.heal_all(); break;
      case 5: {
        const std::string name = random_name();
        if (is_running(name)) cluster_.pause(name);
        break;
      }
      case 6:
        for (const auto& name : names_) {
          if (is_running(name)) cluster_.resume(name);
        }
        break;
      case 7: promote(); break;
      case 8: {
        const std::string name = random_name();
        cluster_.at(name).disk.commit_error =
            random_.chance(1, 2) ? std::optional{error{errc::storage_full, "full"}} : std::nullopt;
        break;
      }
    }
  }

  void check_answer(cluster::node& node, const completion& reply) {
    const auto proposal = keys_by_ticket_.find(reply.id.value());
    if (proposal == keys_by_ticket_.end() || !reply.outcome) return;
    confirmed_keys_.insert(proposal->second);
    EXPECT_TRUE(node.machine->published.contains(proposal->second));
    for (const auto& slave : node.replica->status().slaves) {
      if (slave.active && is_running(slave.name) &&
          cluster_.at(slave.name).replica->basic_status().master_peer == node.process) {
        EXPECT_TRUE(cluster_.at(slave.name).machine->published.contains(proposal->second))
            << slave.name << " is active and does not show " << proposal->second;
      }
    }
  }

  void check_invariants(cluster::node& node) {
    const history& own_history = node.replica->history();
    EXPECT_LE(own_history.acknowledged, own_history.last);
    // Changes are staged only while a commit is in progress.
    if (!node.storing) {
      EXPECT_EQ(node.machine->published, node.machine->staged);
    }
    // Readers see exactly the durable state.
    std::map<std::uint64_t, bytes> published_rows;
    for (const auto& [key, value] : node.machine->published) {
      published_rows[value.written_at.value()] = encode_row(key, value.value);
    }
    std::map<std::uint64_t, bytes> stored_rows;
    for (const auto& [key, value] : node.disk.live_copy.rows) {
      stored_rows[key.second] = value;
    }
    EXPECT_EQ(published_rows, stored_rows) << node.name;
    // A term and a serial identify the same change on all replicas, at all times.
    for (const auto& [number, change] : node.disk.live_copy.log) {
      const auto it =
          seen_changes_.try_emplace({own_history.terms.term_of(number).id, number}, text(change.view())).first;
      EXPECT_EQ(it->second, text(change.view())) << node.name << " at " << number.value();
    }
  }

  /// Whether the slave stays refused until an operator replaces its database. That happens if the master lacks
  /// acknowledged changes that the slave has, or if two masters have used the same term number.
  bool needs_operator(const std::string& name) {
    return cluster_.is(name, phase::refused) &&
           cluster_.at(name).replica->status().status_message.find("muster replicas rejoin") != std::string::npos;
  }

  void converge() {
    cluster_.faults = {};
    cluster_.heal_all();
    for (const auto& name : names_) {
      cluster_.at(name).disk.commit_error.reset();
      if (is_running(name)) cluster_.resume(name);
    }
    // Start every replica as a slave, unless it already runs as one. The master that `promote` starts below asks the
    // others for their terms. All must be running, so that it chooses a term above all of theirs.
    for (const auto& name : names_) {
      if (is_master(name) || !is_running(name) || cluster_.is(name, phase::start_refused)) {
        cluster_.start(random_options(name, role::slave));
      }
    }
    cluster_.run(seconds{1});
    promote();
    std::string master;
    ASSERT_TRUE(cluster_.run_until(
        [&] {
          for (const auto& name : names_) {
            if (cluster_.is(name, phase::serving)) master = name;
          }
          return !master.empty();
        },
        seconds{30}));
    const auto all_settled = [&] {
      return std::ranges::all_of(names_, [&](const auto& name) {
        return name == master || cluster_.is(name, phase::active) || needs_operator(name);
      });
    };
    const auto status_text = [&] {
      std::string out;
      for (const auto& name : names_) {
        const auto status = cluster_.at(name).replica->status();
        out += fmt::format("{}: {} at {} {}\n", name, to_string(status.phase), status.history.last, status.status_message);
      }
      return out;
    };
    ASSERT_TRUE(cluster_.run_until(all_settled, seconds{120})) << status_text();
    for (const auto& name : names_) {
      // A master may have recorded a change as acknowledged, and then died before it answered the caller. That
      // change is not in `confirmed_keys_`, so the new master may lack it. The new master then rightly refuses the old
      // one as a slave, and the operator replaces the old master's database.
      if (needs_operator(name)) {
        options settings = random_options(name, role::slave);
        settings.initdb_from_replica = master;
        cluster_.start(settings);
      }
    }
    ASSERT_TRUE(cluster_.run_until(
        [&] {
          return std::ranges::all_of(
              names_, [&](const auto& name) { return name == master || cluster_.is(name, phase::active); });
        },
        seconds{120}))
        << status_text();
    const auto last_ticket = cluster_.propose(master, "the=end");
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.answer(master, last_ticket) != nullptr; }, seconds{5}))
        << status_text();
    ASSERT_TRUE(*cluster_.answer(master, last_ticket));
    for (const auto& name : names_) {
      EXPECT_EQ(cluster_.at(name).machine->published, cluster_.at(master).machine->published) << status_text();
      EXPECT_EQ(cluster_.at(name).replica->history().terms, cluster_.at(master).replica->history().terms);
      EXPECT_TRUE(holds_all_confirmed(name));
    }
  }

  prng random_;
  cluster cluster_;
  std::vector<std::string> names_;
  std::uint64_t last_key_{0};
  std::map<std::uint64_t, std::string> keys_by_ticket_;
  std::set<std::string> confirmed_keys_;
  std::map<std::pair<uuid, serial>, std::string> seen_changes_;
};

TEST(chaos, keeps_confirmed_changes_and_ends_with_all_replicas_equal) {
  const char* seed_text = std::getenv("MUSTER_SEED");
  const std::uint64_t first = seed_text != nullptr ? std::stoull(seed_text) : 1;
  const char* count_text = std::getenv("MUSTER_SEEDS");
  constexpr std::uint64_t default_count = tests::sanitized ? 4 : 60;
  const std::uint64_t count =
      count_text != nullptr ? std::stoull(count_text) : (seed_text != nullptr ? 1 : default_count);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    SCOPED_TRACE(fmt::format("MUSTER_SEED={}", seed));
    chaos{seed}.run();
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace muster::grid::replication::testing
