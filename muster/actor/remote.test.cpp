#include "muster/actor/remote.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <unordered_set>
#include <variant>
#include <vector>

#include "muster/actor/remote_ref.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

struct greeting {
  static constexpr std::string_view message_name = "test.greeting";
  std::string text;
};
struct farewell {
  static constexpr std::string_view message_name = "test.farewell";
};
using peer_message = std::variant<greeting, farewell>;

struct peer_codec {
  static std::string_view name(const peer_message& message) {
    return std::visit([]<typename A>(const A&) { return message_name<A>; }, message);
  }
  static void write(const peer_message& message, byte_writer& out) {
    if (const auto* content = std::get_if<greeting>(&message)) out.string(content->text);
  }
};

/// Records sent messages and watches.
class recording_route final : public remote_route {
 public:
  result<void> tell(const actor_address& to, const outbound_message& outbound) override {
    if (tell_error) return fail(*tell_error, "failure requested by the test");
    byte_writer out;
    outbound.write(out);
    sent.push_back(fmt::format("{} {} {} bytes", to, outbound.name(), std::move(out).take().size()));
    return {};
  }
  void watch(const death_watch& entry) override { watches.push_back(entry); }
  void unwatch(const death_watch& entry) override { std::erase(watches, entry); }
  void stop(const actor_address& target, stop_when) override { stops.push_back(to_string(target)); }

  std::optional<errc> tell_error;
  std::vector<std::string> sent;
  std::vector<death_watch> watches;
  std::vector<std::string> stops;
};

class remote : public ::testing::Test {
 protected:
  remote() {
    env_.system.set_node({"here", node_incarnation{1}});
    env_.system.set_route(route_);
  }
  actor_ref<peer_message> remote_peer(std::uint64_t incarnation = 9) {
    return *remote_ref<peer_message, peer_codec>(
        env_.system, {{"there", node_incarnation{5}}, "/user/peer", actor_incarnation{incarnation}});
  }

  std::shared_ptr<recording_route> route_{std::make_shared<recording_route>()};
  test_system env_;
};

TEST_F(remote, ref_sends_its_messages_through_the_route) {
  const actor_ref<greeting> greetings = remote_peer();
  greetings.tell({"hello"});
  remote_peer().tell(farewell{});
  EXPECT_EQ(route_->sent, (std::vector<std::string>{"there/user/peer#9 test.greeting 6 bytes",
                                                    "there/user/peer#9 test.farewell 0 bytes"}));
  EXPECT_TRUE(greetings.is_remote());
  EXPECT_FALSE(env_.system.owns(greetings));
}

TEST_F(remote, refs_are_equal_by_node_path_and_incarnations) {
  EXPECT_EQ(remote_peer(), remote_peer());
  EXPECT_NE(remote_peer(/*incarnation=*/9), remote_peer(/*incarnation=*/10));
  EXPECT_EQ((std::unordered_set<any_ref>{remote_peer(), remote_peer(), remote_peer(10)}.size()), 2U);
  const auto restarted = remote_ref<peer_message, peer_codec>(
      env_.system, {{"there", node_incarnation{6}}, "/user/peer", actor_incarnation{9}});
  EXPECT_NE(remote_peer(), *restarted) << "a node restarted under its name is a different node";
  probe<peer_message> local{env_.system};
  EXPECT_NE(local.ref(), remote_peer());
  EXPECT_LT(local.ref(), remote_peer()) << "refs are ordered by node first";
}

TEST_F(remote, failed_send_makes_a_dead_letter_or_returns_an_error) {
  route_->tell_error = errc::limit_exceeded;
  remote_peer().tell(farewell{});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::mailbox_full), 1U);
  EXPECT_EQ(remote_peer().try_tell(farewell{}).error().code, errc::limit_exceeded);
  route_->tell_error = errc::invalid_argument;
  remote_peer().tell(farewell{});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unsendable), 1U);
  EXPECT_EQ(remote_peer().try_tell(farewell{}).error().message,
            "the message for there/user/peer#9 is too large to send; shorten it or raise cluster.frame-bytes-max of "
            "the node '" +
                env_.system.node().name + "'");
  route_->tell_error = errc::unavailable;
  remote_peer().tell(farewell{});
  EXPECT_EQ(remote_peer().try_tell(farewell{}).error().code, errc::unavailable);
  env_.system.set_route(nullptr);
  remote_peer().tell(farewell{});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 2U);
}

