// The life of a request: its deadline, what its error tells, overload, and a node that stops.

#include <gtest/gtest.h>

#include <array>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/cluster/test_cluster.hpp"
#include "muster/links/batch.hpp"
#include "muster/links/packet.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::request_tests {
namespace {

using namespace std::chrono_literals;

struct job {
  static constexpr std::string_view message_name = "test.requests.job";
  using reply = std::string;
  duration length{0};
};
struct memo {
  static constexpr std::string_view message_name = "test.requests.memo";
  int number{0};
  std::string padding{};
};
struct parked {
  static constexpr std::string_view message_name = "test.requests.parked";
  actor_ref<std::string> reply_to{};
};

const cluster_key<job> job_key{"jobs"};
const cluster_key<job> inner_key{"inner"};
const cluster_key<memo> memo_key{"memos"};
const cluster_key<parked> parked_key{"parked"};

struct journal : actor_of<memo> {
  explicit journal(std::vector<int>* kept) : numbers{kept} {}
  void receive(const memo& arrived) const { numbers->push_back(arrived.number); }
  std::vector<int>* numbers;
};

/// From this random seed on, the sending node c is a guest.
constexpr std::uint64_t first_guest_seed = 100;

class a_request : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  using future = std::future<result<std::string>>;

  a_request() {
    add_sender("c");
    nodes_.advance(5s);
    (void)hosts_.at("c").receptionist().lookup(job_key);  // a guest follows a key from its first use
    (void)hosts_.at("c").receptionist().lookup(memo_key);
  }

  void add_sender(const std::string& name) {
    GetParam() >= first_guest_seed ? nodes_.add_guest(name) : nodes_.add(name);
  }

  /// The worker takes the job's time, and answers with its node's name.
  actor_ref<job> offer(const std::string& name, const spawn_options& options = {}) {
    auto worker =
        hosts_.at(name).offer(job_key, options, [this, name](auto& self, job wanted) -> awaitable<std::string> {
          ++begun_;
          auto work = self.sleep(wanted.length);
          co_await work;
          time_left_.push_back(self.time_left());
          co_return name;
        });
    nodes_.advance(1s);
    return worker;
  }
  void offer_memos(const std::string& name) {
    hosts_.at(name).offer(memo_key, [this](const memo& arrived) { memos_.push_back(arrived.number); });
  }
  future ask(duration length, duration timeout = default_ask_timeout, const std::string& from = "c") {
    return hosts_.at(from).service(job_key).ask(job{length}, timeout);
  }
  result<std::string> wait(future answer) { return nodes_.wait_for(std::move(answer), 1min); }
  std::uint64_t letters(const std::string& name, dead_letter_reason reason) {
    return nodes_[name].system.dead_letters().count(reason);
  }

  /// Starts a job of 20 ms after each `interval`, which waits 500 ms and is tried three times. Returns how many are
  /// answered in each second.
  std::vector<int> load(duration interval, std::size_t seconds) {
    std::vector<int> answered(seconds);
    std::list<std::pair<future, int>> open;
    for (duration elapsed{0}; elapsed < std::chrono::seconds{seconds}; elapsed += interval) {
      open.emplace_back(ask(20ms, 500ms), 1);
      nodes_.advance(interval);
      open.remove_if([&](auto& each) {
        if (each.first.wait_for(0s) != std::future_status::ready) return false;
        if (each.first.get()) return ++answered.at(static_cast<std::size_t>(elapsed / 1s)), true;
        if (each.second++ == 3) return true;
        each.first = ask(20ms, 500ms);
        return false;
      });
    }
    return answered;
  }

  int begun_{0};
  std::vector<duration> time_left_;
  std::vector<int> memos_;
  std::map<std::string, service_host> hosts_;
  testing::simulated_cluster nodes_{{"a", "b"},
                                    [this](testing::simulated_node& node) {
                                      hosts_.insert_or_assign(node.name, service_host{node.system, node.cluster});
                                    },
                                    {.seed = GetParam()}};
};

