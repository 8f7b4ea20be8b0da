#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

struct begin_watch {
  any_ref target;
};
struct end_watch {
  any_ref target;
};
using watcher_message = std::variant<begin_watch, end_watch, int, terminated>;

/// Watches actors on request and records each `terminated`.
class recording_watcher : public actor<watcher_message> {
 public:
  explicit recording_watcher(std::vector<std::string>& received) : received_{received} {}
  void receive(context& self, watcher_message message) override {
    if (const auto* watch_request = std::get_if<begin_watch>(&message)) self.watch(watch_request->target);
    if (const auto* unwatch_request = std::get_if<end_watch>(&message)) self.unwatch(unwatch_request->target);
    if (const auto* number = std::get_if<int>(&message)) received_.push_back(std::to_string(*number));
    if (const auto* notice = std::get_if<terminated>(&message)) received_.push_back(notice->ref.path());
  }

 private:
  std::vector<std::string>& received_;
};

class watch : public ::testing::Test {
 protected:
  std::vector<std::string> received_;
  test_system env_;
  actor_ref<watcher_message> watcher_{env_.system.spawn<recording_watcher>("watcher", std::ref(received_))};
  probe<int> watched_{env_.system, {.name = "watched"}};
  const std::vector<std::string> only_watched_terminated_{"/user/watched"};
};

TEST_F(watch, delivers_exactly_one_terminated_when_the_target_stops) {
  watcher_.tell(begin_watch{watched_.ref()});
  env_.run();
  EXPECT_TRUE(received_.empty());
  env_.system.stop(watched_.ref());
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_EQ(received_, only_watched_terminated_);
}

TEST_F(watch, of_a_stopped_actor_delivers_terminated_immediately) {
  env_.system.stop(watched_.ref());
  env_.run();
  watcher_.tell(begin_watch{watched_.ref()});
  env_.run();
  EXPECT_EQ(received_, only_watched_terminated_);
}

TEST_F(watch, of_a_null_ref_delivers_terminated_immediately) {
  watcher_.tell(begin_watch{});
  env_.run();
  EXPECT_EQ(received_, std::vector<std::string>{"(null)"});
}

TEST_F(watch, called_twice_delivers_one_terminated) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(begin_watch{watched_.ref()});
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_EQ(received_, only_watched_terminated_);
}

TEST_F(watch, delivers_nothing_after_unwatch) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(end_watch{watched_.ref()});
  env_.run();
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_TRUE(received_.empty());
}

TEST_F(watch, drops_an_already_queued_notice_after_unwatch) {
  watcher_.tell(begin_watch{watched_.ref()});
  env_.run();
  // The watched actor runs first and stops. So `terminated` is already queued when the watcher handles `end_watch`.
  env_.system.stop(watched_.ref());
  watcher_.tell(end_watch{watched_.ref()});
  env_.run();
  EXPECT_TRUE(received_.empty());
}

TEST_F(watch, repeated_after_unwatch_delivers_exactly_one_terminated) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(end_watch{watched_.ref()});
  watcher_.tell(begin_watch{watched_.ref()});
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_EQ(received_, only_watched_terminated_);
}

TEST_F(watch, of_a_failing_actor_delivers_terminated) {
  const auto failing = env_.system.spawn<int>("failing", [](int) { throw std::runtime_error{"no"}; });
  watcher_.tell(begin_watch{failing});
  failing.tell(1);
  env_.run();
  EXPECT_EQ(received_, std::vector<std::string>{"/user/failing"});
}

TEST_F(watch, delivers_terminated_after_the_last_message_of_the_watched_actor) {
  const auto sender = env_.system.spawn<int>("talker", [to = watcher_](actor_context<int>& self, int message) {
    to.tell(message);
    to.tell(message + 1);
    self.stop();
  });
  watcher_.tell(begin_watch{sender});
  sender.tell(1);
  env_.run();
  EXPECT_EQ(received_, (std::vector<std::string>{"1", "2", "/user/talker"}));
}

TEST_F(watch, name_is_free_again_when_terminated_arrives) {
  struct respawner : actor<std::variant<int, terminated>> {
    explicit respawner(int& spawned) : spawned_{spawned} {}
    void on_start(context& self) override { respawn(self); }
    void receive(context& self, std::variant<int, terminated> message) override {
      if (std::holds_alternative<terminated>(message)) return respawn(self);
      self.stop(child_);
    }
    void respawn(context& self) {
      child_ = self.spawn<int>("child", [](int) {});
      self.watch(child_);
      ++spawned_;
    }
    int& spawned_;
    actor_ref<int> child_;
  };
  int spawned = 0;
  const auto ref = env_.system.spawn<respawner>("keeper", std::ref(spawned));
  for (int i = 0; i < 3; ++i) {
    ref.tell(1);
    env_.run();
  }
  EXPECT_EQ(spawned, 4);
  EXPECT_FALSE(ref.is_stopped());
}

TEST_F(watch, with_a_custom_message_delivers_that_message) {
  std::vector<int> messages;
  const auto ref = env_.system.spawn<int>("w", [&](actor_context<int>& self, int message) {
    if (message == 0) self.watch(watched_.ref(), /*notification=*/42);
    messages.push_back(message);
  });
  ref.tell(0);
  env_.run();
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_EQ(messages, (std::vector{0, 42}));
}

TEST_F(watch, terminated_is_a_dead_letter_if_the_watcher_does_not_accept_it) {
  const auto ref = env_.system.spawn<int>("deaf", [&](actor_context<int>& self, int) { self.watch(watched_.ref()); });
  ref.tell(0);
  env_.system.stop(watched_.ref());
  env_.run();
  EXPECT_FALSE(ref.is_stopped());
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unhandled), 1U);
}

TEST_F(watch, does_not_keep_a_stopped_watcher_alive) {
  env_.run();
  // An actor holds a reference to the kernel until the last ref to the actor is gone.
  const auto references_before = env_.system.kernel().use_count();
  const auto watch_and_stop = [&](actor_context<int>& self, int) {
    self.watch(watched_.ref());
    self.stop();
  };
  env_.system.spawn<int>("short", watch_and_stop).tell(0);
  EXPECT_GT(env_.system.kernel().use_count(), references_before);
  env_.run();
  EXPECT_EQ(env_.system.kernel().use_count(), references_before);
}

RC_GTEST_PROP(watching, delivers_one_terminated_in_any_order_of_turns, (std::uint64_t seed)) {
  std::vector<std::string> received;
  test_system env{"t", seed};
  probe<int> watched{env.system, {.name = "watched"}};
  constexpr int watchers = 5;
  for (int i = 0; i < watchers; ++i) {
    const auto watcher = env.system.spawn<recording_watcher>(/*name=*/"", std::ref(received));
    watcher.tell(begin_watch{watched.ref()});
    if (i % 2 == 0) watcher.tell(end_watch{watched.ref()});
    watcher.tell(begin_watch{watched.ref()});
  }
  env.system.stop(watched.ref());
  env.run();
  RC_ASSERT(received == std::vector<std::string>(watchers, "/user/watched"));
}

}  // namespace
}  // namespace muster::testing
