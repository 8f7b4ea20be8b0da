#include <gtest/gtest.h>

#include <map>
#include <set>

#include "muster/replication/test_cluster.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// Random changes, faults and operator actions on a few replicas. The invariants are checked each time a replica has
/// handled an input. When the faults end, all replicas must become equal, without the loss of any acknowledged change.
class chaos {
 public:
  explicit chaos(std::uint64_t seed) : random_{seed}, g_{seed * 7 + 1} {
    const std::size_t count = 2 + random_.below(4);
    for (std::size_t i = 0; i < count; ++i) {
      names_.push_back(fmt::format("R{}", i));
    }
    g_.after_turn = [this](cluster::node& node) { check(node); };
    g_.on_answer = [this](cluster::node& node, const completion& done) { note_answer(node, done); };
  }

  void run() {
    bring_up();
    const bool slow_store = random_.chance(1, 2);
    for (int round = 0; round < 60 && !::testing::Test::HasFailure(); ++round) {
      g_.faults = {.lost_percent = random_.chance(1, 2) ? random_.below(20) : 0,
                   .duplicated_percent = random_.below(10),
                   .delay_max = milliseconds{1 + static_cast<int>(random_.below(random_.chance(1, 4) ? 400 : 5))},
                   .store_max = slow_store ? milliseconds{1 + static_cast<int>(random_.below(30))} : milliseconds{0}};
      act();
      for (std::uint64_t i = random_.below(20); i > 0; --i) {
        propose();
        g_.run(milliseconds{static_cast<int>(random_.below(60))});
      }
      g_.run(milliseconds{static_cast<int>(random_.below(3000))});
    }
    converge();
  }

 private:
  options options_of(const std::string& name, role as) {
    options out = cluster::defaults(name, as);
    out.log_entries_max = 5 + random_.below(60);
    out.message_bytes_max = 30 + random_.below(300);
    out.snapshot_window_chunks = 1 + random_.below(4);
    return out;
  }

  void bring_up() {
    g_.start(options_of(names_[0], role::master));
    ASSERT_TRUE(g_.run_until([&] { return g_.is(names_[0], phase::serving); }, seconds{10}));
    for (std::size_t i = 1; i < names_.size(); ++i) {
      g_.start(options_of(names_[i], role::slave));
    }
    g_.run(seconds{3});
  }

  bool runs(const std::string& name) { return g_.at(name).replica != nullptr; }
  bool is_master(const std::string& name) { return runs(name) && g_.at(name).replica->own_role() == role::master; }
  const std::string& any() { return names_[random_.below(names_.size())]; }

  void propose() {
    for (const auto& name : names_) {
      if (is_master(name)) {
        const std::string key = fmt::format("k{}", ++last_key_);
        proposed_[g_.propose(name, fmt::format("{}={}", key, name))] = key;
      }
    }
  }

  /// Whether this replica's disk holds every change that was confirmed to a caller.
  bool holds_all_acknowledged(const std::string& name) {
    std::set<std::string> keys;
    for (const auto& [at, row] : g_.at(name).disk.present.rows) {
      byte_reader in{row};
      keys.insert(std::string{in.string()});
    }
    return std::ranges::all_of(acknowledged_, [&](const std::string& key) { return keys.contains(key); });
  }

  /// The operator promotes a replica that has lost nothing. No other master runs at that time.
  void promote() {
    for (const auto& name : names_) {
      if (is_master(name)) g_.crash(name);
    }
    std::vector<std::string> fit;
    std::ranges::copy_if(names_, std::back_inserter(fit),
                         [&](const auto& name) { return holds_all_acknowledged(name); });
    if (fit.empty()) {
      ADD_FAILURE() << "no replica holds all acknowledged changes";
      return;
    }
    const std::string chosen = fit[random_.below(fit.size())];
    options settings = options_of(chosen, role::master);
    settings.force = true;  // this replica has lost nothing, as checked above
    g_.start(settings);
  }

  void act() {
    switch (random_.below(9)) {
      case 0: g_.crash(any(), random_.chance(3, 4)); break;
      case 1:
      case 2: {
        const std::string name = any();
        if (!runs(name)) g_.start(options_of(name, role::slave));
        break;
      }
      case 3: g_.cut(any(), any()); break;
      case 4: g_.heal_all(); break;
      case 5: {
        const std::string name = any();
        if (runs(name)) g_.pause(name);
        break;
      }
      case 6:
        for (const auto& name : names_) {
          if (runs(name)) g_.resume(name);
        }
        break;
      case 7: promote(); break;
      case 8: {
        const std::string name = any();
        g_.at(name).disk.commit_error =
            random_.chance(1, 2) ? std::optional{error{errc::storage_full, "full"}} : std::nullopt;
        break;
      }
    }
  }

  void note_answer(cluster::node& node, const completion& done) {
    const auto proposal = proposed_.find(done.id.value());
    if (proposal == proposed_.end() || !done.outcome) return;
    acknowledged_.insert(proposal->second);
    EXPECT_TRUE(node.machine->published.contains(proposal->second));
    for (const auto& slave : node.replica->status().slaves) {
      if (slave.active && runs(slave.name) && g_.at(slave.name).replica->master_peer() == node.process) {
        EXPECT_TRUE(g_.at(slave.name).machine->published.contains(proposal->second))
            << slave.name << " is active and does not show " << proposal->second;
      }
    }
  }

