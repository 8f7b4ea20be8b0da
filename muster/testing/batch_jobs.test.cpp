// What a sender that waits for room can rely on, as a member and as a guest.

#include "muster/testing/callers.test.hpp"

namespace muster::testing {
namespace {

class a_batch_job : public servers_and_either_caller {
 protected:
  void start() {
    ASSERT_TRUE(find_printers(add_caller("job", /*is_guest=*/GetParam())));
    trays_.emplace(host_of("job").system(), host_of("job").cluster(), "trays", tray_options_);
    nodes_->advance(1s);
    if (GetParam()) near_ = host_of("job").cluster()->members()->gateway;
    far_ = near_ == "b" ? "c" : "b";
  }
  void send(const actor_ref<page>& to, int count, std::chrono::milliseconds each, duration pause = {}) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(nodes_->run_until([&] { return to.has_room(); }, 10min));
      to.tell({sent_.emplace_back(static_cast<int>(sent_.size())), each, text_});
      if (pause != duration{}) nodes_->advance(pause);
    }
  }
  void expect_all_on(const std::string& server) {
    EXPECT_TRUE(nodes_->run_until([&] { return printed_[server].size() >= sent_.size(); }, 10min));
    EXPECT_TRUE(printed_[server] == sent_) << printed_[server].size() << " of " << sent_.size();
    EXPECT_EQ(dead_letters(), 0U);
  }
  std::uint64_t dead_letters() { return (*nodes_)["job"].system.dead_letters().count(); }

  std::optional<entities<page>> trays_;
  std::string near_{"a"};  // a guest's gateway and proxy
  std::string far_;
  std::string text_;
  std::vector<int> sent_;
};
INSTANTIATE_TEST_SUITE_P(as_a, a_batch_job, ::testing::Bool(), caller_kind);

TEST_P(a_batch_job, does_not_drop_its_last_messages_when_it_stops) {
  start();
  send(printer_on(host_of("job"), far_), 2000, 20ms);
  stop(host_of("job"));
  expect_all_on(far_);
}

TEST_P(a_batch_job, does_not_end_successfully_while_its_messages_depend_on_a_third_node) {
  start();
  send(trays_->ref(tray_key_on(far_)), 7000, 5ms);
  stop(host_of("job"));
  nodes_->kill(near_);
  expect_all_on(far_);
}

TEST_P(a_batch_job, is_answered_by_an_idle_actor_while_another_has_a_backlog) {
  start();
  send(printer_on(host_of("job"), near_), 1000, 100ms);
  EXPECT_EQ(nodes_->ask("job", trays_->ref(tray_key_on(near_)), page{}, 50ms), near_);
}

TEST_P(a_batch_job, loses_no_message_that_waits_longer_than_the_waiting_timeout) {
  tray_options_.waiting_timeout = 1s;
  start();
  send(trays_->ref(tray_key_on(far_)), 7000, 5ms);
  expect_all_on(far_);
}

TEST_P(a_batch_job, does_not_wait_for_timers_while_its_entity_is_idle) {
  tray_options_.actors.mailbox.capacity = 100;
  start();
  const instant begin = host_of("job").system().now();
  send(trays_->ref(tray_key_on(far_)), 6000, 1ms);
  expect_all_on(far_);
  const duration paced_time = host_of("job").system().now() - begin;
  send(trays_of_.at(far_).ref(tray_key_on(far_)), 6000, 1ms);
  expect_all_on(far_);
  const duration local_time = host_of("job").system().now() - begin - paced_time;
  EXPECT_LT(paced_time, local_time + 100ms);
}

TEST_P(a_batch_job, keeps_its_order_at_a_bounded_mailbox_when_another_server_stops) {
  tray_options_.actors.mailbox.capacity = 100;
  start();
  const auto tray = trays_->ref(tray_key_on(far_));
  send(tray, 4000, 10ms);
  nodes_->network().bytes_per_second = 200'000;
  host_of(near_).system().begin_shutdown();
  send(tray, 1000, 10ms, /*pause=*/1ms);
  expect_all_on(far_);
}