INSTANTIATE_TEST_SUITE_P(seeds, a_request, ::testing::Range<std::uint64_t>(1, 4));
INSTANTIATE_TEST_SUITE_P(of_a_guest, a_request, ::testing::Range(first_guest_seed, first_guest_seed + 2));

// --- deadlines ---

TEST_P(a_request, that_has_expired_in_the_mailbox_is_a_dead_letter_and_is_not_handled) {
  offer("a");
  auto slow = ask(2s);
  nodes_.advance(100ms);
  // Each timeout is longer than the time for which the actor has been busy, or it would reject the request at once.
  EXPECT_EQ(wait(ask(0s, 500ms, "a")).error().code, errc::timed_out);
  EXPECT_EQ(wait(ask(0s, 1s, "c")).error().code, errc::timed_out);
  EXPECT_TRUE(wait(std::move(slow)));
  nodes_.advance(1s);
  EXPECT_EQ(begun_, 1);
  EXPECT_EQ(letters("a", dead_letter_reason::expired), 2U);
}

TEST_P(a_request, shows_each_coroutine_its_own_deadline) {
  offer("a", {.coroutines_max = 2});
  auto first = ask(2s, 10s);
  nodes_.advance(100ms);
  EXPECT_TRUE(wait(ask(3s, 4s)) && wait(std::move(first)));
  ASSERT_EQ(time_left_.size(), 2U);
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(time_left_[0]), 8s);
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(time_left_[1]), 1s);
}

TEST_P(a_request, is_answered_again_within_a_timeout_after_a_stall) {
  offer("a");
  (void)ask(2s);
  const auto answered = load(40ms, 5);
  EXPECT_GE(answered[3], 24);
  EXPECT_GE(answered[4], 24);
}

TEST_P(a_request, is_still_answered_in_time_at_twice_the_capacity) {
  offer("a");
  const auto answered = load(10ms, 5);
  for (const std::size_t second : {2U, 3U, 4U}) EXPECT_GE(answered[second], 45) << "of 50";
  EXPECT_GT(letters("a", dead_letter_reason::overloaded), 0U);
}

TEST_P(a_request, with_a_long_timeout_is_not_refused_because_impatient_ones_expire) {
  offer("a");
  std::vector<future> patient;
  for (int i = 0; i < 50; ++i) {
    patient.push_back(ask(100ms, 6s));
    (void)ask(0s, 200ms);
  }
  for (auto& answer : patient) EXPECT_TRUE(wait(std::move(answer)));
}

// --- whether to repeat ---

TEST_P(a_request, is_safe_to_repeat_only_if_no_handler_has_seen_it) {
  EXPECT_TRUE(is_safe_to_repeat(wait(ask(0s, 1s)).error()));
  offer("a");
  EXPECT_FALSE(is_safe_to_repeat(wait(ask(2s, 1s)).error()));
  auto handled = ask(3s, 1min);
  nodes_.advance(2s);
  nodes_.kill("a");
  const error failure = wait(std::move(handled)).error();
  EXPECT_EQ(failure.code, errc::unavailable);
  EXPECT_FALSE(is_safe_to_repeat(failure));
}

TEST_P(a_request, is_not_safe_to_repeat_after_an_error_that_its_handler_has_passed_on) {
  const auto missing = hosts_.at("a").service(inner_key);
  hosts_.at("a").offer(job_key, [this, missing](auto& self, job wanted) {
    ++begun_;
    return self.ask(missing, wanted, 100ms);
  });
  for (const char* from : {"a", "c"}) {
    const auto [code, message] = wait(ask(0s, 5s, from)).error();
    EXPECT_EQ(message, "no reachable actor is registered under 'inner'") << to_string(code);
    EXPECT_FALSE(is_safe_to_repeat(wait(ask(0s, 5s, from)).error()));
  }
  EXPECT_EQ(begun_, 4);
}

