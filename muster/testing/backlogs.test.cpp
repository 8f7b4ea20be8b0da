// What becomes of the requests to singletons and entities when their host changes.

#include "muster/testing/callers.test.hpp"

namespace muster::testing {
namespace {

class a_change_of_hosts : public servers_and_either_caller {
 protected:
  [[nodiscard]] actor_ref<page> tray_on(const std::string& node) const { return trays_.ref(tray_key_on(node)); }
  std::vector<int> queue_pages(const actor_ref<page>& to, std::size_t count, std::chrono::milliseconds each) {
    std::vector<int> numbers(count);
    std::iota(numbers.begin(), numbers.end(), 0);
    for (const int number : numbers) {
      to.tell({number, each});
      if (number % 1000 == 999) nodes_->advance(20ms);  // the send queue has a limit
    }
    return numbers;
  }
  /// The pages of this node, and then those of the others.
  [[nodiscard]] std::vector<int> printed_from(const std::string& first) {
    std::vector<int> numbers = std::exchange(printed_[first], {});
    for (const auto& [node, more] : printed_) numbers.insert(numbers.end(), more.begin(), more.end());
    return numbers;
  }

  const service_host tool_{add_caller("tool", /*is_guest=*/GetParam())};
  const entities<page> trays_{tool_.system(), tool_.cluster(), "trays"};
  const cluster::singleton<page> chief_{tool_.system(), tool_.cluster(), tool_.receptionist(), chief_key};
  const std::string chief_host_{nodes_->ask("tool", chief_.ref(), page{}).value()};

 private:
  void SetUp() override {
    nodes_->advance(1s);
    printed_.clear();
  }
};
INSTANTIATE_TEST_SUITE_P(for_a, a_change_of_hosts, ::testing::Bool(), caller_kind);

TEST_P(a_change_of_hosts, by_a_join_drops_no_queued_message) {
  for (int key = 0; key < 20; ++key) queue_pages(trays_.ref(std::to_string(key)), 500, 100ms);
  nodes_->advance(1s);
  nodes_->add("d");
  nodes_->advance(55s);
  EXPECT_GT(printed_["d"].size(), 400U);
  EXPECT_EQ(printed_from("d").size(), 10'000U);
}

TEST_P(a_change_of_hosts, by_a_stop_hands_over_more_messages_than_may_wait) {
  const auto numbers = queue_pages(tray_on("a"), 30'000, 2ms);
  nodes_->advance(1s);
  stop(host_of("a"));
  nodes_->advance(2min);
  EXPECT_EQ(printed_from("a"), numbers);
}

TEST_P(a_change_of_hosts, gives_each_coroutine_of_a_singleton_the_whole_handover_timeout) {
  const auto numbers = queue_pages(chief_.ref(), 5, 4s);
  nodes_->advance(2s);
  stop(host_of(chief_host_));
  nodes_->advance(20s);
  EXPECT_EQ(printed_from(chief_host_), numbers);
}

TEST_P(a_change_of_hosts, by_a_kill_does_not_let_asks_wait_for_their_whole_timeout) {
  std::array asks{tool_.system().ask(chief_.ref(), page{0, 20s}, 1min),
                  tool_.system().ask(tray_on(chief_host_), page{0, 20s}, 1min)};
  auto elsewhere = tool_.system().ask(tray_on(chief_host_ == "a" ? "b" : "a"), page{0, 8s}, 1min);
  nodes_->advance(1s);
  nodes_->kill(chief_host_);
  nodes_->advance(3s);
  for (auto& ask : asks) {
    ASSERT_EQ(ask.wait_for(0s), std::future_status::ready);
    const error cause = ask.get().error();
    EXPECT_EQ(cause.code, errc::unavailable);
    EXPECT_FALSE(is_safe_to_repeat(cause));
  }
  EXPECT_TRUE(nodes_->wait_for(std::move(elsewhere)));
}

TEST_P(a_change_of_hosts, by_silence_fails_no_ask) {
  // As the only host, "a" has a majority by itself. Otherwise it would fence itself after the pause.
  for (const std::string name : {"a", "b", "c"}) {
    const entities<page> drawers{(*nodes_)[name].system, (*nodes_)[name].cluster, "drawers"};
    if (name == "a") drawers.host<printer>(name, &printed_);
  }
  const entities<page> drawers{tool_.system(), tool_.cluster(), "drawers"};
  ASSERT_EQ(nodes_->ask("tool", drawers.ref("top"), page{}), "a");
  auto ask = tool_.system().ask(drawers.ref("top"), page{0, 14s}, 1min);
  nodes_->advance(1s);
  nodes_->pause("a", 10s);
  nodes_->advance(9s);
  ASSERT_FALSE(tool_.cluster()->members()->find(host_of("a").system().node())->is_reachable);
  EXPECT_EQ(nodes_->wait_for(std::move(ask)).value(), "a");
}

}  // namespace
}  // namespace muster::testing
