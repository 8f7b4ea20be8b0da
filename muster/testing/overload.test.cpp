// Which requests are refused under load, and where the refused ones go.

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::overload_tests {
namespace {

using namespace std::chrono_literals;

struct job {
  static constexpr std::string_view message_name = "test.overload.job";
  using reply = std::string;
  duration length{20ms};
};
struct peek {
  static constexpr std::string_view message_name = "test.overload.peek";
  using reply = std::string;
};

const cluster_key<job> job_key{"jobs"};
const cluster_key<job> back_key{"back"};
constexpr duration timeout = 1s;

struct counts {
  int begun{0};
  int finished{0};
};

/// Takes a job's time, and answers with its name.
struct sleeper : actor_of<job> {
  sleeper(std::string own_name, counts* work) : name{std::move(own_name)}, done{work} {}
  awaitable<std::string> receive(context& self, job wanted) const {
    ++done->begun;
    auto work = self.sleep(wanted.length);
    co_await work;
    ++done->finished;
    co_return name;
  }
  std::string name;
  counts* done;
};

/// Needs a blocking thread for each job, and perhaps at its start.
struct writer : actor_of<job, peek> {
  writer(const std::string& /*key*/, bool loads_first, counts* work) : loads{loads_first}, done{work} {}
  void on_start(context& self) override {
    if (!loads) co_return;
    auto loading = self.run_blocking([] {});
    co_await loading;
  }
  awaitable<std::string> receive(context& self, job /*wanted*/) const {
    ++done->begun;
    auto write = self.run_blocking([] {});
    co_await write;
    ++done->finished;
    co_return "written";
  }
  static std::string receive(peek /*wanted*/) { return "read"; }
  bool loads;
  counts* done;
};

class under_load : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  using future = std::future<result<std::string>>;
  using asker = std::function<future()>;

  under_load() { nodes_.advance(5s); }

  actor_ref<job> offer(const std::string& name, const spawn_options& options = {}) {
    const auto worker = hosts_.at(name).offer(job_key, nodes_[name].system.spawn<sleeper>(options, name, &done_));
    nodes_.advance(1s);
    return worker;
  }
  [[nodiscard]] asker service() const {
    return [jobs = hosts_.at("c").service(job_key)] { return jobs.ask(job{}, timeout); };
  }
  /// Asks `count` times after each `interval`, and waits for the outcomes.
  std::vector<result<std::string>> load(const asker& ask, int count, duration interval, duration length) {
    std::vector<future> open;
    for (duration elapsed{0}; elapsed < length; elapsed += interval) {
      for (int i = 0; i < count; ++i) open.push_back(ask());
      nodes_.advance(interval);
    }
    std::vector<result<std::string>> outcomes;
    outcomes.reserve(open.size());
    for (auto& answer : open) outcomes.push_back(nodes_.wait_for(std::move(answer)));
    return outcomes;
  }
  static std::size_t answered(const std::vector<result<std::string>>& outcomes, std::size_t first = 0) {
    std::size_t count = 0;
    for (std::size_t i = first; i < outcomes.size(); ++i) count += outcomes[i] ? 1U : 0U;
    return count;
  }
  static std::set<std::string> answerers(const std::vector<result<std::string>>& outcomes) {
    std::set<std::string> names;
    for (const auto& outcome : outcomes) {
      if (outcome) names.insert(*outcome);
    }
    return names;
  }
  /// The node a has four blocking threads, which manage 200 writes a second. Each request goes to a new entity.
  template <typename Request>
  asker writers(bool loads) {
    if (!writers_) {
      nodes_["a"].executor->set_blocking_threads(4, 20ms);
      entities<std::variant<job, peek>>{nodes_["a"].system, nodes_["a"].cluster, "writer"}.host<writer>(loads, &done_);
      writers_.emplace(nodes_["c"].system, nodes_["c"].cluster, "writer");
      nodes_.advance(1s);
    }
    return [this] { return nodes_["c"].system.ask(writers_->ref(std::to_string(++keys_)), Request{}, timeout); };
  }
  std::uint64_t letters(const std::string& name, dead_letter_reason reason) {
    return nodes_[name].system.dead_letters().count(reason);
  }

  counts done_;
  int keys_{0};
  std::optional<entities<std::variant<job, peek>>> writers_;
  std::map<std::string, service_host> hosts_;
  testing::simulated_cluster nodes_{{"a", "b", "c"},
                                    [this](testing::simulated_node& node) {
                                      hosts_.insert_or_assign(node.name, service_host{node.system, node.cluster});
                                    },
                                    {.seed = GetParam()}};
};

INSTANTIATE_TEST_SUITE_P(seeds, under_load, ::testing::Range<std::uint64_t>(1, 3));

// --- routers ---

TEST_P(under_load, a_hash_router_does_not_send_one_user_to_other_workers) {
  using router = group_router<job>;
  const auto by_hash = router::by_hash([](const job&) { return "user"; });
  const router::choice users_own = [by_hash](auto refs, const job& sent) { return by_hash(refs, sent); };
  for (const char* name : {"a", "b"}) offer(name);
  for (const auto& strategy : {by_hash, router::prefer_local(by_hash), users_own}) {
    const router workers{hosts_.at("c").receptionist(), job_key, strategy};
    const auto outcomes = load([&] { return workers.ask(job{}, timeout); }, 1, 5ms, 3s);
    EXPECT_EQ(answerers(outcomes).size(), 1U);
    EXPECT_LT(answered(outcomes), outcomes.size() / 2);
  }
}

TEST_P(under_load, a_hash_router_stays_with_a_full_mailbox_but_not_with_a_worker_that_is_gone) {
  using router = group_router<job>;
  std::map<std::string, actor_ref<job>> workers;
  for (const char* name : {"a", "b"}) workers[name] = offer(name, {.mailbox = {.capacity = 1}});
  const router by_user{hosts_.at("c").receptionist(), job_key, router::by_hash([](const job&) { return "user"; })};
  const asker ask = [&] { return by_user.ask(job{}, timeout); };
  const auto first = answerers(load(ask, 10, 100ms, 100ms));
  ASSERT_EQ(first.size(), 1U);
  nodes_[*first.begin()].system.stop(workers.at(*first.begin()), stop_when::now);
  const auto outcomes = load(ask, 1, 100ms, 100ms);
  EXPECT_EQ(answered(outcomes), 1U);
  EXPECT_NE(answerers(outcomes), first);
}

TEST_P(under_load, other_strategies_pass_a_refused_request_to_another_worker) {
  offer("a");
  offer("c", {.mailbox = {.capacity = 1}});
  const group_router<job>::choice in_turn = [turn = std::make_shared<std::size_t>()](auto refs, const job&) {
    return ++*turn % refs.size();
  };
  for (const auto& workers : {hosts_.at("c").service(job_key, {.prefers_local = true}),
                              group_router<job>{hosts_.at("c").receptionist(), job_key, in_turn}}) {
    EXPECT_EQ(answered(load([&] { return workers.ask(job{}, timeout); }, 20, 1s, 1s)), 20U);
  }
}

// --- in a mailbox ---

TEST_P(under_load, one_peak_does_not_make_a_half_idle_service_refuse_for_good) {
  offer("a");
  const asker ask = service();
  for (int i = 0; i < 300; ++i, nodes_.advance(10ms)) (void)ask();
  EXPECT_GT(letters("a", dead_letter_reason::overloaded), 0U);
  nodes_.advance(timeout);
  EXPECT_EQ(answered(load(ask, 35, 1500ms, 6s)), 4 * 35U);
}

TEST_P(under_load, a_burst_that_fits_is_not_refused_after_slow_requests_or_an_expired_one) {
  offer("a");
  const auto jobs = hosts_.at("c").service(job_key);
  for (int i = 0; i < 5; ++i) (void)jobs.ask(job{300ms}, 5s);
  (void)jobs.ask(job{}, timeout);
  nodes_.advance(1400ms);
  EXPECT_EQ(answered(load([&] { return jobs.ask(job{1ms}, timeout); }, 200, 1s, 1s)), 200U);
  EXPECT_EQ(letters("a", dead_letter_reason::expired), 1U);
}

TEST_P(under_load, an_overloaded_worker_refuses_early_enough_for_another_to_answer) {
  offer("a");
  hosts_.at("b").offer(job_key, [](job) { return std::string{"b"}; });
  nodes_.advance(1s);
  const auto outcomes = load(service(), 1, 5ms, 6s);
  EXPECT_EQ(answered(outcomes, /*first=*/800), 400U);
}

TEST_P(under_load, an_actor_can_opt_out_of_refusals_or_of_expiry_too) {
  const auto patient = offer("a", {.sheds = shedding::expired});
  (void)load(service(), 1, 10ms, 3s);
  EXPECT_EQ(letters("a", dead_letter_reason::overloaded), 0U);
  EXPECT_GT(letters("a", dead_letter_reason::expired), 0U);
  nodes_["a"].system.stop(patient);
  nodes_.advance(1s);

  done_ = {};
  offer("c", {.sheds = shedding::never});
  for (const auto& outcome : load(service(), 1, 10ms, 3s)) EXPECT_TRUE(outcome || !is_safe_to_repeat(outcome.error()));
  nodes_.advance(5s);
  EXPECT_EQ(done_.finished, 300);
}

// --- elsewhere ---

TEST_P(under_load, entities_with_blocking_writes_answer_in_time_at_twice_their_capacity) {
  const auto outcomes = load(writers<job>(/*loads=*/false), 4, 10ms, 6s);
  EXPECT_GE(answered(outcomes, /*first=*/1200), 500U) << "of 600";
  nodes_.advance(timeout);
  EXPECT_EQ(done_.begun, done_.finished);
  EXPECT_EQ(answered(load(writers<job>(/*loads=*/false), 150, 1s, 2s)), 300U);
}

TEST_P(under_load, entities_that_also_load_their_state_answer_in_time) {
  EXPECT_GE(answered(load(writers<job>(/*loads=*/true), 2, 10ms, 20s), /*first=*/1000), 1200U) << "of 1500";
}

TEST_P(under_load, a_request_that_needs_no_blocking_thread_is_not_refused_for_them) {
  const asker write = writers<job>(/*loads=*/false);
  const asker read = writers<peek>(/*loads=*/false);
  const auto outcomes = load(
      [&] {
        for (int i = 0; i < 4; ++i) (void)write();
        return read();
      },
      1, 10ms, 4s);
  EXPECT_EQ(answered(outcomes), outcomes.size());
  EXPECT_GT(letters("a", dead_letter_reason::overloaded), 0U);
}

TEST_P(under_load, a_service_in_front_of_a_slow_singleton_refuses_before_its_handler_begins) {
  const auto singleton_at = [](const service_host& host) {
    return cluster::singleton{host.system(), host.cluster(), host.receptionist(), back_key};
  };
  singleton_at(hosts_.at("b")).host<sleeper>(std::string{"b"}, &done_);
  int failed_steps = 0;
  hosts_.at("a").offer(
      job_key, {.coroutines_max = 10'000},
      [&, back = singleton_at(hosts_.at("a")).ref()](auto& self, job wanted) -> awaitable<std::string> {
        auto step = self.ask(back, wanted, 30s);
        co_await step;
        failed_steps += step ? 0 : 1;
        co_return step.outcome();
      });
  nodes_.advance(2s);
  EXPECT_GE(answered(load(service(), 1, 10ms, 8s), /*first=*/400), 160U) << "of 200";
  nodes_.advance(timeout);
  EXPECT_EQ(failed_steps, 0);
  EXPECT_EQ(answered(load(service(), 30, 1s, 3s)), 90U);
}

TEST_P(under_load, a_service_refuses_before_its_calls_with_the_same_timeout_are_refused) {
  const auto singleton_at = [](const service_host& host) {
    return cluster::singleton{host.system(), host.cluster(), host.receptionist(), back_key};
  };
  singleton_at(hosts_.at("b")).host<sleeper>(std::string{"b"}, &done_);
  instant learnt_by{};
  int late_failures = 0;
  hosts_.at("a").offer(
      job_key, {.coroutines_max = 10'000},
      [&, back = singleton_at(hosts_.at("a")).ref()](auto& self, job wanted) -> awaitable<std::string> {
        auto step = self.ask(back, wanted, timeout);
        co_await step;
        if (!step && self.now() >= learnt_by) ++late_failures;
        co_return step.outcome();
      });
  nodes_.advance(2s);
  for (const int burst : {1, 6}) {
    learnt_by = nodes_["a"].system.now() + 4s;
    EXPECT_GE(answered(load(service(), burst, 10ms, 12s)), 480U) << "of 600";
    EXPECT_EQ(late_failures, 0) << "of 400, with bursts of " << burst;
  }
}

TEST_P(under_load, long_polls_that_time_out_refuse_nothing) {
  offer("a", {.coroutines_max = 10'000});
  const auto jobs = hosts_.at("c").service(job_key);
  (void)load([&] { return jobs.ask(job{3s}, timeout); }, 1, 10ms, 6s);
  EXPECT_EQ(done_.begun, 600);
}

TEST_P(under_load, the_time_on_the_way_to_a_singleton_counts_towards_the_deadline) {
  struct clock_reader : actor_of<job> {
    static std::string receive(context& self, job /*wanted*/) {
      return std::to_string(std::chrono::round<std::chrono::seconds>(self.time_left()).count());
    }
  };
  const auto singleton_at = [](const service_host& host) {
    return cluster::singleton{host.system(), host.cluster(), host.receptionist(), back_key};
  };
  auto answer = nodes_["c"].system.ask(singleton_at(hosts_.at("c")).ref(), job{}, 10s);
  nodes_.advance(7s);
  singleton_at(hosts_.at("a")).host<clock_reader>();
  EXPECT_EQ(nodes_.wait_for(std::move(answer)), "3");
}

}  // namespace
}  // namespace muster::overload_tests
