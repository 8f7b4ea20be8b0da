#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <future>
#include <set>
#include <string>
#include <unordered_set>
#include <variant>
#include <vector>

#include "muster/actor/test_system.hpp"
#include "muster/base/prng.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

// In these tests, actors perform random operations, and the executor runs the actors in a random order.

struct work {};
struct fail_now {};
struct stop_now {};
struct spawn_child {};
struct watch_actor {
  any_ref target;
};
struct unwatch_actor {
  any_ref target;
};
struct tick {};
struct set_timer {};
struct question {
  actor_ref<int> reply_to;
  bool should_answer{true};
};
struct ask_actor {
  actor_ref<question> target;
};
using message = std::variant<work, fail_now, stop_now, spawn_child, watch_actor, unwatch_actor, tick, set_timer,
                             question, ask_actor, terminated>;

class worker;

/// The test's record of the actors' actions.
struct action_record {
  std::uint64_t sent{0};
  std::uint64_t handled{0};
  std::set<worker*> instances;
  std::vector<actor_ref<message>> actors;
  std::vector<std::string> violations;

  void tell(const actor_ref<message>& target, message command) {
    ++sent;
    target.tell(std::move(command));
  }
};

spawn_options random_options(prng& random) {
  spawn_options options;
  options.batch_max = 1 + random.below(4);
  if (random.chance(1, 3)) options.mailbox.capacity = 1 + random.below(4);
  if (random.chance(1, 2)) {
    options.on_failure.on_failure = supervision::action::restart;
    options.on_failure.restarts_max = random.below(4);
    if (random.chance(1, 2)) options.on_failure.backoff = 10ms;
  }
  return options;
}

class worker : public actor<message> {
 public:
  worker(action_record& record, prng& random, int depth) : record_{record}, random_{random}, depth_{depth} {
    record_.instances.insert(this);
  }
  ~worker() override { record_.instances.erase(this); }

  void receive(context& self, message command) override {
    const bool is_counted = !std::holds_alternative<tick>(command) && !std::holds_alternative<terminated>(command);
    if (is_counted) ++record_.handled;
    std::visit([&]<typename A>(A& alternative) { handle(self, alternative); }, command);
  }

  /// Call this when no message is in flight.
  void check_when_idle() const {
    for (const auto& target : watched_) {
      if (target.is_stopped()) record_.violations.push_back("no terminated came for " + target.path());
    }
    if (completed_asks_ != asks_) record_.violations.emplace_back("a question has no outcome, or two");
  }

 private:
  void handle(context&, const work&) {}
  void handle(context&, const fail_now&) { throw std::runtime_error{"failure requested by the test"}; }
  void handle(context& self, const stop_now&) { self.stop(); }
  void handle(context& self, const spawn_child&) {
    if (depth_ == 0) return;
    if (auto child =
            self.try_spawn<worker>(random_options(random_), std::ref(record_), std::ref(random_), depth_ - 1)) {
      record_.actors.push_back(*child);
    }
  }
  void handle(context& self, const watch_actor& command) {
    self.watch(command.target);
    watched_.insert(command.target);
  }
  void handle(context& self, const unwatch_actor& command) {
    self.unwatch(command.target);
    watched_.erase(command.target);
  }
  void handle(context&, const tick&) {}
  void handle(context& self, const set_timer&) {
    const auto id = random_.chance(1, 2) ? self.after(5ms, tick{}) : self.every(7ms, tick{});
    if (timers_.size() > 2) {
      (void)self.cancel(timers_.back());
      timers_.pop_back();
    }
    timers_.push_back(id);
  }
  void handle(context&, const question& request) {
    if (request.should_answer) (void)request.reply_to.try_tell(1);
  }
  void handle(context& self, const ask_actor& command) {
    ++asks_;
    self.ask<int>(
        command.target,
        [this](actor_ref<int> reply_to) {
          return question{std::move(reply_to), /*should_answer=*/random_.chance(1, 2)};
        },
        20ms, [this](const result<int>&) { ++completed_asks_; });
  }
  void handle(context&, const terminated& notice) {
    if (watched_.erase(notice.ref) == 0) {
      record_.violations.push_back("terminated for an unwatched actor: " + notice.ref.path());
    }
    if (!notice.ref.is_stopped()) record_.violations.push_back("terminated for a running actor: " + notice.ref.path());
  }

