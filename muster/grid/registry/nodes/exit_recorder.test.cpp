#include <gtest/gtest.h>

#include "muster/grid/registry/nodes/exit_recorder.hpp"

namespace muster::grid::registry {
namespace {

using namespace std::chrono_literals;

struct idle_strand final : executor {
  result<void> try_post(task) override { return {}; }
  bool post(task) override { return true; }
  void at_turn_end(task) override {}
  void wake_at(instant) override {}
  [[nodiscard]] instant now() const override { return {}; }
};

TEST(a_crash_loop, does_not_flood_the_event_log_and_no_end_is_lost) {
  const idle_strand strand;
  std::vector<audit_record> events;
  audit_trail audit{strand, [&](auto records) { events.insert(events.end(), records.begin(), records.end()); }};
  exit_recorder recorder{audit, /*started_ms=*/0};
  deployment::reported_server_map reported;
  node::protocol::server_status status;
  status.id = "web-1";
  for (int second = 1; second <= 100; ++second) {
    status.ends.add(second, "exit code 3");
    reported.set(catalog::ref<deployment::reported_server>{new deployment::reported_server{"a", status}});
    recorder.turn(reported, {}, instant{} + second * 1s);
  }
  audit.flush();
  EXPECT_EQ(events.size(), 5);

  EXPECT_EQ(recorder.next_deadline(), instant{} + 1s + 10min);
  recorder.turn(reported, {}, recorder.next_deadline());
  audit.flush();
  ASSERT_EQ(events.size(), 6);
  EXPECT_EQ(events.back().detail,
            "on node 'a' with exit code 3; the server has exited 95 times since this was last logged");
}

}  // namespace
}  // namespace muster::grid::registry
