#include "muster/grid/catalog/change.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "muster/grid/catalog/any_change.test.hpp"

namespace muster::grid::catalog {
namespace {

RC_GTEST_PROP(change, is_decoded_as_it_was_encoded, ()) {
  const auto original = sample::any_change();
  const auto encoded = encode(original);
  const auto decoded = decode(encoded);
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(decoded->index() == original.index());
  RC_ASSERT(encode(*decoded) == encoded);
  RC_ASSERT(describe(*decoded) == describe(original));
}

TEST(change, keeps_every_field_through_encoding_and_decoding) {
  const auto proxy = sample::direct_proxy({"name", "category"}, /*port=*/10);
  const auto object = std::get<add_object>(decode(encode(add_object{"::Type", proxy})).value());
  EXPECT_EQ(object.type, "::Type");
  EXPECT_EQ(object.proxy, proxy);
  const auto removed = std::get<remove_object>(decode(encode(remove_object{{"name", "category"}})).value());
  EXPECT_EQ(removed.id.name, "name");
  EXPECT_EQ(removed.id.category, "category");
  const auto adapter = std::get<set_adapter>(decode(encode(set_adapter{"id", "group", proxy})).value());
  EXPECT_EQ(adapter.id, "id");
  EXPECT_EQ(adapter.replica_group, "group");
  EXPECT_EQ(adapter.proxy, proxy);
  const auto application =
      std::make_shared<const IceGrid::ApplicationDescriptor>(sample::descriptors::application("app"));
  const auto added =
      std::get<add_application>(decode(encode(add_application{"uuid", {-5, "user"}, application})).value());
  EXPECT_EQ(added.uuid, "uuid");
  EXPECT_EQ(added.edit, (edit_stamp{-5, "user"}));
  EXPECT_EQ(added.descriptor->replicaGroups.size(), 1U);
}

TEST(change, keeps_its_format) {
  // Existing logs use this layout. A different layout needs a new format version (docs/internals/protocols/catalog.md).
  const auto proxy = encoded_proxy::indirect({"o", "c"}, "A");
  EXPECT_EQ(encode(add_object{"T", proxy}), (bytes{1, 1, 1, 'T', 14, 1, 'o', 1, 'c', 0, 0, 0, 1, 0, 1, 1, 0, 1, 'A'}));
  EXPECT_EQ(encode(set_adapter{"A", "G", {}}), (bytes{1, 4, 1, 'A', 1, 'G', 2, 0, 0}));
  EXPECT_EQ(encode(unset_adapter{"A"}), (bytes{1, 5, 1, 'A'}));
  const auto update = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
  update->name = "app";
  update->description = std::make_shared<IceGrid::BoxedString>("d");
  bytes expected{1, 9, 2, 0, 0, 0, 0, 0, 0, 0, 1, 'u'};
  const bytes encoded_update{1, 3, 'a', 'p', 'p', 10, 1, 'd', 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
  expected.push_back(static_cast<std::uint8_t>(encoded_update.size()));
  expected.insert(expected.end(), encoded_update.begin(), encoded_update.end());
  EXPECT_EQ(encode(update_application{{2, "u"}, update}), expected);
}

TEST(change, encodes_names_with_any_characters) {
  for (const auto& name : {std::string{""}, std::string{" a b "}, std::string{"\"'/@\\"}, std::string{"\xe6\x97\xa5"},
                           std::string{"\0x", 2}, std::string(5'000, 'n')}) {
    const auto decoded = std::get<set_adapter>(decode(encode(set_adapter{name, name, {}})).value());
    EXPECT_EQ(decoded.id, name);
    EXPECT_EQ(decoded.replica_group, name);
  }
}

TEST(change, refuses_truncated_input_and_trailing_bytes) {
  const auto encoded = encode(set_adapter{"id", "group", sample::direct_proxy({"name", ""}, /*port=*/10)});
  for (std::size_t size = 0; size != encoded.size(); ++size) {
    const auto refused = decode(byte_view{encoded}.first(size));
    ASSERT_FALSE(refused) << "cut to " << size;
    EXPECT_EQ(refused.error().code, errc::corrupt);
  }
  auto longer = encoded;
  longer.push_back(0);
  EXPECT_FALSE(decode(longer));
}

TEST(change, of_an_unknown_version_or_kind_is_incompatible) {
  auto encoded = encode(unset_adapter{"id"});
  auto other_kind = encoded;
  other_kind[1] = 99;
  EXPECT_EQ(decode(other_kind).error().code, errc::incompatible);
  encoded[0] = 2;
  EXPECT_EQ(decode(encoded).error().code, errc::incompatible);
}

TEST(change, refuses_a_malformed_proxy) {
  auto encoded = encode(update_object{sample::direct_proxy({"name", ""}, /*port=*/10)});
  encoded[encoded.size() - 27] = 77;  // the endpoint's type; the endpoint is the last 27 bytes
  encoded[encoded.size() - 24] = 77;  // the endpoint's size
  EXPECT_EQ(decode(encoded).error().code, errc::corrupt);
}

RC_GTEST_PROP(change, reads_damaged_bytes_without_harm, ()) {
  auto damaged = encode(sample::any_change());
  damaged[*rc::gen::inRange<std::size_t>(2, damaged.size())] = *rc::gen::arbitrary<std::uint8_t>();
  const auto decoded = decode(damaged);
  if (decoded) RC_ASSERT(decode(encode(*decoded)).has_value());
}

RC_GTEST_PROP(change, reads_any_bytes_without_harm, (const bytes& content)) {
  const auto decoded = decode(content);
  RC_ASSERT((!decoded.has_value() || content.size() > 2));
}

TEST(change, is_described_in_one_line) {
  EXPECT_EQ(describe(add_object{"::T", sample::direct_proxy({"o", "c"}, /*port=*/1)}),
            "add object `c/o' at tcp -h 127.0.0.1 -p 1 of type `::T'");
  EXPECT_EQ(describe(update_object{encoded_proxy::indirect({"o", ""}, "A")}), "update object `o' @ `A'");
  EXPECT_EQ(describe(set_adapter{"A", "G", {}}), "register adapter `A' of replica group `G' as null");
  EXPECT_EQ(describe(remove_application{"app"}), "remove application `app'");
}

}  // namespace
}  // namespace muster::grid::catalog