TEST_P(a_batch_job, loses_no_message_when_the_only_host_restarts) {
  tray_hosts_ = {"a"};
  options_.nodes.seeds = {"a"};
  options_.nodes.may_be_seed = true;
  start();
  send(trays_->ref("1"), 100, 0ms, /*pause=*/50us);
  host_of("a").system().begin_shutdown();
  while (trays_->ref("1").has_room() && sent_.size() < 1000) send(trays_->ref("1"), 1, 0ms, /*pause=*/50us);
  ASSERT_TRUE(nodes_->run_until([&] { return (*nodes_)["a"].system.has_stopped(); }, 2s));
  nodes_->restart("a");
  send(trays_->ref("1"), 100, 0ms);
  expect_all_on("a");
}

TEST_P(a_batch_job, learns_at_its_stop_that_no_host_has_taken_its_messages) {
  tray_hosts_ = {"none"};
  start();
  send(trays_->ref("1"), 1, 0ms);
  stop(host_of("job"));
  EXPECT_EQ(dead_letters(), 1U);
}

TEST_P(a_batch_job, learns_that_its_message_has_waited_for_a_host_in_vain) {
  tray_hosts_ = {"none"};
  start();
  send(trays_->ref("1"), 1, 0ms);
  nodes_->advance(31s);
  EXPECT_EQ(dead_letters(), 1U);
}

TEST_P(a_batch_job, learns_that_the_host_has_refused_its_message) {
  tray_options_.entities_max = 1;
  tray_hosts_ = {"b"};
  options_.nodes.seeds = {"a"};
  start();
  for (const char* key : {"1", "2"}) send(trays_->ref(key), 1, 0ms);
  stop(host_of("job"));
  EXPECT_EQ(dead_letters(), 1U);
}

TEST_P(a_batch_job, is_answered_and_loses_nothing_although_it_has_filled_many_mailboxes) {
  tray_hosts_ = {"a"};
  options_.nodes.seeds = {"a"};
  text_.resize(15'000);
  start();
  for (int key = 0; key < 10; ++key) {
    const auto tray = trays_->ref(std::to_string(key));
    send(tray, 1, 1min);
    while (nodes_->run_until([&] { return tray.has_room(); }, 100ms)) send(tray, 1, 0ms);
  }
  EXPECT_EQ(nodes_->ask("job", printer_on(host_of("job"), "a"), page{}, 50ms), "a");
  stop(host_of("job"));
  nodes_->advance(70s);
  EXPECT_EQ(printed_count(), sent_.size() + 1);
}

TEST_P(a_batch_job, does_not_take_all_room_from_the_senders_of_another_node) {
  start();
  send(trays_->ref(tray_key_on(far_)), 6000, 10ms);
  nodes_->advance(10ms);
  EXPECT_TRUE(trays_of_.at(near_).ref(tray_key_on(far_)).has_room());
}

TEST_P(a_batch_job, is_not_cut_off_on_a_slow_line_when_the_host_stops) {
  tray_hosts_ = {"a"};
  options_.nodes.seeds = {"a"};
  text_.resize(10'000);
  start();
  nodes_->network().bytes_per_second = 1'000'000;
  send(trays_->ref("1"), 300, 0ms);
  stop(host_of("a"));
  expect_all_on("a");
}

TEST_P(a_batch_job, does_not_wait_for_the_answer_of_a_dead_host) {
  start();
  for (const std::string& host : {far_, near_}) {
    auto answer = host_of("job").system().ask(trays_->ref(tray_key_on(host)), page{0, 20s}, 1min);
    nodes_->advance(1s);
    nodes_->kill(host);
    EXPECT_EQ(nodes_->wait_for(std::move(answer), 1s).error().code, errc::unavailable) << host;
    nodes_->advance(1s);
  }
}

}  // namespace
}  // namespace muster::testing