TEST_P(a_request, in_the_mailbox_of_a_stopping_instance_goes_to_another) {
  const auto worker = offer("a");
  auto running = ask(2s);
  nodes_.advance(100ms);
  std::array waiting{ask(0s), ask(0s, 5s, "a")};
  offer("b");
  nodes_["a"].system.stop(worker, stop_when::now);
  for (auto& answer : waiting) EXPECT_EQ(wait(std::move(answer)), "b");
  EXPECT_FALSE(is_safe_to_repeat(wait(std::move(running)).error()));
  EXPECT_EQ(letters("a", dead_letter_reason::stopped) + letters("c", dead_letter_reason::stopped), 2U);
}

// --- a graceful stop ---

TEST_P(a_request, that_is_open_at_a_graceful_stop_still_reaches_the_actors_behind_its_handler) {
  auto next = hosts_.at("a").spawn<int>("", [this](int number) { memos_.push_back(number); });
  for (int hop = 0; hop < 3; ++hop) next = hosts_.at("a").spawn<int>("", [next](int number) { next.tell(number); });
  hosts_.at("a").offer(job_key, [next](auto& self, job wanted) -> awaitable<std::string> {
    auto work = self.sleep(wanted.length);
    co_await work;
    next.tell(7);
    co_return "done";
  });
  nodes_.advance(1s);
  auto answer = ask(3s);
  nodes_.advance(50ms);
  nodes_["a"].system.begin_shutdown();
  EXPECT_EQ(wait(std::move(answer)), "done");
  EXPECT_TRUE(nodes_.run_until([&] { return nodes_["a"].system.has_stopped(); }, 1s));
  EXPECT_EQ(memos_, std::vector{7});
}

TEST_P(a_request, that_is_open_at_a_graceful_stop_passes_several_coroutines_and_reaches_the_last_host_of_a_singleton) {
  const service_host& host = hosts_.at("a");
  const cluster::singleton writer{host.system(), host.cluster(), host.receptionist(), memo_key};
  writer.host<journal>(&memos_);
  actor_ref<job> next = host.spawn<job>("", [writer](job) { return writer.tell({7}), std::string{}; });
  for (int hop = 0; hop < 4; ++hop) {
    next = host.spawn<job>("", [next](auto& self, job wanted) -> awaitable<std::string> {
      auto work = self.sleep(wanted.length);
      co_await work;
      next.tell(wanted);
      co_return "done";
    });
  }
  nodes_.advance(5s);
  next.tell({700ms});
  nodes_.advance(50ms);
  host.system().begin_shutdown();
  EXPECT_TRUE(nodes_.run_until([&] { return host.system().has_stopped(); }, 5s));
  EXPECT_EQ(memos_, std::vector{7});
}

TEST_P(a_request, that_has_expired_while_its_singleton_had_no_host_is_not_handled) {
  struct counter : actor_of<job> {
    explicit counter(int* count) : begun{count} {}
    [[nodiscard]] std::string receive(job /*wanted*/) const { return std::to_string(++*begun); }
    int* begun;
  };
  const auto singleton_at = [](const service_host& host) {
    return cluster::singleton{host.system(), host.cluster(), host.receptionist(), job_key};
  };
  const auto proxy = singleton_at(hosts_.at("c"));
  EXPECT_EQ(wait(hosts_.at("c").system().ask(proxy.ref(), job{}, 1s)).error().code, errc::timed_out);
  const auto hosted = singleton_at(hosts_.at("a"));
  hosted.host<counter>(&begun_);
  EXPECT_EQ(wait(hosts_.at("c").system().ask(proxy.ref(), job{}, 10s)), "1");
}

TEST_P(a_request, is_answered_although_its_node_leaves_or_its_askers_node_stops) {
  offer("a");
  auto answer = ask(3s);
  nodes_.advance(50ms);
  nodes_["a"].cluster->leave();
  nodes_["c"].system.begin_shutdown();
  EXPECT_EQ(wait(std::move(answer)), "a");
}

