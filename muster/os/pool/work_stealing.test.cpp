// Where and when the pool runs actors, with 1, 2 and 16 workers.

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "muster/actor/executor_metrics.hpp"
#include "muster/os/actor_pool.test.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/pool/next_slot.hpp"
#include "muster/os/pool/run_queue.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os::work_stealing_tests {
namespace {

using namespace std::chrono_literals;
using tests::eventually;

struct ball {
  actor_ref<ball> from;
};

/// Spawns `width` successors in its first turn, until the test ends. Only the last of them goes on.
struct endless_spawner final : actor<int> {
  endless_spawner(const std::atomic<bool>& ends, std::atomic<std::size_t>& counter, int successors)
      : is_over{ends}, count{counter}, width{successors} {}
  void on_start(context& self) override {
    ++count;
    for (int i = width; i > 0 && !is_over; --i) {
      (void)self.system().try_spawn<endless_spawner>("", std::cref(is_over), std::ref(count), i == 1 ? width : 0);
    }
    self.stop();
  }
  void receive(context&, int) override {}

  const std::atomic<bool>& is_over;
  std::atomic<std::size_t>& count;
  int width;
};

class pool_test : public ::testing::Test {
 protected:
  explicit pool_test(std::size_t workers) : pool_{pool_of({.threads = workers, .name = "stealing"})} {}
  void TearDown() override { end_test(); }
  void end_test() {
    is_over_ = true;
    is_over_.notify_all();
    EXPECT_TRUE(system_.shutdown(test_timeout));
  }

  /// Starts two actors that exchange messages until the test ends.
  void start_ping_pong(bool is_brief = false) {
    const auto player = [this](actor_context<ball>& self, const ball& hit) {
      ++count_;
      if (!is_over_) hit.from.tell({self.self()});
    };
    const spawn_options options{.is_brief = is_brief};
    system_.spawn<ball>(options, player).tell({system_.spawn<ball>(options, player)});
  }
  void start_endless_spawning(int width) {
    system_.spawn<endless_spawner>("", std::cref(is_over_), std::ref(count_), width);
  }
  /// Runs `body` in a new actor's second turn, and waits until it has returned.
  void run_in_turn(const std::function<void()>& body) {
    std::atomic<int> handled{0};
    const auto runner = system_.spawn<int>({.batch_max = 1}, [&](int step) {
      if (step == 1) body();
      ++handled;
    });
    for (const int step : {0, 1}) runner.tell(step);
    while (handled != 2) std::this_thread::yield();
  }
  /// Returns an actor that has started, and stores `count_` for each message.
  actor_ref<int> spawn_recorder() {
    auto recorder = system_.spawn<int>("", [this](int) { recorded_ = count_ + 1; });
    recorder.tell(0);
    EXPECT_TRUE(eventually([&] { return recorded_ != 0 && !is_busy(recorder); }));
    recorded_ = 0;
    return recorder;
  }
  static bool is_busy(const any_ref& actor) {
    return static_cast<actor_kernel::cell&>(*actor_kernel::refs::target(actor)).is_busy();
  }

  std::atomic<bool> is_over_{false};
  std::atomic<std::size_t> count_{0};     // the messages or spawns of the endless actors
  std::atomic<std::size_t> recorded_{0};  // one more than `count_` was
  const std::shared_ptr<actor_pool> pool_;
  actor_system system_{"test", {.runs_on = pool_}};
};

// --- the bound on passing over, which only one worker shows exactly ---

class one_worker : public pool_test {
 protected:
  one_worker() : pool_test{1} {}

  /// If the machine stalls the worker, its queue moves to the global one, whose turns alternate with newer ones.
  static constexpr std::size_t stall_factor = 2;

