#include "muster/actor/kernel/log_relay.hpp"

#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "muster/actor/test_system.hpp"
#include "muster/base/standard_error_log.hpp"

namespace muster::testing {
namespace {

/// A user's log that passes each event to a function.
class callback_log final : public event_log {
 public:
  explicit callback_log(std::function<void(const event&)> on_write) : on_write_{std::move(on_write)} {}
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }
  void write(const event& entry) override { on_write_(entry); }

 private:
  std::function<void(const event&)> on_write_;
};

TEST(a_log, that_tells_an_actor_which_has_stopped_does_not_deadlock) {
  const auto executor = std::make_shared<manual_executor>();
  actor_ref<std::string> writer;
  std::vector<std::string> event_names;
  callback_log log{[&](const event& entry) {
    event_names.emplace_back(entry.name);
    if (event_names.size() < 10) writer.tell(std::string{entry.name});
  }};
  actor_system system{"shop", {.runs_on = executor, .log = &log}};
  writer = system.spawn<std::string>("writer", [](const std::string&) {});
  system.stop(writer);
  executor->run();
  writer.tell("late");
  executor->run();
  EXPECT_EQ(event_names, std::vector<std::string>(10, "dead_letter"))
      << "each message from the log to the stopped actor causes another event, until the callback stops at the tenth";
  writer = {};
}

TEST(a_log, that_throws_still_gets_later_events) {
  const auto executor = std::make_shared<manual_executor>();
  int writes = 0;
  callback_log log{[&](const event&) {
    ++writes;
    throw std::runtime_error{"the disk is full"};
  }};
  actor_system system{"shop", {.runs_on = executor, .log = &log}};
  system.write(event{severity::info, "one"});
  system.write(event{severity::info, "two"});
  executor->run();
  EXPECT_EQ(writes, 2);
}

TEST(a_log, that_is_slow_loses_events_and_is_told_how_many) {
  const auto executor = std::make_shared<manual_executor>();
  recording_log log;
  actor_system system{"shop", {.runs_on = executor, .log = &log}};
  for (int i = 0; i < 5000; ++i) system.write(event{severity::info, "one"});
  executor->run();
  EXPECT_EQ(log.events.size(), 4097U);  // the 4096 that fit into the queue, and `log_events_lost`
  EXPECT_EQ(log.values("log_events_lost", "count"), std::vector<std::string>{"904"});
}

TEST(a_log, has_all_events_when_the_system_has_ended) {
  const auto executor = std::make_shared<manual_executor>();
  recording_log log;
  {
    actor_system system{"shop", {.runs_on = executor, .log = &log}};
    for (int i = 0; i < 1000; ++i) system.write(event{severity::info, "one"});
  }
  EXPECT_EQ(log.events.size(), 1000U);
  executor->run();
}

TEST(a_system_without_a_log, warns_on_standard_error) {
  const auto executor = std::make_shared<manual_executor>();
  ::testing::internal::CaptureStderr();
  {
    actor_system system{"shop", {.runs_on = executor}};
    system.write(event{severity::warning, "disk_full"}.with("path", "/var/lib"));
    system.write(event{severity::info, "started"});
  }
  const std::string line = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(line.find(' '), std::string_view{"2026-01-31T14:30:00.000Z"}.size());
  EXPECT_TRUE(line.ends_with("Z muster: warning: event=disk_full path=/var/lib\n")) << line;
}

}  // namespace
}  // namespace muster::testing
