// Tests messages that contain proxies and Slice class instances. The code in muster/message encodes them.
// Decoding needs an Ice communicator, which `message_streams` provides.

#include "muster/ice/message/message_streams.hpp"

#include <Ice/Ice.h>
#include <MusterTest/parts.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/message/test_content.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/sanitized.hpp"

using house = MusterTest::House;
using door = MusterTest::Door;
using room_ptr = std::shared_ptr<MusterTest::Room>;
using gate_ptr = std::shared_ptr<MusterTest::GatePrx>;

template <>
inline constexpr std::string_view muster::message_name<door> = "::MusterTest::Door";
template <>
inline constexpr std::string_view muster::message_name<house> = "::MusterTest::House";
template <>
inline constexpr std::string_view muster::message_name<room_ptr> = "::MusterTest::Room";
template <>
inline constexpr std::string_view muster::message_name<gate_ptr> = "::MusterTest::Gate*";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<MusterTest::Kept>> = "::MusterTest::Kept";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<MusterTest::Row>> = "::MusterTest::Row";
template <>
inline constexpr std::string_view muster::message_name<std::shared_ptr<Ice::Value>> = "::Ice::Object";

namespace muster::ice {
namespace {

using message::reader;
using message::writer;
using message::testing::encode_message;

/// Has proxies and Slice class instances in every kind of container.
struct everything {
  static constexpr std::string_view message_name = "test.everything";
  gate_ptr gate;
  std::vector<gate_ptr> gates;
  std::optional<room_ptr> optional_room;
  std::map<std::string, room_ptr> by_name;
  std::variant<std::int32_t, gate_ptr, room_ptr> gate_or_room;
  door with_proxies;
  std::vector<house> houses;
  std::string last;
};

room_ptr some_room(const std::string& name) {
  auto out = std::make_shared<MusterTest::Room>();
  out->name = name;
  return out;
}
std::shared_ptr<MusterTest::Hall> some_hall(const std::string& name, double height) {
  auto out = std::make_shared<MusterTest::Hall>();
  out->name = name;
  out->height = height;
  return out;
}

/// The bytes of a message: a version, a size, and `block`, which is a value in Ice's encoding.
bytes content_with_block(const bytes& block) {
  writer out;
  out.u8(message::content_version);
  out.size(block.size());
  out.raw(block);
  return out.written();
}

/// `communicator_` makes the sender's proxies. `streams_` decodes messages, with another communicator.
class messages_with_ice_types : public ::testing::Test {
 protected:
  messages_with_ice_types() : communicator_{Ice::initialize()} {}
  ~messages_with_ice_types() override { communicator_->destroy(); }

  [[nodiscard]] gate_ptr gate_at(const std::string& text) const {
    return Ice::uncheckedCast<MusterTest::GatePrx>(communicator_->stringToProxy(text));
  }
  [[nodiscard]] gate_ptr some_gate() const {
    return gate_at("g/c -f facet -o -e 1.1:tcp -h 127.0.0.1 -p 9:udp -h \"::1\" -p 8");
  }
  [[nodiscard]] door some_door() const {
    return {"d",
            some_gate(),
            communicator_->stringToProxy("b @ adapter"),
            {some_gate(), nullptr, gate_at("only-a-name")},
            7};
  }
  [[nodiscard]] everything some_everything() const {
    everything out{some_gate(), {some_gate(), nullptr}, some_room("m"), {}, some_gate(), some_door(), {}, "z"};
    out.by_name = {{"h", some_hall("h", 2.5)}, {"n", nullptr}};
    out.houses.push_back({1, some_hall("a", 3), some_room("b"), "street"});
    return out;
  }

  template <typename T>
  [[nodiscard]] std::optional<T> read(byte_view content) const {
    return message::testing::decode_message<T>(content, /*system=*/nullptr, &streams_);
  }
  template <typename T>
  [[nodiscard]] std::optional<T> round_trip(const T& message) const {
    return read<T>(encode_message(message));
  }
  /// Decodes the Ice-encoded part of a message with a plain `Ice::InputStream`, as an Ice program would.
  template <typename T>
  [[nodiscard]] T read_with_ice(const bytes& content) const {
    reader from{content};
    EXPECT_EQ(from.u8(), message::content_version);
    const byte_view block = from.raw(from.size());
    Ice::InputStream stream{communicator_, Ice::Encoding_1_1, std::pair{block.data(), block.data() + block.size()}};
    T out{};
    stream.read(out);
    stream.readPendingValues();
    return out;
  }

