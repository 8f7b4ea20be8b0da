#include "muster/grid/local_locator/listener.hpp"

#include <gtest/gtest.h>

#include "tests/support/event_recorder.hpp"

namespace muster::grid::local_locator::listener_tests {
namespace {

TEST(local_listener, reported_port_0_as_taken_when_the_chosen_port_could_not_be_saved) {
  daemon::passed_sockets inherited;
  tests::event_recorder log;
  ASSERT_TRUE(listen({"127.0.0.1", 0}, "/nonexistent/muster/port", inherited, log));
  EXPECT_TRUE(log.wait_for("locator_port_changed", "no port is configured", "cannot be saved"));
}

}  // namespace
}  // namespace muster::grid::local_locator::listener_tests
