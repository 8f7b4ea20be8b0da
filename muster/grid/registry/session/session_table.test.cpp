#include "muster/grid/registry/session/session_table.hpp"

#include <gtest/gtest.h>
#include <malloc.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace muster::grid::registry::session {
namespace {

using std::chrono::seconds;

instant at(std::int64_t second) { return instant{seconds{second}}; }

std::vector<std::string> users(const std::vector<session_info>& sessions) {
  std::vector<std::string> names;
  for (const auto& session : sessions) names.push_back(session.user);
  return names;
}

TEST(session_table, find_returns_a_new_session_with_all_its_properties) {
  session_table table;
  const auto id = table.create(session_kind::admin, "alice", seconds{30}, at(5));
  ASSERT_TRUE(id);
  const session_info* session = table.find(*id);
  ASSERT_NE(session, nullptr);
  EXPECT_EQ(session->user, "alice");
  EXPECT_EQ(session->kind, session_kind::admin);
  EXPECT_EQ(session->timeout, seconds{30});
  EXPECT_EQ(session->created_at, at(5));
  EXPECT_EQ(table.next_deadline(), at(35));
  EXPECT_EQ(table.size(session_kind::admin), 1U);
  EXPECT_EQ(table.size(session_kind::client), 0U);
}

TEST(session_table, a_session_without_keep_alives_ends_after_its_timeout) {
  session_table table;
  const auto id = table.create(session_kind::client, "bob", seconds{10}, at(0));
  EXPECT_TRUE(table.expire(at(9)).empty());
  EXPECT_EQ(users(table.expire(at(10))), std::vector<std::string>{"bob"});
  EXPECT_EQ(table.find(*id), nullptr);
  EXPECT_EQ(table.size(), 0U);
  EXPECT_EQ(table.next_deadline(), instant_never);
}

TEST(session_table, a_keep_alive_restarts_the_timeout) {
  session_table table;
  const auto id = table.create(session_kind::client, "bob", seconds{10}, at(0));
  EXPECT_TRUE(table.keep_alive(*id, at(7)));
  EXPECT_EQ(table.next_deadline(), at(17));
  EXPECT_TRUE(table.expire(at(16)).empty());
  EXPECT_EQ(table.expire(at(17)).size(), 1U);
}

TEST(session_table, a_keep_alive_that_arrives_out_of_order_does_not_shorten_the_session) {
  session_table table;
  const auto id = table.create(session_kind::client, "bob", seconds{10}, at(0));
  EXPECT_TRUE(table.keep_alive(*id, at(8)));
  EXPECT_TRUE(table.keep_alive(*id, at(5)));
  EXPECT_EQ(table.next_deadline(), at(18));
}

TEST(session_table, a_keep_alive_after_the_end_does_not_revive_the_session) {
  session_table table;
  const auto id = table.create(session_kind::client, "bob", seconds{10}, at(0));
  const auto late = table.keep_alive(*id, at(10));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, errc::not_found);
  EXPECT_EQ(table.expire(at(10)).size(), 1U);
  EXPECT_FALSE(table.keep_alive(*id, at(11)));
}

