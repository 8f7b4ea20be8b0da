// What a cluster shows of its requests: traces across nodes, metrics, and the log.

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/busy_actors.hpp"
#include "muster/placement/entities.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/topic.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::observing_tests {
namespace {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

struct pack {
  static constexpr std::string_view message_name = "test.observing.pack";
  using reply = void;
  std::string what{};
  duration length{0};
};
const cluster_key<pack> packer_key{"packer"};

/// Notes the state of each message's trace.
struct packer : actor_of<pack> {
  packer(const std::string& /*key*/, texts* all_states) : states{*all_states} {}
  awaitable<result<void>> receive(context& self, pack wanted) const {
    auto work = self.sleep(wanted.length);
    co_await work;
    states.push_back(current_trace().value_or(trace_context{}).state);
    if (wanted.what == "throw") throw std::runtime_error{"torn"};
    if (wanted.what == "fail") co_return fail(errc::not_found, "no box");
    co_return {};
  }
  texts& states;
};

trace_context trace_with(std::string state) { return {.trace_id = {1, 2}, .span_id = 3, .state = std::move(state)}; }

class observed : public ::testing::Test {
 protected:
  observed() { nodes_.advance(5s); }

  void offer(const std::string& node, spawn_options options = {}) {
    options.on_failure = {supervision::action::restart};
    hosts_.at(node).offer(packer_key, nodes_[node].system.spawn<packer>(options, std::string{}, &states_));
    nodes_.advance(1s);
  }
  auto ask(pack request, duration timeout = 1min) {
    return hosts_.at("b").service(packer_key).ask(std::move(request), timeout);
  }
  /// The value of one sample on that node, or "none".
  std::string metric(const std::string& sample, const std::string& node = "a") {
    const std::string text = nodes_[node].cluster->metrics();
    const std::string start = fmt::format("\nmuster_cluster_{} ", sample);
    const std::size_t found = text.find(start);
    if (found == std::string::npos) return "none";
    return text.substr(found + start.size(), text.find('\n', found + 1) - found - start.size());
  }
  std::string requests(std::string_view outcome) {
    return metric(fmt::format(R"(requests_total{{kind="service",name="packer",outcome="{}"}})", outcome));
  }

