// Exposes a simulated cluster to random loss, delay, reordering, duplication, pauses, splits, crashes and restarts at
// the same address. test_network.hpp checks the invariants at every step. After the faults end, every process's member
// list (its *view*) must eventually contain exactly the running processes.
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "muster/membership/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::membership::testing {
namespace {

class chaos {
 public:
  explicit chaos(std::uint64_t seed) : net_{seed}, seed_{seed} {
    names_ = names(3 + net_.random().below(tests::sanitized ? 6 : 18));
    keeps_majority_ = net_.random().chance(1, 4);
    for (const auto& name : names_) {
      net_.start(options_for(name));
    }
  }

  void run() {
    for (int round = 0; round < 30 && !::testing::Test::HasFailure(); ++round) {
      prng& random = net_.random();
      net_.link_faults = {.lost_percent = random.chance(1, 2) ? random.below(40) : 0,
                          .duplicated_percent = random.below(10),
                          .delay_min = std::chrono::microseconds{100},
                          .delay_max = milliseconds{random.chance(1, 4) ? 1 + random.below(500) : 1 + random.below(5)}};
      inject_fault();
      net_.run(milliseconds{random.below(random.chance(1, 5) ? 120'000 : 5'000)});
    }
    heal_and_expect_convergence();
  }

 private:
  options options_for(const std::string& name) {
    options out = network::defaults(name, /*seeds=*/{"n00", "n01", random_name()});
    out.keep_majority = keeps_majority_;
    out.removal_timeout = seconds{20};
    out.majority_delay = seconds{8};
    out.message_bytes_max = 1024 + net_.random().below(500);
    out.chunk_bytes_max = 2048;
    // How long a removed member is remembered.
    out.removed_horizon = net_.random().chance(1, 4) ? minutes{3} : minutes{60};
    return out;
  }

  const std::string& random_name() { return names_[net_.random().below(names_.size())]; }
  bool is_running(const std::string& name) { return net_.at(name).participant != nullptr; }

  void inject_fault() {
    const std::string name = random_name();
    switch (net_.random().below(9)) {
      case 0: net_.crash(name, /*quietly=*/net_.random().chance(1, 2)); break;
      case 1:
      case 2: net_.start(options_for(name)); break;
      case 3: net_.cut(name, random_name()); break;
      case 4: {
        std::vector<std::string> side;
        for (const auto& item : names_) {
          if (net_.random().chance(1, 2)) side.push_back(item);
        }
        net_.split(side);
        break;
      }
      case 5: net_.heal(); break;
      case 6: net_.pause(name); break;
      case 7:
        for (const auto& item : names_) {
          net_.resume(item);
        }
        break;
      case 8:
        if (is_running(name) && !net_.at(name).paused) {
          if (net_.random().chance(1, 3)) {
            net_.leave(name);
          } else {
            // A connection may break although the peer is alive.
            net_.at(name).participant->handle_connection_lost(network::address_of(random_name()), net_.now());
            net_.pump(net_.at(name));
          }
        }
        break;
    }
  }

  void heal_and_expect_convergence() {
    net_.heal();
    net_.link_faults = {};
    for (const auto& name : names_) {
      net_.resume(name);
    }
    net_.run(seconds{5});  // lets pending leaves finish
    for (const auto& name : names_) {
      if (!is_running(name)) net_.start(options_for(name));
    }
    // Long enough to remove the dead members and to retry every address.
    const bool has_converged = net_.run_until([&] { return net_.agree(names_); }, minutes{3});
    EXPECT_TRUE(has_converged) << "seed " << seed_ << report();
    net_.run(minutes{2});
    EXPECT_TRUE(net_.agree(names_)) << "seed " << seed_ << ": the views must stay equal" << report();
  }

  std::string report() {
    std::string out = "\ntruth: " + net_.truth(names_);
    for (const auto& name : names_) {
      // `replaced` holds an error text if another running process had the same name.
      out += fmt::format("\n{}: {}", name,
                         is_running(name) ? net_.view(name) : net_.at(name).replaced.value_or("does not run"));
    }
    return out;
  }

  network net_;
  std::uint64_t seed_;
  std::vector<std::string> names_;
  bool keeps_majority_{false};
};

TEST(chaos, ends_with_equal_and_correct_views) {
  const char* const seed_text = std::getenv("MUSTER_SEED");
  const std::uint64_t first = seed_text != nullptr ? std::stoull(seed_text) : 1;
  constexpr std::uint64_t seeds = tests::sanitized ? 2 : 16;
  const std::uint64_t last = seed_text != nullptr ? first : seeds;
  for (std::uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    chaos{seed}.run();
    if (HasFailure()) std::cout << "replay with MUSTER_SEED=" << seed << "\n";
  }
}

RC_GTEST_PROP(chaos, random_bytes_and_inputs_break_nothing, ()) {
  prng random{*rc::gen::arbitrary<std::uint64_t>()};
  options settings = network::defaults("a", /*seeds=*/{"b"});
  settings.incarnation = incarnation{5};
  instant now{seconds{1}};
  auto participant = *participant::make(settings, random, now);
  for (int i = 0; i < 50; ++i) {
    bytes noise(random.below(80));
    for (auto& octet : noise) {
      octet = static_cast<std::uint8_t>(random.below(random.chance(1, 2) ? 12 : 256));
    }
    participant->handle_message(noise, /*authenticated_name=*/{}, now);
    participant->handle_connection_lost("at-b", now);
    participant->handle_connection_refused("at-b", now);
    now += milliseconds{random.below(1000)};
    participant->handle_tick(now);
    (void)participant->poll_ready(now);
    RC_ASSERT(participant->next_deadline() > now);
  }
}

TEST(simulation, the_same_seed_gives_the_same_run) {
  const auto trace = [](std::uint64_t seed) {
    network net{seed};
    std::uint64_t hash = 0;
    net.on_send = [&](const network::process& from, const outgoing& message) {
      hash = mixed(hash ^ text_key(from.name) ^ text_key(message.destination()) ^
                   static_cast<std::uint64_t>(net.now().time_since_epoch().count()));
      for (const auto octet : message.content) {
        hash = mixed(hash ^ octet);
      }
    };
    net.start_all(names(8));
    net.link_faults.lost_percent = 20;
    net.run(seconds{20});
    net.crash("n03");
    net.split({"n01", "n02"});
    net.run(tests::sanitized ? minutes{1} : minutes{3});
    return hash;
  };
  EXPECT_EQ(trace(4), trace(4));
  EXPECT_NE(trace(4), trace(5));
}

}  // namespace
}  // namespace muster::membership::testing
