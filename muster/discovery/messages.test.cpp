#include "muster/discovery/messages.hpp"

#include <gtest/gtest.h>

#include "muster/actor/request.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/message/test_content.hpp"
#include "tests/support/golden.hpp"

namespace muster::discovery {
namespace {

struct golden_quote {
  static constexpr std::string_view message_name = "quote";
  using reply = std::int32_t;
  std::string article;
};

struct golden_reset {
  static constexpr std::string_view message_name = "reset";
  using reply = void;
};

template <typename Message>
void expect_golden_content(const std::string& file, const std::string& name, const Message& sample) {
  SCOPED_TRACE(name);
  const bytes expected = tests::golden(file).at(name);
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(expected));
  const auto decoded = message::testing::decode_message<Message>(expected);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(*decoded)), tests::as_hex(expected));
}

TEST(discovery_wire, each_message_keeps_its_name_and_bytes) {
  EXPECT_EQ(offers_wanted::message_name, "muster.discovery.offers_wanted");
  EXPECT_EQ(listing_part::message_name, "muster.discovery.listing_part");
  EXPECT_EQ(agent_state::message_name, "muster.discovery.agent_state");
  const std::vector<service_instance> instances{
      {.name = "web", .port = 80, .address = "a", .id = "i", .tags = {"t"}, .meta = {{"k", "v"}}}};
  expect_golden_content("discovery-1", "offers_wanted", offers_wanted{});
  expect_golden_content("discovery-1", "listing_part", listing_part{{}, "web", 300, 2, 3, instances});
  expect_golden_content("discovery-1", "agent_state", agent_state{{}, 7, instances, {{"db", 5}}, {"db"}});
  expect_golden_content("discovery-1", "agent_state_repeated", agent_state{{}, 7});
}

TEST(request_wire, a_call_and_its_reply_keep_their_names_and_bytes) {
  using actor_kernel::call;
  using actor_kernel::call_reply;
  EXPECT_EQ(call<golden_quote>::message_name, "quote#c");
  EXPECT_EQ(call_reply<golden_quote>::message_name, "quote#r");
  expect_golden_content("requests-1", "quote_call", call<golden_quote>{{"tea"}, {}});
  expect_golden_content("requests-1", "quote_reply", call_reply<golden_quote>{300});
  expect_golden_content("requests-1", "void_reply", call_reply<golden_reset>{});
}

TEST(link_notice_wire, a_late_failure_keeps_its_bytes) {
  namespace notice = cluster::link_notice;
  const notice::late_failure sample{cluster::delivery_failure::undecodable, "m", {1, 300}};
  const bytes expected = tests::golden("link-notices-1").at("undelivered");
  EXPECT_EQ(tests::as_hex(notice::encode(sample)), tests::as_hex(expected));
  EXPECT_EQ(notice::decode_late_failure(expected), sample);
}

}  // namespace
}  // namespace muster::discovery
