// Tests Slice types as messages, and compares their bytes with the output of Ice's own streams. The decoding of values
// that need a communicator is tested in muster/ice/cluster/message_streams.test.cpp.

#include <Ice/Identity.h>
#include <Ice/InputStream.h>
#include <Ice/OutputStream.h>
#include <Ice/Version.h>
#include <IceGrid/Admin.h>
#include <MusterTest/parts.h>
#include <gtest/gtest.h>

#include "muster/message/test_content.hpp"
#include "muster/message/test_sample.hpp"

template <>
inline constexpr std::string_view muster::message_name<Ice::Identity> = "::Ice::Identity";
template <>
inline constexpr std::string_view muster::message_name<IceGrid::ServerDynamicInfo> = "::IceGrid::ServerDynamicInfo";
template <>
inline constexpr std::string_view muster::message_name<IceGrid::AdapterDescriptor> = "::IceGrid::AdapterDescriptor";
template <>
inline constexpr std::string_view muster::message_name<IceGrid::AdapterDynamicInfo> = "::IceGrid::AdapterDynamicInfo";
template <>
inline constexpr std::string_view muster::message_name<IceGrid::NodeDynamicInfo> = "::IceGrid::NodeDynamicInfo";
template <>
inline constexpr std::string_view muster::message_name<MusterTest::Door> = "::MusterTest::Door";
template <>
inline constexpr std::string_view muster::message_name<MusterTest::House> = "::MusterTest::House";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<MusterTest::Room>> = "::MusterTest::Room";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<MusterTest::GatePrx>> = "::MusterTest::Gate*";