  void check(cluster::node& node) {
    const history& own = node.replica->history();
    EXPECT_LE(own.acknowledged, own.last);
    // Readers see exactly the durable state.
    if (!node.storing) {
      EXPECT_EQ(node.machine->published, node.machine->staged);
    }
    std::map<std::uint64_t, bytes> rows;
    for (const auto& [key, value] : node.machine->published) {
      rows[value.written_at.value()] = row_of(key, value.value);
    }
    std::map<std::uint64_t, bytes> stored;
    for (const auto& [key, value] : node.disk.present.rows) {
      stored[key.second] = value;
    }
    EXPECT_EQ(rows, stored) << node.name;
    // Each serial of a term belongs to the same change on all replicas, at all times.
    for (const auto& [number, change] : node.disk.present.log) {
      const auto known = written_.try_emplace({own.terms.term_of(number).id, number}, text(change.view())).first;
      EXPECT_EQ(known->second, text(change.view())) << node.name << " at " << number.value();
    }
  }

  /// Whether the slave is refused until an operator decides. Either its master lacks changes that the slave knows to be
  /// acknowledged, or two masters have terms with the same number.
  bool needs_operator(const std::string& name) {
    return g_.is(name, phase::refused) &&
           g_.at(name).replica->status().trouble.find("--initdb-from-replica") != std::string::npos;
  }

  void converge() {
    g_.faults = {};
    g_.heal_all();
    for (const auto& name : names_) {
      g_.at(name).disk.commit_error.reset();
      if (runs(name)) g_.resume(name);
    }
    // All replicas must run and answer, so that the last master's term is above all others.
    for (const auto& name : names_) {
      if (is_master(name) || !runs(name) || g_.is(name, phase::start_refused)) g_.start(options_of(name, role::slave));
    }
    g_.run(seconds{1});
    promote();
    std::string master;
    ASSERT_TRUE(g_.run_until(
        [&] {
          for (const auto& name : names_) {
            if (g_.is(name, phase::serving)) master = name;
          }
          return !master.empty();
        },
        seconds{30}));
    const auto all_settled = [&] {
      return std::ranges::all_of(names_, [&](const auto& name) {
        return name == master || g_.is(name, phase::active) || needs_operator(name);
      });
    };
    const auto report = [&] {
      std::string out;
      for (const auto& name : names_) {
        const auto status = g_.at(name).replica->status();
        out += fmt::format("{}: {} at {} {}\n", name, to_string(status.phase), status.history.last, status.trouble);
      }
      return out;
    };
    ASSERT_TRUE(g_.run_until(all_settled, seconds{120})) << report();
    for (const auto& name : names_) {
      // A master may have marked a commit as acknowledged and died before it answered. When it returns as a slave, the
      // new master may lack that commit and rightly refuse the slave. The operator then replaces that slave's database.
      if (needs_operator(name)) {
        options settings = options_of(name, role::slave);
        settings.initdb_from_replica = master;
        g_.start(settings);
      }
    }
    ASSERT_TRUE(g_.run_until(
        [&] {
          return std::ranges::all_of(names_,
                                     [&](const auto& name) { return name == master || g_.is(name, phase::active); });
        },
        seconds{120}))
        << report();
    const auto last = g_.propose(master, "the=end");
    ASSERT_TRUE(g_.run_until([&] { return g_.answer(master, last) != nullptr; }, seconds{5})) << report();
    ASSERT_TRUE(*g_.answer(master, last));
    for (const auto& name : names_) {
      EXPECT_EQ(g_.at(name).machine->published, g_.at(master).machine->published) << report();
      EXPECT_EQ(g_.at(name).replica->history().terms, g_.at(master).replica->history().terms);
      EXPECT_TRUE(holds_all_acknowledged(name));
    }
  }

  prng random_;
  cluster g_;
  std::vector<std::string> names_;
  std::uint64_t last_key_{0};
  std::map<std::uint64_t, std::string> proposed_;
  std::set<std::string> acknowledged_;
  std::map<std::pair<uuid, serial>, std::string> written_;
};

TEST(chaos, keeps_acknowledged_changes_and_ends_with_all_replicas_equal) {
  const char* chosen = std::getenv("MUSTER_SEED");
  const std::uint64_t first = chosen != nullptr ? std::stoull(chosen) : 1;
  const char* wanted = std::getenv("MUSTER_SEEDS");
  constexpr std::uint64_t usual = tests::threads_sanitized ? 1 : tests::sanitized ? 4 : 60;
  const std::uint64_t count = wanted != nullptr ? std::stoull(wanted) : (chosen != nullptr ? 1 : usual);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    SCOPED_TRACE(fmt::format("MUSTER_SEED={}", seed));
    chaos{seed}.run();
    if (HasFailure()) return;
  }
}

}  // namespace
}  // namespace muster::replication::testing