  action_record& record_;
  prng& random_;
  const int depth_;  // how many levels of children may be spawned below this actor
  std::unordered_set<any_ref> watched_;
  std::vector<timer_id> timers_;
  int asks_{0};
  int completed_asks_{0};
};

void do_random_action(action_record& record, test_system& env, prng& random,
                      std::vector<std::future<result<int>>>& futures) {
  const auto random_actor = [&] { return record.actors[random.below(record.actors.size())]; };
  const auto target = random_actor();
  switch (random.below(12)) {
    case 0:
      record.actors.push_back(
          env.system.spawn<worker>(random_options(random), std::ref(record), std::ref(random), /*depth=*/2));
      break;
    case 1: record.tell(target, fail_now{}); break;
    case 2: record.tell(target, stop_now{}); break;
    case 3: env.system.stop(target, random.chance(1, 2) ? stop_when::now : stop_when::drained); break;
    case 4: record.tell(target, spawn_child{}); break;
    case 5: record.tell(target, watch_actor{random_actor()}); break;
    case 6: record.tell(target, unwatch_actor{random_actor()}); break;
    case 7: record.tell(target, set_timer{}); break;
    case 8:
      futures.push_back(env.system.ask<int>(
          actor_ref<question>{target}, [](actor_ref<int> reply_to) { return question{std::move(reply_to)}; }, 20ms));
      break;
    case 9: record.tell(target, ask_actor{random_actor()}); break;
    case 10:
      // Let only a few actors run, so that some messages stay queued.
      for (auto turns = random.below(10); turns > 0; --turns) {
        (void)env.executor->step();
      }
      break;
    default: record.tell(target, work{}); break;
  }
  if (random.chance(1, 20)) env.advance(std::chrono::milliseconds{random.below(15)});
}

RC_GTEST_PROP(chaos, completes_every_watch_and_ask_and_leaks_no_actor, (std::uint64_t seed)) {
  prng random{seed};
  action_record record;
  std::vector<std::future<result<int>>> futures;
  {
    test_system env{"chaos", seed};
    record.actors.push_back(env.system.spawn<worker>("first", std::ref(record), std::ref(random), /*depth=*/2));
    for (int i = 0; i < 300; ++i) {
      do_random_action(record, env, random, futures);
    }
    // Advance past every restart backoff and ask timeout. Then let the actors handle all queued messages.
    env.advance(100ms);
    env.run();
    for (const auto* instance : record.instances) {
      instance->check_when_idle();
    }
    for (auto& answer : futures) {
      RC_ASSERT(answer.wait_for(0s) == std::future_status::ready);
    }
    RC_ASSERT(env.system.shutdown(10s).has_value());
    RC_ASSERT(env.system.actor_count() == 0U);
    RC_ASSERT(env.executor->run() == 0U);
  }
  RC_ASSERT(record.instances.empty());
  RC_ASSERT(record.violations == std::vector<std::string>{});
}

RC_GTEST_PROP(chaos, every_message_is_handled_or_becomes_a_dead_letter, (std::uint64_t seed)) {
  prng random{seed};
  action_record record;
  test_system env{"chaos", seed};
  record.actors.push_back(env.system.spawn<worker>("first", std::ref(record), std::ref(random), /*depth=*/2));
  for (int i = 0; i < 300; ++i) {
    const auto target = record.actors[random.below(record.actors.size())];
    switch (random.below(8)) {
      case 0:
        record.actors.push_back(
            env.system.spawn<worker>(random_options(random), std::ref(record), std::ref(random), /*depth=*/2));
        break;
      case 1: record.tell(target, fail_now{}); break;
      case 2: record.tell(target, spawn_child{}); break;
      case 3: env.system.stop(target, random.chance(1, 2) ? stop_when::now : stop_when::drained); break;
      case 4: (void)env.executor->step(); break;
      default: record.tell(target, work{}); break;
    }
  }
  RC_ASSERT(env.system.shutdown(10s).has_value());
  RC_ASSERT(record.sent == record.handled + env.system.dead_letters().count());
}

}  // namespace
}  // namespace muster::testing