TEST_P(a_request, whose_reply_to_waits_for_a_timer_is_answered_before_its_node_stops) {
  using step = std::variant<parked, actor_ref<std::string>>;
  hosts_.at("a").offer(parked_key, hosts_.at("a").spawn<step>("", [](auto& self, const step& next) {
    if (const auto* const request = std::get_if<parked>(&next)) return void(self.after(1s, request->reply_to));
    std::get<1>(next).tell("late");
  }));
  nodes_.advance(1s);
  auto answer = hosts_.at("c").service(parked_key).ask(parked{});
  nodes_.advance(50ms);
  nodes_["a"].system.begin_shutdown();
  EXPECT_EQ(wait(std::move(answer)), "late");
}

TEST_P(a_request, that_comes_while_its_node_drains_is_refused_and_safe_to_retry) {
  offer("a", {.coroutines_max = 2});
  const auto worker = hosts_.at("c").service(job_key).pick({});
  auto open = ask(3s);
  nodes_.advance(50ms);
  nodes_["a"].system.begin_shutdown();
  nodes_.advance(1s);
  EXPECT_TRUE(is_safe_to_repeat(nodes_.ask("c", worker, job{}).error()));
  EXPECT_EQ(wait(std::move(open)), "a");
}

TEST_P(a_request, in_a_steady_stream_neither_delays_a_stop_nor_makes_it_warn) {
  offer("a");
  offer("b");
  hosts_.at("a")
      .spawn<int>("",
                  [jobs = hosts_.at("a").service(job_key)](auto& self, int) {
                    (void)self.ask(jobs, job{});
                    self.after(10ms, 0);
                  })
      .tell(0);
  std::vector<future> answers;
  for (int i = 0; i < 110; ++i, nodes_.advance(10ms)) {
    if (i == 10) nodes_["a"].system.begin_shutdown();
    answers.push_back(ask(0s));
  }
  EXPECT_TRUE(nodes_["a"].system.has_stopped());
  EXPECT_TRUE(nodes_["a"].log.values("drain_timed_out", "node").empty());
  for (auto& answer : answers) EXPECT_TRUE(wait(std::move(answer)));
}

TEST_P(a_request, that_keeps_coming_through_an_old_ref_is_no_reason_to_warn_of_lost_messages) {
  offer("a");
  const auto worker = hosts_.at("c").service(job_key).pick({});
  nodes_["a"].system.begin_shutdown();
  for (int i = 0; i < 300; ++i, nodes_.advance(10ms)) (void)nodes_["c"].system.ask(worker, job{});
  EXPECT_TRUE(nodes_["a"].system.has_stopped());
  EXPECT_TRUE(nodes_["a"].log.values("drain_timed_out", "node").empty());
}

TEST_P(a_request, does_not_keep_a_system_with_endless_loops_and_timers_from_stopping_soon) {
  hosts_.at("a").spawn<int>("", [](auto& self, int) { self.self().tell(0); }).tell(0);
  hosts_.at("a").spawn<int>("", [](auto& self, int) { self.after(1ms, 0); }).tell(0);
  nodes_["a"].system.begin_shutdown();
  EXPECT_TRUE(nodes_.run_until([&] { return nodes_["a"].system.has_stopped(); }, 1s));
}

// --- services ---

TEST_P(a_request, calls_its_callback_once) {
  offer("a");
  std::vector<result<std::string>> answers;
  const auto keep = [&answers](result<std::string> answer) { answers.push_back(std::move(answer)); };
  hosts_.at("c").service(job_key).ask(job{}, 1s, keep);
  nodes_["c"].system.ask(hosts_.at("c").service(job_key).pick({}), job{2s}, 1s, keep);
  nodes_.advance(5s);
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[0], "a");
  EXPECT_EQ(answers[1].error().code, errc::timed_out);
}