  std::shared_ptr<tests::event_recorder> log_{std::make_shared<tests::event_recorder>()};
  const Ice::CommunicatorPtr communicator_;
  const message_streams streams_{{}, log_};
};

TEST_F(messages_with_ice_types, carry_a_proxy_unchanged) {
  const gate_ptr original = some_gate();
  const auto decoded = round_trip(original);
  ASSERT_TRUE(decoded);
  EXPECT_EQ((*decoded)->ice_toString(), original->ice_toString());
  EXPECT_NE((*decoded)->ice_getCommunicator(), communicator_);
  const auto decoded_door = round_trip(some_door());
  ASSERT_TRUE(decoded_door);
  EXPECT_EQ(decoded_door->front->ice_getIdentity(), original->ice_getIdentity());
  EXPECT_EQ(decoded_door->back->ice_getAdapterId(), "adapter");
  ASSERT_EQ(decoded_door->others.size(), 3U);
  EXPECT_EQ(decoded_door->others[1], nullptr);
  EXPECT_EQ(decoded_door->others[2]->ice_toString(), gate_at("only-a-name")->ice_toString());
  EXPECT_EQ(decoded_door->number, 7);
}

TEST_F(messages_with_ice_types, can_be_read_by_ice_programs) {
  EXPECT_TRUE(Ice::targetEqualTo(read_with_ice<gate_ptr>(encode_message(some_gate())), some_gate()));
  const auto decoded_door = read_with_ice<door>(encode_message(some_door()));
  EXPECT_TRUE(Ice::targetEqualTo(decoded_door.others.at(0), some_gate()));
  EXPECT_EQ(decoded_door.number, 7);
  const room_ptr hall = some_hall("h", 2.5);
  const auto decoded = std::dynamic_pointer_cast<MusterTest::Hall>(read_with_ice<room_ptr>(encode_message(hall)));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->height, 2.5);
  EXPECT_EQ(read_with_ice<house>(encode_message(house{1, hall, hall, "street"})).street, "street");
}

TEST_F(messages_with_ice_types, carry_an_instance_of_a_derived_class) {
  const auto decoded = round_trip<room_ptr>(some_hall("h", 2.5));
  ASSERT_TRUE(decoded);
  const auto hall = std::dynamic_pointer_cast<MusterTest::Hall>(*decoded);
  ASSERT_TRUE(hall);
  EXPECT_EQ(hall->name, "h");
  EXPECT_EQ(hall->height, 2.5);
  const auto none = round_trip<room_ptr>(nullptr);
  ASSERT_TRUE(none);
  EXPECT_EQ(*none, nullptr);
}

TEST_F(messages_with_ice_types, keep_shared_instances_shared) {
  const auto shared = some_room("shared");
  shared->way = some_gate();
  shared->note = std::string{"n"};
  const auto top = some_room("top");
  top->next = {shared, nullptr, shared};
  const auto decoded = round_trip(house{1, top, shared, "street"});
  ASSERT_TRUE(decoded);
  ASSERT_EQ(decoded->first->next.size(), 3U);
  EXPECT_EQ(decoded->first->next[0], decoded->first->next[2]);
  EXPECT_EQ(decoded->first->next[0], decoded->second);
  EXPECT_EQ(decoded->second->way->ice_getIdentity(), some_gate()->ice_getIdentity());
  EXPECT_EQ(decoded->second->note, Ice::optional<std::string>{"n"});
  EXPECT_EQ(decoded->street, "street");
}

TEST_F(messages_with_ice_types, carry_a_cycle_only_if_a_property_allows_it) {
  const auto top = some_room("top");
  top->next = {some_room("below")};
  top->next[0]->next = {top};
  const bytes content = encode_message(top);
  top->next[0]->next.clear();
  EXPECT_FALSE(read<room_ptr>(content));
  const message_streams with_cycles{{{"Ice.AcceptClassCycles", "1"}}, log_};
  const auto decoded = message::testing::decode_message<room_ptr>(content, /*system=*/nullptr, &with_cycles);
  ASSERT_TRUE(decoded);
  EXPECT_EQ((*decoded)->next[0]->next[0], *decoded);
  (*decoded)->next[0]->next.clear();  // breaks the cycle to avoid a leak
}

TEST_F(messages_with_ice_types, carry_proxies_and_instances_in_any_container) {
  const auto decoded = round_trip(some_everything());
  ASSERT_TRUE(decoded);
  EXPECT_TRUE(Ice::targetEqualTo(decoded->gate, decoded->gates.at(0)));
  EXPECT_EQ(decoded->gates.at(1), nullptr);
  EXPECT_EQ((*decoded->optional_room)->name, "m");
  EXPECT_EQ(std::dynamic_pointer_cast<MusterTest::Hall>(decoded->by_name.at("h"))->height, 2.5);
  EXPECT_EQ(decoded->by_name.at("n"), nullptr);
  EXPECT_TRUE(Ice::targetEqualTo(std::get<gate_ptr>(decoded->gate_or_room), decoded->gate));
  EXPECT_EQ(decoded->with_proxies.name, "d");
  EXPECT_EQ(decoded->houses.at(0).second->name, "b");
  EXPECT_EQ(decoded->last, "z");
}

bytes patched(bytes content, const std::string& from, const std::string& to) {
  EXPECT_EQ(from.size(), to.size());
  const auto it = std::search(content.begin(), content.end(), from.begin(), from.end());
  EXPECT_NE(it, content.end()) << from;
  if (it != content.end()) std::copy(to.begin(), to.end(), it);
  return content;
}

TEST_F(messages_with_ice_types, slice_off_unknown_derived_classes) {
  const bytes content =
      patched(encode_message<room_ptr>(some_hall("h", 2.5)), "::MusterTest::Hall", "::MusterTest::Tall");
  const auto decoded = read<room_ptr>(content);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(std::dynamic_pointer_cast<MusterTest::Hall>(*decoded), nullptr);
  EXPECT_EQ((*decoded)->name, "h");

  const auto derived = std::make_shared<MusterTest::KeptMore>();
  derived->name = "k";
  derived->more = "m";
  const bytes newer_content = patched(encode_message<std::shared_ptr<MusterTest::Kept>>(derived),
                                      "::MusterTest::KeptMore", "::MusterTest::KeptLess");
  const auto preserved = read<std::shared_ptr<MusterTest::Kept>>(newer_content);
  ASSERT_TRUE(preserved);
  EXPECT_EQ((*preserved)->name, "k");
  EXPECT_EQ(encode_message(*preserved), newer_content) << "preserved slices are encoded again unchanged";
}

TEST_F(messages_with_ice_types, tolerate_missing_or_extra_fields_at_the_end_of_a_struct) {
  bytes content = encode_message(house{1, some_room("a"), nullptr, ""});
  ASSERT_EQ(content.back(), 0) << "an empty street";
  content.pop_back();
  --content.at(1);  // the size of the block
  const auto older = read<house>(content);
  ASSERT_TRUE(older) << "a message from an older build without the street field";
  EXPECT_EQ(older->first->name, "a");
  content.insert(content.end(), {0, 0xaa, 0xbb});
  content.at(1) = static_cast<std::uint8_t>(content.at(1) + 3);
  const auto newer = read<house>(content);
  ASSERT_TRUE(newer) << "a message from a newer build with more fields";
  EXPECT_EQ(newer->first->name, "a");
}

TEST_F(messages_with_ice_types, reject_an_instance_of_an_unrelated_class) {
  const bytes content = encode_message<std::shared_ptr<MusterTest::Kept>>(std::make_shared<MusterTest::Kept>());
  EXPECT_TRUE(read<std::shared_ptr<MusterTest::Kept>>(content));
  EXPECT_FALSE(read<room_ptr>(content));
}

TEST_F(messages_with_ice_types, reject_instances_that_are_nested_too_deeply) {
  const auto nested = [](int levels) {
    room_ptr out = some_room("x");
    for (; levels > 1; --levels) {
      const auto parent = some_room("x");
      parent->next = {out};
      out = parent;
    }
    return out;
  };
  EXPECT_TRUE(round_trip(nested(100)));
  EXPECT_FALSE(round_trip(nested(101)));
  EXPECT_FALSE(round_trip(nested(5000)));
  const message_streams shallow{{{"Ice.ClassGraphDepthMax", "3"}}, log_};
  EXPECT_FALSE(message::testing::decode_message<room_ptr>(encode_message(nested(4)), /*system=*/nullptr, &shallow));
}

/// How the type id is encoded in a slice (the part of an encoded instance that belongs to one class of its hierarchy).
enum class type_id_form { name, compact_id, empty_name, omitted };

/// A message with nested instances of an unknown class. Each instance has one slice, and that slice's indirection table
/// holds the next instance. The decoder's memory limit grows with the size of a message, so the message is padded to
/// keep decoding within that limit.
bytes unknown_instances(std::size_t levels, type_id_form form) {
  constexpr unsigned has_table = 0x08;
  constexpr unsigned has_size_and_is_last = 0x30;
  writer block;
  for (std::size_t left = levels + 1; left != 0; --left) {
    const bool is_first = left == levels + 1;
    const unsigned flags = has_size_and_is_last | (left == 1 ? 0 : has_table);
    // Ice's kinds of type id: 0 none, 1 a string, 2 the index of an earlier string, 3 a compact id.
    const auto write_flags = [&](unsigned type_id_kind) { block.u8(static_cast<std::uint8_t>(flags | type_id_kind)); };
    block.u8(1);  // an instance
    if (form == type_id_form::omitted) {
      write_flags(0);
    } else if (form == type_id_form::compact_id) {
      write_flags(3);
      block.size(77);
    } else if (is_first) {
      write_flags(1);
      block.string(form == type_id_form::name ? "::No::Such" : "");
    } else {
      write_flags(2);
      block.size(1);  // the same type as the first instance
    }
    block.u32(4);                  // the size of an empty slice, which includes these four bytes
    if (left != 1) block.size(1);  // the indirection table has one entry
  }
  block.raw(bytes(levels * 16));
  return content_with_block(block.written());
}

TEST_F(messages_with_ice_types, reject_unknown_classes_that_are_nested_too_deeply) {
  // Ice.ClassGraphDepthMax does not apply while Ice skips unknown classes. Muster's limit of 5,000 instances does.
  for (const auto form :
       {type_id_form::name, type_id_form::compact_id, type_id_form::empty_name, type_id_form::omitted}) {
    const int index = static_cast<int>(form);
    EXPECT_TRUE(read<std::shared_ptr<Ice::Value>>(unknown_instances(50, form))) << index;
    EXPECT_TRUE(read<std::shared_ptr<Ice::Value>>(unknown_instances(2'000, form))) << index;
    EXPECT_FALSE(read<std::shared_ptr<Ice::Value>>(unknown_instances(6'000, form))) << index;
    EXPECT_FALSE(read<std::shared_ptr<Ice::Value>>(unknown_instances(300'000, form))) << index;
  }
}

/// A `Row` of `count` instances of `Wide`, whose members are all optional and unset. In Ice's compact format, used
/// here, such an instance takes only three bytes. The decoder charges 1,024 bytes for it against its memory limit.
bytes row_of(std::size_t count) {
  writer block;
  block.u8(1);     // an instance
  block.u8(0x21);  // the type name follows, and this is the only slice
  block.string("::MusterTest::Row");
  block.size(count);
  for (std::size_t left = count; left != 0; --left) {
    block.u8(1);
    block.u8(left == count ? 0x21 : 0x22);  // 0x22: the index of an earlier type name follows
    if (left == count) block.string("::MusterTest::Wide");
    if (left != count) block.size(2);  // the index of the second type name, `Wide`
  }
  return content_with_block(block.written());
}

TEST_F(messages_with_ice_types, limit_the_memory_for_instances_in_proportion_to_the_message_size) {
  const auto decoded = read<std::shared_ptr<MusterTest::Row>>(row_of(100));
  ASSERT_TRUE(decoded);
  EXPECT_EQ((*decoded)->all.size(), 100U);
  EXPECT_FALSE(read<std::shared_ptr<MusterTest::Row>>(row_of(4'000)));

  const auto large = std::make_shared<MusterTest::Row>();
  for (int i = 0; i < 4'000; ++i) large->all.push_back(std::make_shared<MusterTest::Wide>());
  EXPECT_TRUE(round_trip(large)) << "Muster's own encoding has enough bytes per instance";
}

/// A room "top" whose `next` lists `count` rooms. Each of those refers to the previous one. Encoded as in `row_of`.
bytes chain_of(std::size_t count) {
  writer block;
  block.u8(1);
  block.u8(0x21);
  block.string("::MusterTest::Room");
  block.string("top");
  block.size(count);
  for (std::size_t i = 0; i < count; ++i) {
    block.u8(1);
    block.u8(0x22);
    block.size(1);
    block.string({});
    block.size(i == 0 ? 0 : 1);
    if (i != 0) block.size(i + 2);  // the previous room's id; "top" has id 2 and the first room id 3
    block.raw(bytes{0, 0});         // `way`: a null proxy
  }
  block.raw(bytes{0, 0});
  return content_with_block(block.written());
}

TEST_F(messages_with_ice_types, reject_chains_too_long_to_destroy_recursively) {
  const auto decoded = read<room_ptr>(chain_of(4'999));  // these rooms and "top" reach the limit of 5,000 instances
  ASSERT_TRUE(decoded);
  EXPECT_EQ((*decoded)->next.at(4'998)->next.at(0), (*decoded)->next.at(4'997));
  EXPECT_FALSE(read<room_ptr>(chain_of(5'000)));
  EXPECT_FALSE(read<room_ptr>(chain_of(1'000'000)));
}

TEST_F(messages_with_ice_types, are_rejected_when_truncated_at_any_byte) {
  const bytes content = encode_message(some_everything());
  ASSERT_TRUE(read<everything>(content));
  for (std::size_t size = 0; size < content.size(); ++size) {
    const bytes truncated(content.begin(), content.begin() + static_cast<std::ptrdiff_t>(size));
    ASSERT_FALSE(read<everything>(truncated)) << size;
  }
}

TEST_F(messages_with_ice_types, reject_a_false_endpoint_count) {
  // The bytes encode a twoway proxy for the identity "n". `ff ff ff ff 7f` claims that it has 2^31 - 1 endpoints.
  const bytes content = message::testing::from_hex("01 10 01 6e 00 00 00 00 01 00 01 01 ff ff ff ff 7f 00");
  EXPECT_FALSE(read<gate_ptr>(content));
  EXPECT_TRUE(read<gate_ptr>(message::testing::from_hex("01 0c 01 6e 00 00 00 00 01 00 01 01 00 00")));
}

TEST_F(messages_with_ice_types, are_decoded_or_rejected_after_random_corruption) {
  prng random{11};
  const bytes valid = encode_message(some_everything());
  std::size_t decoded_count = 0;
  constexpr int tries = tests::sanitized ? 2'000 : 10'000;
  for (int i = 0; i < tries; ++i) {
    bytes content = valid;
    for (auto changes = random.below(4); changes != 0; --changes) {
      content[random.below(content.size())] = static_cast<std::uint8_t>(random());
    }
    const auto decoded = read<everything>(content);
    decoded_count += decoded ? 1U : 0U;
    ASSERT_TRUE(!decoded || round_trip(*decoded).has_value()) << "a decoded message must survive another round trip";
  }
  EXPECT_GT(decoded_count, 0U);
  EXPECT_LT(decoded_count, std::size_t{tries});
  for (int i = 0; i < tries; ++i) {
    bytes content(2 + random.below(100));
    for (auto& octet : content) octet = static_cast<std::uint8_t>(random.below(8) == 0 ? random() : random.below(4));
    content[0] = message::content_version;
    content[1] = static_cast<std::uint8_t>(content.size() - 2);
    (void)read<room_ptr>(content);
    (void)read<house>(content);
    (void)read<door>(content);
  }
}

TEST_F(messages_with_ice_types, carry_proxies_that_use_the_given_properties_and_short_default_timeouts) {
  const auto properties_with = [&](const config::property_map& properties) {
    const message_streams streams{properties, log_};
    const auto decoded =
        message::testing::decode_message<gate_ptr>(encode_message(some_gate()), /*system=*/nullptr, &streams);
    EXPECT_TRUE(decoded);
    return decoded ? (*decoded)->ice_getCommunicator()->getProperties() : Ice::createProperties();
  };
  const auto effective = properties_with({{"Ice.Default.Locator", "l:tcp -h 127.0.0.1 -p 9"},
                                          {"Ice.Admin.Endpoints", "tcp -h 127.0.0.1"},
                                          {"cluster.name", "shop"}});
  EXPECT_EQ(effective->getProperty("Ice.Default.Locator"), "l:tcp -h 127.0.0.1 -p 9");
  EXPECT_EQ(effective->getProperty("Ice.Admin.Endpoints"), "") << "only the program's own communicator opens them";
  EXPECT_EQ(effective->getProperty("Ice.Override.ConnectTimeout"), "3000");
  EXPECT_EQ(effective->getProperty("Ice.Override.CloseTimeout"), "1000");
  EXPECT_EQ(properties_with({{"Ice.Override.CloseTimeout", "50"}})->getProperty("Ice.Override.CloseTimeout"), "50");
}

TEST_F(messages_with_ice_types, are_dropped_and_logged_if_ice_fails_to_start) {
  const message_streams broken{{{"IceSSL.CAs", "/no/such/file"}}, log_};
  EXPECT_FALSE(message::testing::decode_message<gate_ptr>(encode_message(some_gate()), /*system=*/nullptr, &broken));
  EXPECT_FALSE(message::testing::decode_message<room_ptr>(encode_message(some_room("r")), /*system=*/nullptr, &broken));
  EXPECT_TRUE(log_->wait_for("proxies_not_readable", "/no/such/file"));
}

}  // namespace
}  // namespace muster::ice
