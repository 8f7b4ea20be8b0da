#include <gtest/gtest.h>

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

TEST(a_subscriber_with_a_full_mailbox, misses_no_news_of_members) {
  using input = std::variant<member_news, int>;
  std::vector<std::size_t> sizes;  // must outlive the nodes, whose shutdown sends more updates
  test_cluster nodes;
  auto& first = nodes.start("A");
  // After its first message, the actor waits for its restart, and so leaves the next one in its mailbox.
  const auto subscriber = first.system->spawn<input>(
      {.mailbox = {.capacity = 1}, .on_failure = {.on_failure = supervision::action::restart, .backoff = seconds{10}}},
      [&](const input& message) {
        if (const auto* const news = std::get_if<member_news>(&message)) sizes.push_back(news->now->members.size());
        if (message.index() == 1 && std::get<int>(message) == 0) throw std::runtime_error{"as requested"};
      });
  subscriber.tell(0);
  nodes.run(seconds{1});
  subscriber.tell(1);
  first.handle->subscribe(subscriber);
  nodes.start("B", {"A"});
  nodes.run(seconds{15});
  ASSERT_GE(sizes.size(), 2U);
  EXPECT_EQ(sizes.front(), 1U);
  EXPECT_EQ(sizes.back(), 2U);
}

}  // namespace
}  // namespace muster::cluster::testing
