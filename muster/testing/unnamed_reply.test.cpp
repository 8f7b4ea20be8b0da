#include <gtest/gtest.h>

#include "muster/message/inbound.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing::unnamed_reply_test {

struct receipt {
  int number{0};
};
struct order {
  static constexpr std::string_view message_name = "test.unnamed_reply.order";
  actor_ref<receipt> reply_to;
};

TEST(an_answer_without_a_name, arrives_on_its_own_node_and_is_not_lost_in_silence_towards_another) {
  constexpr std::chrono::seconds timeout{60};
  message::make_decodable<order>();
  simulated_cluster nodes{{"A", "B"}, [](simulated_node&) {}};
  nodes.advance(std::chrono::seconds{5});
  const auto till = nodes["A"].system.spawn<order>("till", [](const order& asked) { asked.reply_to.tell(receipt{7}); });

  const auto local = nodes.ask("A", till, order{}, timeout);
  ASSERT_TRUE(local);
  EXPECT_EQ(local->number, 7);

  const auto remote =
      nodes.ask("B", message::remote_ref_of<order>(nodes["B"].system.kernel(), till.address()), order{}, timeout);
  EXPECT_FALSE(remote);
  EXPECT_EQ(nodes["A"].system.dead_letters().count(dead_letter_reason::unsendable), 1U);
}

}  // namespace muster::testing::unnamed_reply_test