TEST_P(a_request, goes_to_an_instance_of_its_own_node_if_the_router_prefers_that) {
  offer("a");
  const auto workers = hosts_.at("b").service(job_key, {.prefers_local = true});
  EXPECT_EQ(wait(workers.ask(job{})), "a");
  offer("b");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(wait(workers.ask(job{})), "b");
}

TEST_P(a_request, that_throws_does_not_end_a_service_with_options_unless_they_say_so) {
  const auto throws = [](job) -> std::string { throw std::runtime_error{"no"}; };
  const auto lasting = hosts_.at("a").offer(job_key, {.coroutines_max = 5}, throws);
  const auto ending = hosts_.at("a").offer(inner_key, {.on_failure = {supervision::action::stop}}, throws);
  for (const auto& worker : {lasting, ending}) worker.tell({});
  nodes_.advance(1s);
  EXPECT_TRUE(!lasting.is_stopped() && ending.is_stopped());
}

using a_told_message = a_request;
INSTANTIATE_TEST_SUITE_P(seeds, a_told_message, ::testing::Range<std::uint64_t>(1, 4));
INSTANTIATE_TEST_SUITE_P(of_a_guest, a_told_message, ::testing::Range(first_guest_seed, first_guest_seed + 2));

TEST_P(a_told_message, waits_for_the_first_instance_and_is_not_passed_by_later_ones) {
  const auto memos = hosts_.at("c").service(memo_key);
  std::vector<int> sent;
  for (int number = 0; number < 2000; ++number) {
    if (number == 1000) offer_memos("a");
    memos.tell({sent.emplace_back(number)});
    nodes_.advance(1ms);
  }
  nodes_.advance(1s);
  EXPECT_EQ(memos_, sent);
}

