#include "muster/grid/node/server/waiting_callers.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using testing::ElementsAre;

struct callers_of_a_server : testing::Test {
  static caller request(std::uint64_t id) { return {link_id{1}, id}; }
  /// The answers since the last call, for example "1: done".
  std::vector<std::string> take_answers() {
    std::vector<std::string> out;
    for (const auto& answer : std::exchange(around.shared.answers, {})) {
      const auto& reply = std::get<protocol::reply>(answer.message);
      out.push_back(fmt::format("{}: {}", reply.request, reply.failure ? reply.failure->message : "done"));
    }
    return out;
  }

  test_context around;
  waiting_callers tested{around.effects};
};

TEST_F(callers_of_a_server, are_answered_when_their_adapter_is_registered_or_the_server_is_active) {
  tested.await_start(request(1), "");
  tested.await_start(request(2), "a");
  tested.await_start(request(3), "b");
  EXPECT_FALSE(tested.answer_adapter("c"));
  EXPECT_TRUE(tested.answer_adapter("a"));
  EXPECT_THAT(take_answers(), ElementsAre("2: done"));
  tested.answer_start();
  EXPECT_THAT(take_answers(), ElementsAre("1: done", "3: server 's' has started, but has not activated adapter 'b'"));
  EXPECT_FALSE(tested.awaits_start());
}

TEST_F(callers_of_a_server, keep_waiting_for_a_stop_when_a_start_fails) {
  tested.await_start(request(1), "a");
  tested.await_stop(request(2));
  tested.fail_start({errc::unavailable, "crashed"});
  EXPECT_THAT(take_answers(), ElementsAre("1: crashed"));
  tested.answer_stop();
  EXPECT_THAT(take_answers(), ElementsAre("2: done"));
  EXPECT_FALSE(tested.awaits_stop());
}

TEST_F(callers_of_a_server, get_the_result_of_their_own_action) {
  tested.await_action(/*ticket=*/7, {request(1)});
  EXPECT_FALSE(tested.answer_action({.ticket = 8}));
  EXPECT_TRUE(tested.answer_action({.ticket = 7, .failure = error{errc::io_error, "broken"}}));
  EXPECT_THAT(take_answers(), ElementsAre("1: broken"));
  EXPECT_FALSE(tested.awaits_action());
}

TEST_F(callers_of_a_server, are_released_once_and_their_requests_stay_pending) {
  tested.await_stop(request(1));
  tested.await_action(/*ticket=*/7, {request(2), /*new_is_enabled=*/false});
  tested.release({errc::outcome_unknown, "stuck"});
  tested.release({errc::outcome_unknown, "stuck"});
  EXPECT_THAT(take_answers(), ElementsAre("1: stuck", "2: stuck"));
  EXPECT_TRUE(tested.awaits_stop());

  const auto waiter = tested.answer_action({.ticket = 7});
  ASSERT_TRUE(waiter);
  EXPECT_EQ(waiter->new_is_enabled, std::optional{false});
  tested.answer_stop();
  EXPECT_THAT(take_answers(), ElementsAre("0: done", "0: done"));
}

}  // namespace
}  // namespace muster::grid::node