TEST_F(remote, watch_delivers_exactly_one_terminated) {
  std::vector<any_ref> terminated_refs;
  const auto watcher = env_.system.spawn<std::variant<int, terminated>>(
      "w", [&](actor_context<std::variant<int, terminated>>& self, const std::variant<int, terminated>& message) {
        if (const auto* notice = std::get_if<terminated>(&message)) return terminated_refs.push_back(notice->ref);
        if (std::get<int>(message) == 1) self.watch(remote_peer());
        if (std::get<int>(message) == 2) self.unwatch(remote_peer());
      });
  watcher.tell(1);  // watch
  watcher.tell(1);
  env_.run();
  ASSERT_EQ(route_->watches.size(), 1U);
  const auto subscription = route_->watches[0];
  EXPECT_EQ(to_string(subscription.target()), "there/user/peer#9");
  subscription.notify_terminated();
  subscription.notify_terminated();
  env_.run();
  EXPECT_EQ(terminated_refs, std::vector<any_ref>{remote_peer()});

  watcher.tell(1);
  watcher.tell(2);  // unwatch
  env_.run();
  EXPECT_TRUE(route_->watches.empty());
  subscription.notify_terminated();
  env_.run();
  EXPECT_EQ(terminated_refs.size(), 1U) << "the watch has ended";
}

TEST_F(remote, watch_is_removed_when_the_watcher_stops) {
  const auto watcher = env_.system.spawn<int>(
      "w", [&](actor_context<int>& self, int) { self.watch(remote_peer(), /*notification=*/1); });
  watcher.tell(1);
  env_.run();
  EXPECT_EQ(route_->watches.size(), 1U);
  env_.system.stop(watcher);
  env_.run();
  EXPECT_TRUE(route_->watches.empty());
}

TEST_F(remote, actor_without_a_route_counts_as_terminated) {
  env_.system.set_route(nullptr);
  std::vector<int> received;
  const auto watcher = env_.system.spawn<int>("w", [&](actor_context<int>& self, int message) {
    if (message == 0) self.watch(remote_peer(), /*notification=*/1);
    received.push_back(message);
  });
  watcher.tell(0);
  env_.run();
  EXPECT_EQ(received, (std::vector{0, 1}));
}

TEST_F(remote, ask_fails_when_the_node_of_its_target_is_gone) {
  auto answer = env_.system.ask<int>(
      remote_peer(), [](const actor_ref<int>&) { return peer_message{farewell{}}; }, 1h);
  ASSERT_EQ(route_->watches.size(), 1U);
  const auto watch = route_->watches[0];
  watch.notify_terminated();
  ASSERT_EQ(answer.wait_for(0s), std::future_status::ready);
  EXPECT_EQ(answer.get().error().code, errc::unavailable);
  EXPECT_TRUE(route_->watches.empty());
}

TEST_F(remote, stop_request_is_sent_through_the_route) {
  env_.system.stop(remote_peer());
  EXPECT_EQ(route_->stops, std::vector<std::string>{"there/user/peer#9"});
}

TEST_F(remote, local_address_resolves_to_the_local_actor) {
  probe<peer_message> local{env_.system, {.name = "near"}};
  const auto address = local.ref().address();
  EXPECT_EQ(to_string(address), "here/user/near#1");
  const auto resolved = remote_ref<peer_message, peer_codec>(env_.system, address);
  ASSERT_TRUE(resolved);
  EXPECT_EQ(*resolved, local.ref());
  EXPECT_TRUE(env_.system.owns(*resolved));
  const auto narrow = env_.system.resolve<farewell>(address);
  ASSERT_TRUE(narrow);
  narrow->tell({});
  env_.run();
  EXPECT_EQ(local.messages().size(), 1U);
  EXPECT_EQ(env_.system.resolve<int>(address).error().code, errc::incompatible);
  EXPECT_EQ(env_.system.resolve<peer_message>(remote_peer().address()).error().code, errc::invalid_argument);
}

TEST_F(remote, address_of_a_stopped_actor_gives_a_stopped_ref) {
  probe<peer_message> local{env_.system, {.name = "near"}};
  const any_ref old_ref = local.ref();
  env_.system.stop(local.ref());
  env_.run();
  probe<peer_message> successor{env_.system, {.name = "near"}};
  const auto resolved = env_.system.resolve<peer_message>(old_ref.address());
  ASSERT_TRUE(resolved);
  EXPECT_TRUE(resolved->is_stopped());
  EXPECT_EQ(*resolved, old_ref);
  EXPECT_EQ(resolved->hash(), old_ref.hash());
  EXPECT_NE(*resolved, successor.ref());
  const actor_ref<greeting> narrow = *resolved;
  narrow.tell({"hello"});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::stopped), 1U);
  EXPECT_TRUE(env_.system.resolve(old_ref.address())->is_stopped());
}

TEST_F(remote, answer_may_come_from_another_node_by_address) {
  actor_address reply_to;
  auto answer = env_.system.ask<int>(
      remote_peer(),
      [&](const actor_ref<int>& to) {
        reply_to = to.address();
        return peer_message{greeting{"how many?"}};
      },
      1h);
  const auto resolved = env_.system.resolve<int>(reply_to);
  ASSERT_TRUE(resolved);
  resolved->tell(3);
  EXPECT_EQ(answer.get(), result<int>{3});
  EXPECT_TRUE(env_.system.resolve<int>(reply_to)->is_stopped());
}

}  // namespace
}  // namespace muster::testing