TEST(session_table, a_session_without_a_timeout_lives_until_it_is_destroyed) {
  session_table table;
  const auto zero = table.create(session_kind::admin, "alice", seconds{0}, at(0));
  const auto negative = table.create(session_kind::admin, "bob", seconds{-1}, at(0));
  const auto endless = table.create(session_kind::admin, "carol", duration::max(), at(3));
  EXPECT_EQ(table.next_deadline(), instant_never);
  EXPECT_TRUE(table.expire(at(1'000'000'000)).empty());
  EXPECT_TRUE(table.keep_alive(*zero, at(1'000'000'000)));
  EXPECT_TRUE(table.keep_alive(*negative, at(1'000'000'000)));
  EXPECT_TRUE(table.keep_alive(*endless, at(1'000'000'000)));
  EXPECT_TRUE(table.destroy(*zero));
  EXPECT_EQ(table.size(), 2U);
}

TEST(session_table, a_session_is_destroyed_once) {
  session_table table;
  const auto id = table.create(session_kind::client, "bob", seconds{10}, at(0));
  const auto ended = table.destroy(*id);
  ASSERT_TRUE(ended);
  EXPECT_EQ(ended->user, "bob");
  const auto second_destroy = table.destroy(*id);
  ASSERT_FALSE(second_destroy);
  EXPECT_EQ(second_destroy.error().code, errc::not_found);
  EXPECT_TRUE(table.expire(at(100)).empty()) << "a destroyed session does not expire as well";
}

TEST(session_table, reaching_the_limit_of_client_sessions_does_not_block_admin_sessions) {
  session_table table{{.sessions_max_per_kind = 2}};
  const auto first = table.create(session_kind::client, "a", seconds{10}, at(0));
  ASSERT_TRUE(first);
  ASSERT_TRUE(table.create(session_kind::client, "b", seconds{10}, at(0)));
  const auto refused = table.create(session_kind::client, "c", seconds{10}, at(0));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::limit_exceeded);
  EXPECT_EQ(refused.error().message,
            "this replica has 2 client sessions, which is its limit: close one, or use another replica");
  EXPECT_EQ(table.size(), 2U);
  EXPECT_TRUE(table.create(session_kind::admin, "d", seconds{10}, at(0)));
  ASSERT_TRUE(table.destroy(*first));
  EXPECT_TRUE(table.create(session_kind::client, "c", seconds{10}, at(0)));
}

TEST(session_table, expire_returns_sessions_in_the_order_of_their_deadlines) {
  session_table table;
  ASSERT_TRUE(table.create(session_kind::client, "slow", seconds{30}, at(0)));
  ASSERT_TRUE(table.create(session_kind::client, "fast", seconds{10}, at(0)));
  ASSERT_TRUE(table.create(session_kind::admin, "middle", seconds{20}, at(0)));
  EXPECT_EQ(users(table.expire(at(60))), (std::vector<std::string>{"fast", "middle", "slow"}));
}

TEST(session_table, an_id_is_never_reused) {
  session_table table;
  const auto first = table.create(session_kind::client, "a", seconds{10}, at(0));
  ASSERT_TRUE(table.destroy(*first));
  const auto second = table.create(session_kind::client, "b", seconds{10}, at(0));
  EXPECT_NE(*first, *second);
  EXPECT_FALSE(table.keep_alive(*first, at(1)));
}

TEST(session_table, a_hundred_thousand_ended_sessions_leave_no_memory_behind) {
  session_table table;
  const auto run_sessions = [&table](int count, std::int64_t start_second) {
    for (int i = 0; i < count; ++i) {
      const auto id = table.create(i % 2 == 0 ? session_kind::client : session_kind::admin,
                                   "a user name that is too long for a small string " + std::to_string(i), seconds{30},
                                   at(start_second + i));
      ASSERT_TRUE(id);
      ASSERT_TRUE(table.keep_alive(*id, at(start_second + i)));
      if (i % 3 == 0) {
        ASSERT_TRUE(table.destroy(*id));
      }
      (void)table.expire(at(start_second + i));
    }
  };
  run_sessions(10'000, /*start_second=*/0);
  const auto before = mallinfo2().uordblks;
  run_sessions(100'000, /*start_second=*/10'000);
  const auto after = mallinfo2().uordblks;
  EXPECT_LE(table.size(), 31U);
  EXPECT_LT(after, before + 64UL * 1024) << "bytes in use grew with the number of past sessions";
}

// Compares the table with the simplest model: a map from session to its timeout and last keep-alive.
RC_GTEST_PROP(session_table, agrees_with_a_map_of_deadlines, ()) {
  session_table table{{.sessions_max_per_kind = 8}};
  struct model_session {
    std::int64_t timeout;
    std::int64_t last_keep_alive;
  };
  std::map<std::uint64_t, model_session> model;
  std::map<std::uint64_t, session_kind> kinds;
  std::int64_t now = 0;
  const auto is_live = [&](std::uint64_t id) {
    const auto& session = model.at(id);
    return session.timeout == 0 || session.last_keep_alive + session.timeout > now;
  };
  const auto steps = *rc::gen::inRange(1, 60);
  for (int step = 0; step < steps; ++step) {
    now += *rc::gen::inRange(0, 5);
    const auto id = *rc::gen::inRange<std::uint64_t>(1, 20);
    switch (*rc::gen::inRange(0, 4)) {
      case 0: {
        const auto kind = *rc::gen::element(session_kind::client, session_kind::admin);
        const auto timeout = *rc::gen::inRange<std::int64_t>(0, 12);
        std::size_t kind_count = 0;
        for (const auto& [model_id, session] : model) kind_count += kinds[model_id] == kind ? 1U : 0U;
        const auto new_id = table.create(kind, "user", seconds{timeout}, at(now));
        RC_ASSERT(new_id.has_value() == (kind_count < 8U));
        if (new_id) {
          model[new_id->value()] = {timeout, now};
          kinds[new_id->value()] = kind;
        }
        break;
      }
      case 1: {
        const bool is_open = model.contains(id) && is_live(id);
        RC_ASSERT(table.keep_alive(session_id{id}, at(now)).has_value() == is_open);
        if (is_open) model[id].last_keep_alive = now;
        break;
      }
      case 2:
        RC_ASSERT(table.destroy(session_id{id}).has_value() == model.contains(id));
        model.erase(id);
        break;
      default: {
        const auto ended = table.expire(at(now));
        std::size_t overdue = 0;
        for (const auto& [model_id, session] : model) overdue += is_live(model_id) ? 0U : 1U;
        RC_ASSERT(ended.size() == overdue);
        for (const auto& session : ended) RC_ASSERT(model.erase(session.id.value()) == 1U);
      }
    }
    instant earliest = instant_never;
    for (const auto& [model_id, session] : model) {
      if (session.timeout != 0) earliest = std::min(earliest, at(session.last_keep_alive + session.timeout));
    }
    RC_ASSERT(table.next_deadline() == earliest);
    RC_ASSERT(table.size() == model.size());
  }
}

}  // namespace
}  // namespace muster::grid::registry::session
