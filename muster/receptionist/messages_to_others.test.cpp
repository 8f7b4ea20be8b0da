// A program that defines a `service_key<T>` can send and decode messages of type `T`, without any further setup.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "muster/message/test_content.hpp"
#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {
namespace {

struct wish {
  static constexpr std::string_view message_name = "test.wish";
  std::string text;
};
struct complaint {
  static constexpr std::string_view message_name = "test.complaint";
  service_key<wish> typed_key;
  any_key untyped_key;
};
struct local_wish {
  static constexpr std::string_view message_name = "test.local_wish";
  const int* pointer{nullptr};  ///< cannot be encoded, so this message cannot be sent to another node
};
using wish_or_complaint = std::variant<wish, complaint>;

/// Merely compiling this `service_key` registers the decoders of `wish` and `complaint` when the program starts.
[[maybe_unused]] bool never_called() { return service_key<wish_or_complaint>{"post"}.id().empty(); }

class recording_route final : public remote_route {
 public:
  result<void> tell(const actor_address& to, const outbound_message& outbound) override {
    byte_writer writer;
    outbound.write(writer);
    sent.push_back(
        fmt::format("{} {} {}", to, outbound.name(), muster::message::testing::hex(std::move(writer).take())));
    return {};
  }
  void watch(const death_watch&) override {}
  void unwatch(const death_watch&) override {}
  void stop(const actor_address&, stop_when) override {}

  std::vector<std::string> sent;
};

class message_of_a_service_key : public ::testing::Test {
 protected:
  template <typename T>
  actor_ref<T> lookup_remote(const service_key<T>& key) {
    cluster_->report(key.id(), "n2", "/user/x", /*vanished=*/false, message_name<T>);
    env_.run();
    return receptionist_.lookup(key).refs[0];
  }

  test_system env_;
  std::shared_ptr<fake_store> cluster_{std::make_shared<fake_store>()};
  handle receptionist_{start(env_.system, cluster_)};
  std::shared_ptr<recording_route> route_{std::make_shared<recording_route>()};

  void SetUp() override {
    env_.system.set_route(route_);
    env_.run();
  }
};

TEST_F(message_of_a_service_key, is_decodable_from_the_start_of_the_program) {
  EXPECT_NE(muster::message::find_inbound("test.wish"), nullptr);
  EXPECT_NE(muster::message::find_inbound("test.complaint"), nullptr) << "each alternative of a variant";
  EXPECT_NE(muster::message::find_inbound("test.api"), nullptr) << "the type of api_key in test_receptionist.hpp";
  EXPECT_EQ(muster::message::find_inbound("test.local_wish"), nullptr);
}

TEST_F(message_of_a_service_key, is_encoded_member_by_member_for_a_remote_actor) {
  lookup_remote(service_key<wish>{"wishes"}).tell({"tea"});
  EXPECT_EQ(route_->sent, std::vector<std::string>{"n2/user/x#5 test.wish 01 04 03 74 65 61"});
}

TEST_F(message_of_a_service_key, that_cannot_be_encoded_becomes_an_unsendable_dead_letter) {
  const auto remote = lookup_remote(service_key<local_wish>{"local"});
  remote.tell({});
  EXPECT_TRUE(route_->sent.empty());
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unsendable), 1U);
  EXPECT_EQ(remote.try_tell({}).error().code, errc::unsupported);
}

TEST_F(message_of_a_service_key, may_hold_keys) {
  const auto decoded = muster::message::testing::decode_message<complaint>(
      muster::message::testing::encode_message(complaint{service_key<wish>{"wishes"}, any_key{"tea"}}));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->typed_key.id(), "wishes");
  EXPECT_EQ(decoded->untyped_key, any_key{"tea"});
}

}  // namespace
}  // namespace muster::receptionist::testing
