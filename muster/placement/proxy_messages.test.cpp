#include "muster/placement/proxy_messages.hpp"

#include <gtest/gtest.h>

#include "muster/message/test_content.hpp"
#include "tests/support/golden.hpp"

namespace muster::placement {
namespace {

TEST(the_messages_of_a_proxy, have_the_golden_bytes) {
  const auto expect_golden = []<typename Message>(const std::string& name, const Message& sample) {
    const bytes content = tests::golden("proxy-1").at(name);
    EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
    EXPECT_EQ(message::testing::decode_message<Message>(content), sample);
  };
  const actor_node a{"A", node_incarnation{1}};
  const actor_node b{"B", node_incarnation{2}};
  expect_golden("request", proxy_request{.from = a, .detaches = true});
  expect_golden("status",
                proxy_status{.from = a, .is_detached = true, .hosts = {a}, .dead = {b}, .lossy = slot_set{4}});
}

TEST(the_status_of_a_proxy, with_an_outage_has_the_golden_bytes) {
  const proxy_status sample{.from = {"A", node_incarnation{1}}, .outage = "no"};
  const bytes content = tests::golden("proxy-2").at("status");
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
  EXPECT_EQ(message::testing::decode_message<proxy_status>(content), sample);
}

}  // namespace
}  // namespace muster::placement
