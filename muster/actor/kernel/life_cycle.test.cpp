#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "muster/actor/kernel/life_cycle.hpp"
#include "muster/base/format.hpp"

namespace muster::actor_kernel {
namespace {

// The columns are the stages: Backing off, Starting, Loading, Running, reTired, stop Due, stoPping, and Finishing. A
// cell has the next stage. Then comes q or f if the last act is now a quit or a failed start, or 0 if it is forgotten;
// and then the new order, if that changes.
constexpr std::string_view stage_letters = "BSLRTDPF";

template <typename Input>
std::string row_of(Input input, stop_order order) {
  std::string row;
  for (std::size_t column = 0; column < stage_letters.size(); ++column) {
    const auto next = [&](last_act act) {
      return life_cycle{static_cast<life_stage>(column), order, act}.after(input);
    };
    const life_cycle plain = next(last_act::none);
    const bool sets_act = plain.act == next(last_act::quit).act && plain.act == next(last_act::failed_start).act;
    for (const last_act act : {last_act::none, last_act::quit, last_act::failed_start}) {
      EXPECT_EQ(next(act), (life_cycle{plain.stage, plain.order, sets_act ? plain.act : act}));
    }
    std::string text{stage_letters[static_cast<std::size_t>(plain.stage)]};
    if (sets_act) text += "0qf"[static_cast<std::size_t>(plain.act)];
    if (plain.order != order) text += "-down"[static_cast<std::size_t>(plain.order)];
    row += fmt::format("{:3}", text);
  }
  return row;
}

TEST(the_life_cycle, has_this_table) {
  using enum life_event;
  using enum stop_order;
  for (const stop_order order : {none, drained, overdue, without_waiting, now}) {
    SCOPED_TRACE(static_cast<int>(order));
    const auto row = [order](auto input) { return row_of(input, order); };
    // clang-format off
    EXPECT_EQ(row(backoff_ends),                             "S  S  L  R  T  D  P  F  ");
    EXPECT_EQ(row(start),           order == none          ? "B  L0 L  R  R0 D  P  F  "
                                                           : "B  L0 L  R  T  D  P  F  ");
    EXPECT_EQ(row(coroutines_end),                           "B  S  R  R  T  D  P  F  ");
    EXPECT_EQ(row(work_ends),       order == none          ? "B  S  L  R  T  D  P  F  "
                                                           : "D  D  D  D  D  D  P  F  ");
    EXPECT_EQ(row(restart),                                  "B  S  Sf S  T  D  P  F  ");
    EXPECT_EQ(row(back_off),                                 "B  S  Bf B  T  D  P  F  ");
    EXPECT_EQ(row(retire),                                   "B  S  Tf T  T  D  P  F  ");
    EXPECT_EQ(row(life_event::fail),                         "D  D  Df D  D  D  P  F  ");
    EXPECT_EQ(row(quit),                                     "Dq Dq Dq Dq Dq Dq Pq Fq ");
    EXPECT_EQ(row(halt),                                     "D  D  D  D  D  D  P  F  ");
    EXPECT_EQ(row(begin_stop),                               "B  S  L  R  T  P  P  F  ");
    EXPECT_EQ(row(finish),                                   "B  S  L  R  T  D  F  F  ");
    EXPECT_EQ(row(renew),           order == none          ? "B  S  L  R  T  D  P  S0 "
                                  : order != now           ? "B  S  L  R  T  D  P  S0-"
                                                           : "B  S  L  R  T  D  P  F  ");
    EXPECT_EQ(row(drained),         order == none          ? "Bd Sd Ld Rd Td Dd Pd Fd "
                                                           : "B  S  L  R  T  D  P  F  ");
    EXPECT_EQ(row(overdue),         order <= drained       ? "Bo So Lo Ro To Do Po Fo "
                                                           : "B  S  L  R  T  D  P  F  ");
    EXPECT_EQ(row(without_waiting), order <= overdue       ? "Dw Dw Dw Dw Dw Dw Pw Fw "
                                                           : "D  D  D  D  D  D  P  F  ");
    EXPECT_EQ(row(now),             order != now           ? "Dn Dn Dn Dn Dn Dn Pn Fn "
                                                           : "D  D  D  D  D  D  P  F  ");
    // clang-format on
  }
}

}  // namespace
}  // namespace muster::actor_kernel
