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
  explicit recording_watcher(std::vector<std::string>& heard) : heard_{heard} {}
  void receive(context& self, watcher_message message) override {
    if (const auto* begun = std::get_if<begin_watch>(&message)) self.watch(begun->target);
    if (const auto* ended = std::get_if<end_watch>(&message)) self.unwatch(ended->target);
    if (const auto* number = std::get_if<int>(&message)) heard_.push_back(std::to_string(*number));
    if (const auto* gone = std::get_if<terminated>(&message)) heard_.push_back(gone->ref.path());
  }

 private:
  std::vector<std::string>& heard_;
};

class watch : public ::testing::Test {
 protected:
  std::vector<std::string> heard_;
  test_system t_;
  actor_ref<watcher_message> watcher_{t_.system.spawn<recording_watcher>("watcher", std::ref(heard_))};
  probe<int> watched_{t_.system, {.name = "watched"}};
  const std::vector<std::string> once_{"/user/watched"};
};

TEST_F(watch, delivers_exactly_one_terminated_when_the_target_stops) {
  watcher_.tell(begin_watch{watched_.ref()});
  t_.run();
  EXPECT_TRUE(heard_.empty());
  t_.system.stop(watched_.ref());
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_EQ(heard_, once_);
}

TEST_F(watch, of_a_stopped_actor_delivers_terminated_immediately) {
  t_.system.stop(watched_.ref());
  t_.run();
  watcher_.tell(begin_watch{watched_.ref()});
  t_.run();
  EXPECT_EQ(heard_, once_);
}

TEST_F(watch, of_a_null_ref_delivers_terminated_immediately) {
  watcher_.tell(begin_watch{});
  t_.run();
  EXPECT_EQ(heard_, std::vector<std::string>{"(null)"});
}

TEST_F(watch, called_twice_delivers_one_terminated) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(begin_watch{watched_.ref()});
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_EQ(heard_, once_);
}

TEST_F(watch, delivers_nothing_after_unwatch) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(end_watch{watched_.ref()});
  t_.run();
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_TRUE(heard_.empty());
}

TEST_F(watch, drops_an_already_queued_notice_after_unwatch) {
  watcher_.tell(begin_watch{watched_.ref()});
  t_.run();
  watcher_.tell(end_watch{watched_.ref()});
  // The `terminated` notice is queued behind the message above, before the watcher's turn begins.
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_TRUE(heard_.empty());
}

TEST_F(watch, repeated_after_unwatch_delivers_exactly_one_terminated) {
  watcher_.tell(begin_watch{watched_.ref()});
  watcher_.tell(end_watch{watched_.ref()});
  watcher_.tell(begin_watch{watched_.ref()});
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_EQ(heard_, once_);
}

TEST_F(watch, of_a_failing_actor_delivers_terminated) {
  const auto failing = t_.system.spawn<int>("failing", [](int) { throw std::runtime_error{"no"}; });
  watcher_.tell(begin_watch{failing});
  failing.tell(1);
  t_.run();
  EXPECT_EQ(heard_, std::vector<std::string>{"/user/failing"});
}

TEST_F(watch, delivers_terminated_after_the_last_message_of_the_watched_actor) {
  const auto talker = t_.system.spawn<int>("talker", [to = watcher_](actor_context<int>& self, int message) {
    to.tell(message);
    to.tell(message + 1);
    self.stop();
  });
  watcher_.tell(begin_watch{talker});
  talker.tell(1);
  t_.run();
  EXPECT_EQ(heard_, (std::vector<std::string>{"1", "2", "/user/talker"}));
}

TEST_F(watch, name_is_free_again_when_terminated_arrives) {
  struct keeper : actor<std::variant<int, terminated>> {
    explicit keeper(int& spawned) : spawned_{spawned} {}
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
  const auto ref = t_.system.spawn<keeper>("keeper", std::ref(spawned));
  for (int i = 0; i < 3; ++i) {
    ref.tell(1);
    t_.run();
  }
  EXPECT_EQ(spawned, 4);
  EXPECT_FALSE(ref.is_stopped());
}

TEST_F(watch, with_a_custom_message_delivers_that_message) {
  std::vector<int> seen;
  const auto ref = t_.system.spawn<int>("w", [&](actor_context<int>& self, int message) {
    if (message == 0) self.watch(watched_.ref(), 42);
    seen.push_back(message);
  });
  ref.tell(0);
  t_.run();
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_EQ(seen, (std::vector{0, 42}));
}

TEST_F(watch, terminated_is_a_dead_letter_if_the_watcher_does_not_accept_it) {
  const auto ref = t_.system.spawn<int>("deaf", [&](actor_context<int>& self, int) { self.watch(watched_.ref()); });
  ref.tell(0);
  t_.system.stop(watched_.ref());
  t_.run();
  EXPECT_FALSE(ref.is_stopped());
  EXPECT_EQ(t_.system.dead_letters().count(dead_letter_reason::unhandled), 1U);
}

TEST_F(watch, does_not_keep_a_stopped_watcher_alive) {
  std::weak_ptr<int> gone;
  {
    auto owned = std::make_shared<int>(1);
    gone = owned;
    const auto ref = t_.system.spawn<int>("short", [&, owned = std::move(owned)](actor_context<int>& self, int) {
      self.watch(watched_.ref());
      self.stop();
    });
    ref.tell(0);
    t_.run();
  }
  EXPECT_TRUE(gone.expired());
}

RC_GTEST_PROP(watching, delivers_one_terminated_in_any_order_of_turns, (std::uint64_t seed)) {
  std::vector<std::string> heard;
  test_system t{"t", seed};
  probe<int> watched{t.system, {.name = "watched"}};
  constexpr int watchers = 5;
  for (int i = 0; i < watchers; ++i) {
    const auto watcher = t.system.spawn<recording_watcher>("", std::ref(heard));
    watcher.tell(begin_watch{watched.ref()});
    if (i % 2 == 0) watcher.tell(end_watch{watched.ref()});
    watcher.tell(begin_watch{watched.ref()});
  }
  t.system.stop(watched.ref());
  t.run();
  RC_ASSERT(heard == std::vector<std::string>(watchers, "/user/watched"));
}

}  // namespace
}  // namespace muster::testing
