#include "muster/net/node_object.test.hpp"

#include <gtest/gtest.h>

#include "muster/net/framing.hpp"

namespace muster::net::testing {
namespace {

decoded_messages effect_of(const bytes& message) {
  decoded_messages out;
  EXPECT_TRUE(message_decoder{1024}.decode(message, out));
  return out;
}

bool ends_connection(const bytes& message) {
  decoded_messages out;
  return !message_decoder{1024}.decode(message, out) && out.frames.empty() && out.replies.empty();
}

bytes reply_with(char status, const std::string& content) { return ice_message(2, ice_int(7) + status + content); }

bytes reply_returning(const std::string& value) { return reply_with(0, ice_encapsulation(value)); }

TEST(node_object, ice_ping_gets_a_reply_and_does_not_end_the_connection) {
  EXPECT_EQ(effect_of(ice_call{}.message()), decoded_messages{.replies = reply_returning("")});
  EXPECT_EQ(effect_of(ice_call{.encoding_minor = 0}.message()).replies, reply_with(0, ice_encapsulation("", 0)));
}

TEST(node_object, checked_cast_succeeds_for_its_two_types_only) {
  const auto is_a = [](const std::string& id) {
    return effect_of(ice_call{.operation = "ice_isA", .parameters = ice_string(id)}.message()).replies;
  };
  EXPECT_EQ(is_a("::Ice::Object"), reply_returning("\1"));
  EXPECT_EQ(is_a("::Muster::ClusterNode"), reply_returning("\1"));
  EXPECT_EQ(is_a("::Muster::Cluster"), reply_returning(std::string(1, '\0')));
}

TEST(node_object, tells_its_type_ids) {
  const std::string id = ice_string("::Muster::ClusterNode");
  EXPECT_EQ(effect_of(ice_call{.operation = "ice_id"}.message()).replies, reply_returning(id));
  EXPECT_EQ(effect_of(ice_call{.operation = "ice_ids"}.message()).replies,
            reply_returning('\2' + ice_string("::Ice::Object") + id));
}

TEST(node_object, says_whether_the_object_the_facet_or_the_operation_is_unknown) {
  const auto expect_status = [](const ice_call& call, char status) {
    EXPECT_EQ(effect_of(call.message()), decoded_messages{.replies = reply_with(status, call.target())});
  };
  expect_status({.name = std::string(300, 'x'), .facet = "f"}, 2);
  expect_status({.category = "c", .operation = "deliver", .parameters = ice_string("x")}, 2);
  expect_status({.facet = "f", .operation = "other"}, 3);
  expect_status({.operation = "other"}, 4);
}

TEST(node_object, oneway_and_batched_pings_get_no_reply_and_do_not_end_the_connection) {
  EXPECT_EQ(effect_of(ice_call{.id = 0}.message()), decoded_messages{});
  EXPECT_EQ(effect_of(ice_call{.id = 0, .name = "other"}.message()), decoded_messages{});
  const std::string ping = ice_call{}.without_id();
  EXPECT_EQ(effect_of(ice_message(1, ice_int(2) + ping + ping)), decoded_messages{});
}

TEST(node_object, takes_a_frame_from_a_twoway_or_batched_call) {
  const ice_call call{.operation = "deliver", .parameters = ice_string("x")};
  EXPECT_EQ(effect_of(call.message()), (decoded_messages{.frames = {bytes{'x'}}, .replies = reply_returning("")}));
  EXPECT_EQ(effect_of(ice_message(1, ice_int(1) + call.without_id())), decoded_messages{.frames = {bytes{'x'}}});
}

TEST(node_object, reports_wrong_parameters_in_a_reply_or_else_ends_the_connection) {
  for (ice_call call : {ice_call{.operation = "ice_isA"}, ice_call{.operation = "deliver", .parameters = "\5x"},
                        ice_call{.encoding_minor = 2}}) {
    EXPECT_EQ(effect_of(call.message()).replies.at(18), 5) << call.operation;
    call.id = 0;
    EXPECT_TRUE(ends_connection(call.message())) << call.operation;
  }
}

TEST(node_object, ends_the_connection_at_a_malformed_request_or_a_reply) {
  const std::string body = ice_int(7) + ice_call{}.without_id();
  for (std::size_t size = 0; size < body.size(); ++size) {
    EXPECT_TRUE(ends_connection(ice_message(0, body.substr(0, size)))) << size;
  }
  EXPECT_TRUE(ends_connection(ice_message(0, body + 'x')));
  EXPECT_TRUE(ends_connection(ice_message(1, ice_int(0xffffffff) + ice_call{}.without_id())));
  EXPECT_TRUE(ends_connection(reply_returning("")));
}

TEST(node_object, a_negative_size_is_not_mistaken_for_an_empty_frame) {
  const ice_call call{.id = 0, .operation = "deliver", .parameters = "\xff" + ice_int(0xffffffff)};
  EXPECT_TRUE(ends_connection(call.message()));
}

}  // namespace
}  // namespace muster::net::testing