  texts states_;
  std::map<std::string, service_host> hosts_;
  testing::simulated_cluster nodes_{{"a", "b"}, [this](testing::simulated_node& node) {
                                      hosts_.insert_or_assign(node.name, service_host{node.system, node.cluster});
                                    }};
};

TEST_F(observed, a_trace_waits_with_its_message_for_the_first_instance_of_a_service) {
  for (const char* const state : {"tell=1", "tell=2"}) {
    const trace_scope traced{trace_with(state)};
    hosts_.at("b").service(packer_key).tell({});
  }
  hosts_.at("b").service(packer_key).tell({});
  nodes_.advance(1s);
  offer("a");
  EXPECT_EQ(states_, (texts{"tell=1", "tell=2", ""}));
}

TEST_F(observed, a_trace_stays_with_an_ask_that_its_router_repeats) {
  {
    const trace_scope traced{trace_with("ask=1")};
    (void)ask({});
  }
  nodes_.advance(1s);
  offer("a");
  EXPECT_EQ(states_, texts{"ask=1"});
}

TEST_F(observed, a_trace_waits_with_its_message_until_a_node_hosts_the_entity) {
  const entities<pack> boxes{nodes_["b"].system, nodes_["b"].cluster, "box"};
  {
    const trace_scope traced{trace_with("early=1")};
    boxes.tell("1", {});
  }
  entities<pack>{nodes_["a"].system, nodes_["a"].cluster, "box"}.host<packer>(&states_);
  nodes_.advance(3s);
  const trace_scope traced{trace_with("late=1")};
  boxes.tell("1", {});
  EXPECT_TRUE(nodes_.ask("b", boxes.ref("1"), pack{}));
  EXPECT_EQ(states_, (texts{"early=1", "late=1", "late=1"}));
  EXPECT_EQ(metric(R"(requests_total{kind="entities",name="box",outcome="handled"})"), "3");
}

TEST_F(observed, a_trace_reaches_the_subscribers_of_a_topic_but_not_those_of_a_key) {
  const auto subscriber = nodes_["a"].system.spawn<packer>("", std::string{}, &states_);
  ASSERT_TRUE((topic<pack>{hosts_.at("a").receptionist(), "news"}.subscribe(subscriber)));
  const auto follower = nodes_["a"].system.spawn<listing<pack>>(
      "", [this](const listing<pack>&) { states_.emplace_back(current_trace() ? "traced listing" : "listing"); });
  nodes_.advance(1s);
  const trace_scope traced{trace_with("news=1")};
  topic<pack>{hosts_.at("b").receptionist(), "news"}.publish({});
  nodes_.advance(1s);
  hosts_.at("a").receptionist().tell(receptionist::subscribe{packer_key, follower});
  nodes_.advance(1s);
  EXPECT_EQ(states_, (texts{"news=1", "listing"}));
}

TEST_F(observed, the_largest_message_arrives_with_the_largest_trace) {
  offer("a");
  const std::string state = "a=" + std::string(256, 'x') + ",z=" + std::string(251, 'x');
  const trace_scope traced{trace_with(state)};
  const auto target = hosts_.at("b").service(packer_key).pick({});
  pack largest{std::string(cluster::options{}.frame_bytes_max, 'x')};
  while (!target.try_tell(largest)) largest.what.pop_back();
  nodes_.advance(5s);
  EXPECT_EQ(states_, texts{state});
}

TEST_F(observed, the_metrics_count_each_request_of_a_service_by_its_outcome_with_its_times) {
  offer("a", {.sheds = shedding::expired});
  (void)ask({.length = 3s});
  (void)ask({}, 1s);
  (void)ask({.length = 2s}, 4s);
  (void)ask({"fail"});
  (void)ask({"throw"});
  nodes_.advance(2s);
  EXPECT_EQ(metric(R"(queued_requests{kind="service",name="packer"})"), "4");
  nodes_.advance(10s);
  for (const auto* outcome : {"handled", "expired", "late", "error", "exception"}) {
    EXPECT_EQ(requests(outcome), "1") << outcome;
  }
  EXPECT_EQ(metric(R"(queued_requests{kind="service",name="packer"})"), "0");
  const auto bucket = [&](std::string_view histogram, std::string_view bound) {
    return metric(
        fmt::format(R"(request_{}_seconds_bucket{{kind="service",name="packer",le="{}"}})", histogram, bound));
  };
  EXPECT_EQ((texts{bucket("handler", "1"), bucket("handler", "2.5"), bucket("handler", "+Inf")}),
            (texts{"2", "3", "4"}));
  EXPECT_EQ((texts{bucket("wait", "2.5"), bucket("wait", "+Inf")}), (texts{"1", "5"}));
  EXPECT_EQ(nodes_["a"].log.values("actor_failed", "key"), texts{"packer"});
}

TEST_F(observed, a_caller_counts_each_ask_once_also_if_it_finds_no_actor) {
  (void)ask({}, 1s);
  nodes_.advance(2s);
  offer("a");
  (void)ask({});
  (void)ask({"fail"});
  (void)ask({.length = 3s}, 1s);
  nodes_.advance(5s);
  (void)ask({.length = 1min});
  nodes_.advance(1s);
  actor_kernel::busiest_actors(*nodes_["a"].system.kernel(), /*count_max=*/1).at(0).actor->handle_stop(stop_when::now);
  nodes_.advance(1s);
  for (const auto* outcome : {"no_actor", "answered", "error", "timed_out", "unavailable"}) {
    const auto sample = fmt::format(R"(asks_total{{kind="service",name="packer",outcome="{}"}})", outcome);
    EXPECT_EQ(metric(sample, "b"), "1") << outcome;
  }
}

TEST_F(observed, a_caller_counts_its_asks_of_entities) {
  const entities<pack> boxes{nodes_["b"].system, nodes_["b"].cluster, "box"};
  (void)nodes_["b"].system.ask(boxes.ref("1"), pack{}, 1s);
  nodes_.advance(2s);
  entities<pack>{nodes_["a"].system, nodes_["a"].cluster, "box"}.host<packer>(&states_);
  (void)nodes_["b"].system.ask(boxes.ref("1"), pack{}, 1min);
  nodes_.advance(30s);
  EXPECT_EQ(metric(R"(asks_total{kind="entities",name="box",outcome="timed_out"})", "b"), "1");
  EXPECT_EQ(metric(R"(asks_total{kind="entities",name="box",outcome="answered"})", "b"), "1");
}

TEST_F(observed, a_router_takes_a_trace_directly) {
  offer("a");
  const trace_scope other{trace_with("other=1")};
  const auto packers = hosts_.at("b").service(packer_key);
  packers.tell(trace_with("tell=1"), {});
  (void)packers.ask(trace_with("ask=1"), pack{});
  packers.ask(std::nullopt, pack{}, 1s, [](const result<void>&) {});
  nodes_.advance(1s);
  EXPECT_EQ(states_, (texts{"tell=1", "ask=1", ""}));
}

TEST_F(observed, no_message_stays_queued_in_the_metrics_when_its_service_stops) {
  offer("a");
  for (int i = 0; i < 3; ++i) (void)ask({.length = 1min});
  nodes_.advance(1s);
  const auto busiest = actor_kernel::busiest_actors(*nodes_["a"].system.kernel(), /*count_max=*/1);
  ASSERT_EQ(busiest.size(), 1U);
  EXPECT_EQ(busiest.front().queued_count, 2U);
  busiest.front().actor->handle_stop(stop_when::now);
  nodes_.advance(1s);
  EXPECT_EQ((texts{requests("cancelled"), requests("stopped")}), (texts{"1", "2"}));
  EXPECT_EQ(metric(R"(queued_requests{kind="service",name="packer"})"), "0");
}

TEST_F(observed, a_key_for_each_customer_makes_a_bounded_number_of_labels) {
  const auto handled = [&](std::string_view name) {
    return metric(fmt::format(R"(requests_total{{kind="service",name="{}",outcome="handled"}})", name));
  };
  const service_key<int> odd_key{"\"\n\xff"};
  for (std::size_t i = 0; i < actor_kernel::metric_table<actor_kernel::work_metrics>::names_max + 10; ++i) {
    const auto actor = hosts_.at("a").offer(i == 0 ? odd_key : service_key<int>{std::to_string(i)}, [](int) {});
    nodes_.advance(100ms);
    actor.tell(1);
  }
  nodes_.advance(1s);
  EXPECT_EQ((texts{handled(R"(\"\\x0a\\xff)"), handled("199"), handled("200"), handled("(other)")}),
            (texts{"1", "1", "none", "10"}));
}

TEST_F(observed, a_service_that_is_a_function_has_its_key_in_its_path) {
  EXPECT_TRUE(
      hosts_.at("a").offer(service_key<int>{"shop/orders"}, [](int) {}).path().starts_with("/user/shop_orders$"));
}

TEST_F(observed, an_overload_is_logged_once_at_its_start_and_once_at_its_end) {
  offer("a", {.mailbox = {.capacity = 1}});
  const testing::recording_log& log = nodes_["a"].log;
  for (int i = 0; i < 20; ++i) {
    (void)ask({.length = 15s});
    nodes_.advance(500ms);
  }
  EXPECT_EQ(log.values("overload_began", "name"), texts{"packer"});
  EXPECT_EQ(log.values("overload_ended", "name"), texts{});
  nodes_.advance(actor_kernel::overload_log::quiet_time);
  EXPECT_EQ(log.values("overload_ended", "refused"), texts{requests("mailbox_full")});
  EXPECT_NE(requests("mailbox_full"), "0");
}

TEST_F(observed, the_log_names_a_member_that_becomes_unreachable_returns_and_is_removed) {
  nodes_.add("c");
  nodes_.advance(5s);
  nodes_.pause("c", 15s);
  nodes_.advance(25s);
  nodes_.kill("c");
  nodes_.advance(70s);
  nodes_["b"].system.begin_shutdown();
  nodes_.advance(5s);
  texts lines;
  for (const event& entry : nodes_["a"].log.events) {
    if (!entry.name.starts_with("member_")) continue;
    lines.push_back(fmt::format("{} {} {}", to_string(entry.level), entry.name, entry.fields.at(1).value));
  }
  EXPECT_EQ(lines, (texts{"warning member_unreachable c", "warning member_returned c", "warning member_unreachable c",
                          "warning member_removed c", "info member_left b"}));
}

TEST_F(observed, a_node_is_not_ready_before_it_has_joined_nor_from_the_start_of_its_leave) {
  EXPECT_EQ(nodes_["a"].cluster->why_not_ready(), "");
  nodes_.add("c");
  EXPECT_EQ(nodes_["c"].cluster->why_not_ready(), "it has not joined its cluster yet");
  nodes_["a"].system.begin_shutdown();
  nodes_["b"].cluster->leave();
  EXPECT_EQ(nodes_["a"].cluster->why_not_ready(), "it is leaving");
  EXPECT_EQ(nodes_["b"].cluster->why_not_ready(), "it is leaving");
}

}  // namespace
}  // namespace muster::observing_tests