namespace muster::message::testing {
namespace {

template <typename T>
bytes encode_with_ice(const T& value) {
  Ice::OutputStream stream;
  stream.setFormat(Ice::FormatType::SlicedFormat);
  stream.write(value);
  stream.writePendingValues();
  bytes out;
  stream.finished(out);
  return out;
}

/// Returns the bytes that the message should have: the version, a size, and then Ice's encoding of `value`.
template <typename T>
bytes expected_content(const T& value) {
  const bytes inner = encode_with_ice(value);
  writer out;
  out.u8(content_version);
  out.size(inner.size());
  out.raw(inner);
  return out.written();
}

IceGrid::AdapterDescriptor make_adapter() {
  IceGrid::AdapterDescriptor out{};
  out.name = "api";
  out.id = std::string(300, 'i');
  out.registerProcess = true;
  out.serverLifetime = false;
  out.objects = {{{"a", "b"}, "::Test::A", "-s"}, {{"c", ""}, "", ""}};
  return out;
}

TEST(slice_struct_in_a_message, is_encoded_as_a_size_followed_by_ices_encoding) {
  const Ice::Identity identity{"object", "category"};
  EXPECT_EQ(hex(encode_message(identity)), hex(expected_content(identity)));
  const IceGrid::ServerDynamicInfo info{"server", IceGrid::ServerState::Active, 4711, true};
  EXPECT_EQ(hex(encode_message(info)), hex(expected_content(info)));
  EXPECT_EQ(hex(encode_message(make_adapter())), hex(expected_content(make_adapter())))
      << "with structs within structs";
}

TEST(slice_struct_in_a_message, is_read_back) {
  const IceGrid::ServerDynamicInfo info{"server", IceGrid::ServerState::Activating, -1, true};
  EXPECT_EQ(decode_message<IceGrid::ServerDynamicInfo>(encode_message(info)), info);
  EXPECT_EQ(decode_message<IceGrid::AdapterDescriptor>(encode_message(make_adapter())), make_adapter());
}

TEST(slice_struct_in_a_message, is_rejected_if_truncated_or_invalid) {
  const bytes content = encode_message(make_adapter());
  for (std::size_t size = 0; size < content.size(); ++size) {
    ASSERT_FALSE(decode_message<IceGrid::AdapterDescriptor>(byte_view{content}.first(size))) << size;
  }
  bytes corrupted = encode_message(IceGrid::ServerDynamicInfo{"s", IceGrid::ServerState::Active, 1, true});
  corrupted[4] = 100;  // the byte that encodes `Active`
  EXPECT_FALSE(decode_message<IceGrid::ServerDynamicInfo>(corrupted)) << "there is no such state";
}

TEST(slice_struct_in_a_message, may_have_more_or_fewer_members_at_its_end) {
  // Each input has the version, a size and the name "n". The second has extra bytes; the third lacks the category.
  EXPECT_EQ(decode_message<Ice::Identity>(from_hex("01 03 01 6e 00")), (Ice::Identity{"n", ""}));
  EXPECT_EQ(decode_message<Ice::Identity>(from_hex("01 05 01 6e 00 ff ff")), (Ice::Identity{"n", ""}));
  EXPECT_EQ(decode_message<Ice::Identity>(from_hex("01 02 01 6e")), (Ice::Identity{"n", ""}));
}

/// An ordinary aggregate whose members contain Slice types.
struct located {
  static constexpr std::string_view message_name = "test.located";
  std::vector<Ice::Identity> identities;
  std::map<std::string, IceGrid::ServerState> states;
  std::int32_t last_member{0};
};

TEST(slice_struct_in_a_message, may_be_a_member) {
  const auto decoded = decode_message<located>(
      encode_message(located{{{"a", "b"}, {"c", "d"}}, {{"x", IceGrid::ServerState::Inactive}}, 9}));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->identities, (std::vector<Ice::Identity>{{"a", "b"}, {"c", "d"}}));
  EXPECT_EQ(decoded->states.at("x"), IceGrid::ServerState::Inactive);
  EXPECT_EQ(decoded->last_member, 9);
}

TEST(slice_type, is_sendable) {
  EXPECT_TRUE(sendable<Ice::Identity>);
  EXPECT_TRUE(sendable<IceGrid::AdapterDynamicInfo>) << "it has a proxy";
  EXPECT_TRUE(sendable<IceGrid::NodeDynamicInfo>) << "it has structs that have proxies";
  EXPECT_TRUE(sendable<MusterTest::House>) << "it has instances of classes";
  EXPECT_TRUE(sendable<std::shared_ptr<MusterTest::Room>>);
  EXPECT_TRUE(sendable<std::shared_ptr<MusterTest::GatePrx>>);
  // This file gives these two no `message_name`, which `sendable` requires. They can still be members of a message.
  EXPECT_TRUE(serialisable<std::shared_ptr<Ice::ObjectPrx>>);
  EXPECT_TRUE(serialisable<std::shared_ptr<Ice::Value>>);
}

struct only_declared;

TEST(slice_type, is_not_serialisable_unless_it_is_a_struct_a_proxy_or_a_class_pointer) {
  EXPECT_FALSE(serialisable<MusterTest::Room>) << "a class instance must be held by a shared pointer";
  EXPECT_FALSE(serialisable<std::shared_ptr<MusterTest::Gate>>) << "a servant";
  EXPECT_FALSE(serialisable<std::shared_ptr<Ice::Identity>>);
  EXPECT_FALSE(serialisable<std::shared_ptr<only_declared>>);
  EXPECT_FALSE(serialisable<IceGrid::DeploymentException>);
}

TEST(null_proxy_in_a_message, is_encoded_as_by_ice_and_needs_no_communicator) {
  using proxy = std::shared_ptr<MusterTest::GatePrx>;
  EXPECT_EQ(hex(encode_message(proxy{})), "01 02 00 00") << "the version, a size, and an empty identity";
  const auto decoded = decode_message<proxy>(from_hex("01 02 00 00"));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(*decoded, nullptr);

  const MusterTest::Door door{"d", nullptr, nullptr, {nullptr, nullptr}, 7};
  EXPECT_EQ(hex(encode_message(door)), hex(expected_content(door)));
  const auto decoded_door = decode_message<MusterTest::Door>(encode_message(door));
  ASSERT_TRUE(decoded_door);
  EXPECT_EQ(decoded_door->name, "d");
  EXPECT_EQ(decoded_door->others.size(), 2U);
  EXPECT_EQ(decoded_door->number, 7);
}

std::shared_ptr<MusterTest::Room> make_room(const std::string& name) {
  auto out = std::make_shared<MusterTest::Hall>();
  out->name = name;
  out->height = 2.5;
  return out;
}

TEST(instance_in_a_message, is_encoded_in_ices_sliced_format) {
  const auto room = make_room("r");
  room->next = {make_room("s"), room, nullptr};  // a cycle
  EXPECT_EQ(hex(encode_message(room)), hex(expected_content(room)));
  const MusterTest::House house{5, room, room, "street"};
  EXPECT_EQ(hex(encode_message(house)), hex(expected_content(house)));
  room->next.clear();  // breaks the cycle, which would leak
}

TEST(instance_in_a_message, is_rejected_without_a_communicator) {
  EXPECT_FALSE(decode_message<std::shared_ptr<MusterTest::Room>>(encode_message(make_room("r"))));
  EXPECT_FALSE(decode_message<MusterTest::House>(encode_message(MusterTest::House{})));
}

/// An ordinary aggregate whose members all have an equivalent in Slice.
struct reading {
  static constexpr std::string_view message_name = "test.reading";
  bool flag{true};
  std::int16_t small{-2};
  std::int32_t number{3};
  std::int64_t large{-4};
  float f32{0.5F};
  double f64{1.25};
  std::string text{std::string(300, 't')};
  std::vector<std::int32_t> numbers{1, 2};
  std::map<std::string, std::int32_t> map{{"k", 7}};
};

TEST(aggregate_in_a_message, is_readable_by_ice_streams) {
  const reading sent;
  const bytes content = encode_message(sent);
  Ice::InputStream stream{Ice::Encoding_1_1, content};
  Ice::Byte version = 0;
  stream.read(version);
  EXPECT_EQ(version, content_version);
  // The version takes 1 byte, and the size itself takes 5.
  EXPECT_EQ(static_cast<std::size_t>(stream.readSize()), content.size() - 1 - 5);
  reading decoded;
  decoded = {false, 0, 0, 0, 0, 0, {}, {}, {}};
  stream.readAll(decoded.flag, decoded.small, decoded.number);
  Ice::Long large = 0;
  stream.read(large);
  stream.readAll(decoded.f32, decoded.f64, decoded.text, decoded.numbers, decoded.map);
  EXPECT_EQ(decoded.flag, sent.flag);
  EXPECT_EQ(decoded.small, sent.small);
  EXPECT_EQ(decoded.number, sent.number);
  EXPECT_EQ(large, sent.large);
  EXPECT_EQ(decoded.f32, sent.f32);
  EXPECT_EQ(decoded.f64, sent.f64);
  EXPECT_EQ(decoded.text, sent.text);
  EXPECT_EQ(decoded.numbers, sent.numbers);
  EXPECT_EQ(decoded.map, sent.map);
}

}  // namespace
}  // namespace muster::message::testing