  /// Returns how much `count_` grows from a turn that calls `schedule` until the recorder runs.
  std::size_t count_passing(const std::function<void()>& schedule) {
    std::size_t before = 0;
    run_in_turn([&] {
      before = count_ + 1;
      schedule();
    });
    EXPECT_TRUE(eventually([&] { return recorded_ != 0; }));
    return recorded_.exchange(0) - before;
  }
};

TEST_F(one_worker, lets_endless_ping_pongs_pass_a_woken_actor_only_with_the_turns_queued_before_it) {
  const auto recorder = spawn_recorder();
  for (int i = 0; i < 5; ++i) start_ping_pong();
  for (int round = 0; round < 100; ++round) ASSERT_LE(count_passing([&] { recorder.tell(0); }), stall_factor * 6);
}

TEST_F(one_worker, lets_brief_actors_pass_a_woken_actor_only_through_the_next_slot) {
  const auto recorder = spawn_recorder();
  for (int i = 0; i < 5; ++i) start_ping_pong(/*is_brief=*/true);
  for (int round = 0; round < 100; ++round) {
    ASSERT_LE(count_passing([&] { recorder.tell(0); }), stall_factor * 6 * next_slot::turns_max);
  }
}

TEST_F(one_worker, lets_endless_spawning_pass_a_woken_actor_only_with_the_turns_queued_before_it) {
  const auto recorder = spawn_recorder();
  start_endless_spawning(/*width=*/2 * run_queue::in_order_max);
  for (int round = 0; round < 10; ++round) {
    std::size_t queued = 0;
    const std::size_t passing = count_passing([&] {
      queued = pool_->thread_metrics().shared.waiting_turns;
      recorder.tell(0);
    });
    ASSERT_LE(passing, stall_factor * (queued + 1));
  }
}

TEST_F(one_worker, lets_endless_spawning_pass_a_new_actor_a_bounded_number_of_times) {
  start_endless_spawning(/*width=*/2 * run_queue::in_order_max);
  for (int round = 0; round < 3; ++round) {
    std::size_t queued = 0;
    const std::size_t passing = count_passing([&] {
      queued = pool_->thread_metrics().shared.waiting_turns;
      system_.spawn<int>("", [this](int) { recorded_ = count_ + 1; }).tell(0);
    });
    ASSERT_LE(passing, (queued + 1) * (run_queue::passed_over_max + 1));
  }
}

TEST_F(one_worker, runs_each_of_many_actors_whose_turns_are_all_long) {
  constexpr std::size_t actor_count = 70;
  for (std::size_t i = 0; i < actor_count; ++i) {
    const auto compute = [this, is_first = true](actor_context<int>& self, int) mutable {
      if (std::exchange(is_first, false)) ++count_;
      for (const instant end = now() + 25ms; !is_over_ && now() < end;) {
      }
      if (!is_over_) self.self().tell(0);
    };
    system_.spawn<int>({.batch_max = 2}, compute).tell(0);
  }
  EXPECT_TRUE(eventually([&] { return count_ == actor_count; })) << count_;
}

// --- any number of workers ---

class workers : public ::testing::WithParamInterface<std::size_t>, public pool_test {
 protected:
  workers() : pool_test{GetParam()} {}
};
INSTANTIATE_TEST_SUITE_P(count, workers, ::testing::Values(1U, 2U, 16U), ::testing::PrintToStringParamName());

TEST_P(workers, run_each_actor_beside_endless_ping_pongs_and_endless_spawning) {
  for (std::size_t i = 0; i < 2 * GetParam(); ++i) start_ping_pong(/*is_brief=*/i % 2 == 0);
  start_endless_spawning(/*width=*/10);
  for (int round = 0; round < 5; ++round) {
    const auto recorder = spawn_recorder();
    run_in_turn([&] { recorder.tell(0); });
    ASSERT_TRUE(eventually([&] { return recorded_.exchange(0) != 0; }));
  }
}

TEST_P(workers, run_an_actor_whose_sender_computes_although_all_others_stay_busy) {
  const auto recorder = spawn_recorder();
  for (std::size_t i = 0; i < 4 * GetParam(); ++i) start_ping_pong();
  run_in_turn([&] {
    recorder.tell(0);
    for (const instant end = now() + test_timeout; recorded_ == 0 && now() < end;) {
    }
    EXPECT_NE(recorded_, 0U);
  });
}

TEST_P(workers, all_steal_from_one_that_has_woken_many_actors) {
  std::vector<actor_ref<int>> actors;
  while (actors.size() < GetParam()) {
    actors.push_back(system_.spawn<int>("", [this](int) {
      ++count_;
      is_over_.wait(false);
    }));
  }
  ASSERT_TRUE(eventually([&] { return std::ranges::none_of(actors, is_busy); }));
  run_in_turn([&] {
    for (const auto& each : actors) each.tell(0);
  });
  // The monitor does not step in while a worker is idle, so only stealing can start all of them.
  EXPECT_TRUE(eventually([&] { return count_ == GetParam(); }));
}

TEST_P(workers, keep_a_ping_pong_on_one_thread) {
  constexpr std::size_t hits = 100'000;
  std::size_t moves = 0;
  pid_t last_thread = 0;
  const auto player = [&](actor_context<ball>& self, const ball& hit) {
    thread_local const pid_t thread = gettid();
    if (std::exchange(last_thread, thread) != thread) ++moves;
    if (++count_ < hits) hit.from.tell({self.self()});
  };
  system_.spawn<ball>("", player).tell({system_.spawn<ball>("", player)});
  ASSERT_TRUE(eventually([&] { return count_ == hits; }));
  EXPECT_LT(moves, hits / 10);
}

TEST_P(workers, grow_a_tree_of_actors_depth_first_even_if_some_of_them_block) {
  struct tree {
    const std::atomic<bool>& is_over;
    std::atomic<std::size_t> finished{0};
    std::atomic<std::size_t> alive{1};
    std::atomic<std::size_t> alive_max{0};
  };
  struct branch final : actor<int> {
    branch(tree& whole, actor_ref<int> above, int levels) : counts{whole}, parent{std::move(above)}, depth{levels} {}
    void on_start(context& self) override {
      if (depth == 0) return finish(self);
      counts.alive_max = std::max(counts.alive_max.load(), counts.alive += 10);
      for (int i = 0; i < 10; ++i) self.spawn<branch>("", std::ref(counts), self.self(), depth - 1);
    }
    void receive(context& self, int) override {
      if (++reports == 10) finish(self);
    }
    void finish(context& self) const {
      --counts.alive;
      parent.tell(0);
      self.stop();
      if (depth == 0 && ++counts.finished % 2'000 == 0) counts.is_over.wait(false);
    }
    tree& counts;
    actor_ref<int> parent;
    int depth;
    int reports{0};
  };
  tree counts{is_over_};
  system_.spawn<branch>("", std::ref(counts), spawn_recorder(), /*levels=*/5);
  EXPECT_TRUE(eventually([&] { return recorded_ != 0; }));
  EXPECT_LT(counts.alive_max, 3'000 + 1'500 * GetParam()) << "the tree has 111,111 actors";
  end_test();
}

TEST_P(workers, count_the_turns_in_their_own_queues) {
  std::vector<actor_ref<int>> actors;
  while (actors.size() < 1'000) actors.push_back(system_.spawn<int>("", [this](int) { is_over_.wait(false); }));
  ASSERT_TRUE(eventually([&] { return std::ranges::none_of(actors, is_busy); }));
  EXPECT_GE(pool_->thread_metrics().shared.started_turns, 1'000U);
  run_in_turn([&] {
    for (const auto& each : actors) each.tell(0);
    EXPECT_TRUE(eventually([&] { return pool_->thread_metrics().shared.waiting_turns >= 700; }));
  });
}

/// The sum of the context switches of the pool's threads (proc(5), /proc/pid/status), or 0 if one is running.
std::size_t switches_of_sleeping_threads() {
  std::size_t sum = 0;
  for (const auto& thread : std::filesystem::directory_iterator{"/proc/self/task"}) {
    std::ifstream status{thread.path() / "status"};
    std::string key;
    std::string value;
    if (!(status >> key >> value) || !value.starts_with("stealing")) continue;
    while (status >> key) {
      if (key == "State:" && status >> value && value != "S") return 0;
      if (key.ends_with("ctxt_switches:") && status >> value) sum += std::stoul(value);
    }
  }
  return sum;
}

TEST_P(workers, all_sleep_at_rest_even_while_an_actor_blocks) {
  const auto blocker = system_.spawn<int>("", [this](int) { is_over_.wait(false); });
  const auto counter = system_.spawn<int>({.batch_max = 1}, [&](actor_context<int>& self, int left) {
    left != 0 ? self.self().tell(left - 1) : blocker.tell(0);
  });
  run_in_turn([&] { counter.tell(10'000); });
  std::size_t switches = 0;
  instant changed_at = now();
  EXPECT_TRUE(eventually([&] {
    const std::size_t latest = switches_of_sleeping_threads();
    if (std::exchange(switches, latest) != latest || latest == 0) changed_at = now();
    return now() - changed_at > 100ms;
  }));
}

TEST_P(workers, give_each_actor_and_ask_its_own_number_while_all_spawn_and_ask) {
  constexpr std::size_t spawners = 32;
  std::vector<std::vector<std::uint64_t>> numbers(spawners);
  const auto echo = system_.spawn<actor_ref<int>>("", [](const actor_ref<int>& reply_to) { reply_to.tell(0); });
  for (auto& own : numbers) {
    const auto spawner = [&](actor_context<int>& self, int left) {
      const auto child = self.spawn<int>("", [](int) {});
      EXPECT_EQ(self.system().find(child.address().path), any_ref{child});
      own.push_back(child.address().incarnation.value());
      const auto make_request = [&](const actor_ref<int>& reply_to) {
        own.push_back(reply_to.address().incarnation.value());
        return reply_to;
      };
      self.ask<int>(echo, make_request, test_timeout, [](const result<int>&) {});
      left != 1 ? self.self().tell(left - 1) : void(++count_);
    };
    system_.spawn<int>("", spawner).tell(300);
  }
  ASSERT_TRUE(eventually([&] { return count_ == spawners; }));
  std::set<std::uint64_t> distinct;
  for (const auto& own : numbers) distinct.insert(own.begin(), own.end());
  EXPECT_EQ(distinct.size(), spawners * 2 * 300);
  EXPECT_EQ(system_.actor_count(), 1 + spawners * (1 + 300));
}

TEST_P(workers, stop_each_actor_that_is_spawned_during_a_shutdown) {
  for (int round = 0; round < 20; ++round) {
    actor_system stopping{"stopping", {.runs_on = pool_}};
    std::vector<std::jthread> spawners;
    spawners.reserve(3);
    for (int i = 0; i < 3; ++i) {
      spawners.emplace_back([&] {
        for (int left = 1'000; left != 0 && stopping.try_spawn<int>("", [](int) {});) --left;
      });
    }
    while (stopping.actor_count() == 0) std::this_thread::yield();
    ASSERT_TRUE(stopping.shutdown(test_timeout));
    spawners.clear();
    ASSERT_EQ(stopping.actor_count(), 0U);
  }
}

}  // namespace
}  // namespace muster::os::work_stealing_tests
