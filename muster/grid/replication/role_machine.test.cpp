#include "muster/grid/replication/role_machine.hpp"

#include <map>
#include <string_view>

#include <gtest/gtest.h>

namespace muster::replication {
namespace {

TEST(role_machine, has_exactly_these_transitions) {
  // A capital letter is a master, and a small one a slave.
  const std::map<char, role_state> states{
      {'A', {role::master, phase::asking}},        {'a', {role::slave, phase::asking}},
      {'C', {role::master, phase::copying}},       {'c', {role::slave, phase::copying}},
      {'B', {role::master, phase::storing_role}},  {'b', {role::slave, phase::storing_role}},
      {'M', {role::master, phase::serving}},       {'R', {role::master, phase::read_only}},
      {'D', {role::master, phase::stepped_down}},  {'s', {role::slave, phase::searching}},
      {'o', {role::slave, phase::opening}},        {'u', {role::slave, phase::catching_up}},
      {'v', {role::slave, phase::active}},         {'r', {role::slave, phase::refused}},
      {'X', {role::master, phase::start_refused}}, {'x', {role::slave, phase::start_refused}},
      {'F', {role::master, phase::failed}},        {'f', {role::slave, phase::failed}}};
  // clang-format off
  constexpr std::string_view before =  "Aa Cc Bb MRD souvr Xx Ff";
  const std::map<role_event, std::string_view> table{
      {role_event::ask,                "AA AA .. ..A A.... Xx Ff"},
      {role_event::become_master,      "BB .. .. ... B.... Xx Ff"},
      {role_event::become_slave,       "bb bb bb ..b ..... Xx Ff"},
      {role_event::refuse_start,       "Xx Xx Xx ... ..... Xx Ff"},
      {role_event::copy_at_start,      "Cc .. .. ... ..... Xx Ff"},
      {role_event::copy_while_running, ".. .. .c ..c ccccc Xx Ff"},
      {role_event::serve,              ".. .. M. ... ..... Xx Ff"},
      {role_event::serve_read_only,    ".. .. R. ... ..... Xx Ff"},
      {role_event::step_down,          "D. .. .. D.D ..... Xx Ff"},
      {role_event::search,             ".. .. .s ... ssssr Xx Ff"},
      {role_event::open_session,       ".. .. .o ... oooor Xx Ff"},
      {role_event::catch_up,           ".. .. .u ... uuuuu Xx Ff"},
      {role_event::become_active,      ".. .. .. ... ..v.. Xx Ff"},
      {role_event::be_refused,         ".. .. .r ... rrrrr Xx Ff"},
      {role_event::leave_master,       ".. .. .s ... sssss Xx Ff"},
      {role_event::fail_storage,       "Ff Ff Ff FFF fffff Ff Ff"}};
  // clang-format on
  ASSERT_EQ(table.size(), static_cast<std::size_t>(role_event::fail_storage) + 1);
  for (const auto& [happened, after] : table) {
    for (std::size_t column = 0; column < before.size(); ++column) {
      if (before[column] == ' ') continue;
      const auto expected = after.at(column) == '.' ? std::nullopt : std::optional{states.at(after[column])};
      EXPECT_EQ(transition(states.at(before[column]), happened), expected) << before[column] << " in the row " << after;
    }
  }
}

}  // namespace
}  // namespace muster::replication