TEST_P(a_told_message, waits_only_for_five_seconds_and_in_a_bounded_number) {
  const auto memos = hosts_.at("c").service(memo_key);
  EXPECT_TRUE(is_safe_to_repeat(memos.try_tell({}).error()));
  for (int number = 0; number < 10'003; ++number) memos.tell({number});
  EXPECT_EQ(nodes_["c"].system.dead_letters().count(), 3U);
  nodes_.advance(6s);
  EXPECT_EQ(nodes_["c"].system.dead_letters().count(), 10'003U);
}

TEST_P(a_told_message, does_not_wait_for_a_key_that_has_had_an_instance) {
  offer_memos("a");
  nodes_.advance(1s);
  hosts_.at("c").service(memo_key).tell({});
  nodes_.kill("a");
  nodes_.advance(1s);
  const auto before = nodes_["c"].system.dead_letters().count();
  hosts_.at("c").service(memo_key).tell({});
  EXPECT_EQ(nodes_["c"].system.dead_letters().count(), before + 1);
}

TEST_P(a_told_message, arrives_from_a_program_that_starts_tells_and_ends) {
  offer_memos("a");
  add_sender("d");
  hosts_.at("d").service(memo_key).tell({1});
  nodes_["d"].system.begin_shutdown();
  nodes_.advance(6s);
  EXPECT_EQ(memos_, std::vector{1});
}

TEST_P(a_told_message, that_is_large_arrives_although_its_receivers_node_begins_to_leave) {
  offer_memos("a");
  nodes_.advance(1s);
  nodes_.network().bytes_per_second = 500'000;
  hosts_.at("c").service(memo_key).tell({1, std::string(500'000, 'x')});
  nodes_["a"].system.begin_shutdown();
  nodes_.advance(5s);
  EXPECT_EQ(memos_, std::vector{1});
}

TEST_P(a_told_message, is_not_cut_off_on_a_slow_line_while_its_stopping_sender_has_time_left) {
  offer_memos("a");
  nodes_.advance(1s);
  nodes_.network().bytes_per_second = 500'000;
  for (int number = 0; number < 10; ++number)
    hosts_.at("c").service(memo_key).tell({number, std::string(300'000, 'x')});
  nodes_["c"].system.begin_shutdown();
  nodes_.advance(10s);
  EXPECT_EQ(memos_.size(), 10U);
}

TEST_P(a_told_message, that_is_large_is_neither_lost_nor_passed_when_a_singleton_moves) {
  actor_ref<memo> target;
  for (const auto& [name, host] : hosts_) {
    const cluster::singleton one{host.system(), host.cluster(), host.receptionist(), memo_key};
    if (!host.is_guest()) one.host<journal>(&memos_);
    if (name == "b" || host.is_guest()) target = one.ref();
  }
  nodes_.advance(5s);
  nodes_.network().bytes_per_second = 2'000'000;
  std::vector<int> sent;
  for (int number = 0; number < 60; ++number) {
    if (number == 20) nodes_["a"].system.begin_shutdown();
    target.tell({sent.emplace_back(number), std::string(100'000, 'x')});
    nodes_.advance(5ms);
  }
  nodes_.advance(10s);
  EXPECT_EQ(memos_, sent);
}

/// The frame without the records of its messages. Empty unless the frame has a batch with a record.
bytes without_records(const bytes& frame) {
  const cluster::frame_view sent = *cluster::decode_frame(frame);
  byte_reader in{sent.payload};
  if (sent.header.layer != cluster::channel::actors || in.u8() != cluster::link_version) return {};
  byte_writer payload;
  payload.u8(cluster::link_version);
  payload.size(in.size());  // the receiver's incarnation
  links::packet packet = *links::decode_packet(in.rest());
  links::batch_writer stripped;
  bool had_record = false;
  for (links::batch_reader batch{packet.body}; auto entry = batch.next();) {
    had_record = !std::exchange(entry->item.record, {}).empty() || had_record;
    stripped.add(entry->item);
  }
  const bytes body = stripped.take();
  packet.body = body;
  links::encode(packet, payload);
  return had_record ? cluster::encode_frame(sent.header, std::move(payload).take()) : bytes{};
}

TEST(a_request_without_its_record, is_answered_or_expires) {
  cluster::testing::test_cluster nodes;
  nodes.codecs = message::inbound_messages();
  nodes.start_all(2);
  nodes.network.drops = [&nodes](cluster::channel, const bytes& frame) {
    const bytes stripped = without_records(frame);
    if (!stripped.empty()) nodes.network.inject("at-A", stripped, "B");
    return !stripped.empty();
  };
  const auto worker = nodes.system("A").spawn<job>("", [](auto& self, job wanted) -> awaitable<std::string> {
    auto work = self.sleep(wanted.length);
    co_await work;
    co_return "done";
  });
  const auto remote = message::remote_ref_of<job>(nodes.system("B").kernel(), worker.address());
  std::array answers{nodes.system("B").ask(remote, job{1s}, 1min), nodes.system("B").ask(remote, job{0s}, 100ms)};
  nodes.run(5s);
  EXPECT_EQ(answers[0].get(), "done");
  EXPECT_EQ(nodes.system("A").dead_letters().count(dead_letter_reason::expired), 1U);
}

TEST(a_starting_seed, waits_a_while_for_a_seed_that_listens_but_is_paused) {
  for (const auto pause : {3s, 20s}) {
    testing::simulated_cluster nodes{{"a", "b"}, [](testing::simulated_node&) {}};
    nodes.advance(5s);
    nodes.pause("b", pause);
    nodes.restart("a");
    const auto has_joined = [&] { return nodes["a"].cluster->members()->phase == cluster::phase::joined; };
    EXPECT_TRUE(nodes.run_until(has_joined, 8s));
    EXPECT_EQ(nodes["a"].cluster->members()->members.size(), pause == 3s ? 2U : 1U);
  }
}

}  // namespace
}  // namespace muster::request_tests
