// How a node treats a member whose release is too old for a link.

#include <future>

#include "muster/cluster/test_cluster.hpp"
#include "muster/cluster/wire/link_notices.hpp"

namespace muster::cluster::testing {
namespace {

enum class old_release : std::uint8_t { without_links, without_greeting, without_guests };

/// A runs this release. B imitates an old one: its actor frames are replaced by that release's answer to an offer.
class an_old_member : public ::testing::TestWithParam<old_release> {
 public:
  an_old_member() {
    cluster_.settings.rejoin = true;
    cluster_.network.drops = [this](channel, const bytes& frame) {
      const frame_view sent = *decode_frame(frame);
      if (sent.header.name != "B" || sent.header.layer != channel::actors) return false;
      if (auto envelope = decode_actor_envelope(sent.payload); envelope && answers_) {
        envelope->message = old_answer();
        cluster_.network.inject("at-A", encode_frame(sent.header, encode(*envelope)), "B");
      }
      return true;
    };
  }
  ~an_old_member() override { cluster_.network.drops = nullptr; }

 protected:
  static actor_message old_answer() {
    const actor_key path{std::string{link_notice::offer_path}, 1};
    if (GetParam() == old_release::without_links) {
      return undelivered{path, std::string{link_notice::offer}, delivery_failure::stopped};
    }
    const bytes greeting = GetParam() == old_release::without_greeting ? bytes{} : bytes{/*flags=*/0x01, /*count=*/0};
    return tell{path, std::string{link_notice::accept}, greeting};
  }

  /// Starts `first`, and later lets `second` join it.
  void start(const std::string& first, const std::string& second) {
    cluster_.start(first);
    cluster_.run(seconds{1});
    cluster_.start(second, {first});
    cluster_.run(seconds{5});
  }
  auto ask_b(const any_ref& target) {
    return cluster_.system("A").ask<test_message>(
        cluster_.remote_ref_to("A", target), [](const auto& to) { return test_message{"?", to.address()}; },
        minutes{1});
  }
  std::vector<std::string> refusals() { return cluster_.at("A").log.values("member_too_old", "message"); }

  const std::string refusal_{
      "'B' runs Muster 0.5.0 or earlier; this release needs 0.9.0 or later. Upgrade it to 0.9.0 first."};
  bool answers_{true};
  test_cluster cluster_;
};
INSTANTIATE_TEST_SUITE_P(of_each_kind, an_old_member,
                         ::testing::Values(old_release::without_links, old_release::without_greeting,
                                           old_release::without_guests));

TEST_P(an_old_member, is_logged_once_for_each_of_its_incarnations_by_an_established_member) {
  start("A", "B");
  EXPECT_EQ(refusals(), std::vector{refusal_});
  cluster_.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
  cluster_.run(seconds{10});
  EXPECT_EQ(cluster_.at("A").log.values("came_back_as_new_member", "node").size(), 1U);
  EXPECT_EQ(refusals().size(), 1U) << "although A has met B again";
  cluster_.kill("B");
  cluster_.start("B", {"A"});
  cluster_.run(seconds{10});
  EXPECT_EQ(refusals().size(), 2U);
  EXPECT_EQ(cluster_.at("A").last_phase, phase::joined);
}

TEST_P(an_old_member, makes_a_joining_node_give_up_for_good) {
  start("B", "A");
  cluster_.run(minutes{1});
  EXPECT_EQ(cluster_.at("A").last_phase, phase::ended);
  EXPECT_EQ(cluster_.at("A").why_ended, refusal_);
  EXPECT_EQ(refusals().size(), 1U);
  EXPECT_EQ(cluster_.at("B").handle->members()->members.size(), 1U);
}

TEST_P(an_old_member, that_answers_long_after_the_join_does_not_end_the_node) {
  answers_ = false;
  start("B", "A");
  answers_ = true;
  cluster_.run(seconds{2});
  EXPECT_EQ(refusals().size(), 1U);
  EXPECT_EQ(cluster_.at("A").last_phase, phase::joined);
}

TEST_P(an_old_member, makes_tells_and_asks_fail_as_incompatible) {
  start("A", "B");
  const muster::testing::probe<test_message> receiver{cluster_.system("B")};
  const auto remote = cluster_.remote_ref_to("A", receiver.ref());
  EXPECT_TRUE(remote.has_room()) << "a sender must not wait for ever";
  const auto told = remote.try_tell({"hello"});
  ASSERT_FALSE(told);
  EXPECT_EQ(std::pair(told.error().code, told.error().message), std::pair(errc::incompatible, refusal_));
  auto answer = ask_b(receiver.ref());
  cluster_.run(milliseconds{5});
  ASSERT_EQ(answer.wait_for(seconds{0}), std::future_status::ready);
  EXPECT_EQ(answer.get().error().code, errc::incompatible);
  EXPECT_TRUE(receiver.messages().empty());
}

TEST_P(an_old_member, fails_the_asks_that_have_waited_for_its_answer_to_the_offer) {
  answers_ = false;
  start("A", "B");
  const muster::testing::probe<test_message> receiver{cluster_.system("B")};
  const actor_node b = cluster_.at("B").handle->self();
  auto answer = ask_b(receiver.ref());
  cluster_.run(milliseconds{5});
  ASSERT_EQ(answer.wait_for(seconds{0}), std::future_status::timeout);
  answers_ = true;
  cluster_.run(seconds{1});
  ASSERT_EQ(answer.wait_for(seconds{0}), std::future_status::ready);
  const error failure = answer.get().error();
  EXPECT_EQ(failure.code, errc::incompatible);
  EXPECT_TRUE(failure.message.contains(refusal_)) << failure.message;
  EXPECT_TRUE(is_safe_to_repeat(failure));
  EXPECT_TRUE(cluster_.inspect("A", [&](const node_core& core) { return core.is_member(b); }));
}

}  // namespace
}  // namespace muster::cluster::testing
