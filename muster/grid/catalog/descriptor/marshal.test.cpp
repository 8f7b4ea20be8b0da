#include "muster/grid/catalog/descriptor/marshal.hpp"

#include <algorithm>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

TEST(marshal, round_trips_an_application_with_its_classes) {
  const auto application = sample::rich_application("app");
  const auto encoded = encode(application);
  const auto decoded = decode_application(encoded).value();
  EXPECT_EQ(encode(decoded), encoded);
  const auto& servers = decoded.nodes.at("node1").servers;
  ASSERT_EQ(servers.size(), 3U);
  EXPECT_EQ(servers[0]->id, "app-server1");
  const auto box = std::dynamic_pointer_cast<IceGrid::IceBoxDescriptor>(servers[2]);
  ASSERT_TRUE(box);
  ASSERT_EQ(box->services.size(), 2U);
  EXPECT_EQ(box->services[0].descriptor->entry, "library:create");
  EXPECT_FALSE(box->services[1].descriptor);
  const auto adaptive =
      std::dynamic_pointer_cast<IceGrid::AdaptiveLoadBalancingPolicy>(decoded.replicaGroups[1].loadBalancing);
  ASSERT_TRUE(adaptive);
  EXPECT_EQ(adaptive->loadSample, "5");
}

TEST(marshal, round_trips_an_application_with_its_times_and_revision) {
  IceGrid::ApplicationInfo info{};
  info.uuid = "u";
  info.createTime = 1;
  info.updateTime = -2;
  info.updateUser = "root";
  info.revision = 3;
  info.descriptor = sample::application("app");
  const auto decoded = decode_application_info(encode(info)).value();
  EXPECT_EQ(decoded.updateTime, -2);
  EXPECT_EQ(decoded.revision, 3);
  EXPECT_EQ(encode(decoded), encode(info));
}

TEST(marshal, round_trips_an_update) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.description = std::make_shared<IceGrid::BoxedString>("new");
  update.removeNodes = {"node1"};
  IceGrid::NodeUpdateDescriptor node;
  node.name = "node2";
  node.servers = {sample::server("s")};
  update.nodes = {node};
  const auto decoded = decode_application_update(encode(update)).value();
  EXPECT_EQ(decoded.description->value, "new");
  EXPECT_FALSE(decoded.distrib);
  EXPECT_EQ(encode(decoded), encode(update));
}

TEST(marshal, round_trips_a_string_of_a_megabyte) {
  auto application = sample::application("app");
  application.description = std::string(1'000'000, 'x');
  EXPECT_EQ(decode_application(encode(application)).value().description, application.description);
}

TEST(marshal, refuses_truncated_input_and_trailing_bytes) {
  const auto encoded = encode(sample::rich_application("app"));
  for (std::size_t size = 0; size != encoded.size(); ++size) {
    const auto decoded = decode_application(byte_view{encoded}.first(size));
    ASSERT_FALSE(decoded) << "cut to " << size;
    EXPECT_EQ(decoded.error().code, errc::corrupt);
  }
  auto longer = encoded;
  longer.push_back(0);
  EXPECT_FALSE(decode_application(longer));
}

RC_GTEST_PROP(marshal, damaged_descriptors_do_not_crash_the_decoder, ()) {
  static const auto encoded = encode(sample::rich_application("app"));
  auto damaged = encoded;
  const auto damage_count = *rc::gen::inRange(1, 4);
  for (int i = 0; i != damage_count; ++i) {
    damaged[*rc::gen::inRange<std::size_t>(0, damaged.size())] = *rc::gen::arbitrary<std::uint8_t>();
  }
  const auto decoded = decode_application(damaged);
  // If the damaged bytes still decode, the result must survive another round trip.
  if (decoded) RC_ASSERT(decode_application(encode(*decoded)).has_value());
}

TEST(marshal, refuses_a_class_of_the_wrong_type) {
  auto encoded = encode(sample::application("app"));
  // The replica group's id is followed by one byte that names the class of its load balancing policy.
  const std::string id = "app-group";
  const auto class_tag =
      std::search(encoded.begin(), encoded.end(), id.begin(), id.end()) + static_cast<std::ptrdiff_t>(id.size());
  ASSERT_EQ(*class_tag, 8);  // RoundRobinLoadBalancingPolicy
  *class_tag = 10;
  EXPECT_FALSE(decode_application(encoded)) << "a boxed string is not a load balancing policy";
  *class_tag = 200;
  EXPECT_FALSE(decode_application(encoded)) << "the class is unknown";
}

TEST(marshal, refuses_an_unknown_format_version) {
  auto encoded = encode(sample::application("app"));
  encoded[0] = 2;
  EXPECT_EQ(decode_application(encoded).error().code, errc::incompatible);
}

RC_GTEST_PROP(marshal, random_bytes_do_not_crash_the_decoder, (const bytes& content)) {
  // Every encoded update has more than 6 bytes, so the decoder must refuse shorter input.
  RC_ASSERT((!decode_application_update(content).has_value() || content.size() > 6));
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
