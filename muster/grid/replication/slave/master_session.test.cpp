#include "muster/grid/replication/slave/master_session.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "muster/grid/replication/slave/test_slave.hpp"

namespace muster::grid::replication::testing {
namespace {

struct a_master_session : ::testing::Test, lone_slave {
  using step = master_session::step;

  void grant(catch_up_plan plan) {
    opened granted;
    granted.version = shared.options.versions.max;
    granted.plan = plan;
    granted.from = master;
    session.emplace(shared, peer_search::answer{peer_id{7}, master}, granted, now);
  }
  void begin_following() {
    grant(catch_up_plan::log);
    store(session->begin(now));
  }
  /// Performs a write as the follower would, and returns the session's next step.
  step store(step asked) {
    auto& write = std::get<master_session::write>(asked);
    shared.begin_write(write_purpose::data, std::move(write.content));
    return end_write(write.kind);
  }
  step end_write(master_session::write_kind kind) {
    shared.effects.persist.reset();
    shared.end_write({}, now);
    return session->handle_stored(kind, now);
  }

  [[nodiscard]] append heartbeat() const {
    append out;
    out.master_term = master.history.terms.current();
    return out;
  }
  [[nodiscard]] append change(std::uint64_t number, std::string_view content) const {
    append out = heartbeat();
    out.entries.push_back({serial{number}, shared_bytes{text(content)}});
    return out;
  }
  [[nodiscard]] static bool is_nothing(const step& asked) { return std::holds_alternative<std::monostate>(asked); }
  template <typename Message>
  [[nodiscard]] const Message& last_sent() const {
    return std::get<Message>(shared.effects.messages.at(shared.effects.messages.size() - 1).content);
  }

  self_description master{successor_named("master")};
  std::optional<master_session> session;
};

TEST_F(a_master_session, refuses_a_master_of_another_database) {
  master.history.database = uuid::random(random);
  grant(catch_up_plan::log);
  EXPECT_EQ(session->check_master().refused, refusal::other_database);
}

TEST_F(a_master_session, stores_the_masters_term_before_it_acknowledges_anything) {
  grant(catch_up_plan::log);
  EXPECT_FALSE(session->check_master().refused);
  auto asked = session->begin(now);
  EXPECT_TRUE(shared.effects.messages.empty());
  EXPECT_TRUE(is_nothing(store(std::move(asked))));
  EXPECT_EQ(shared.history().terms, master.history.terms);
  EXPECT_EQ(last_sent<appended>().last, serial{0});
}

TEST_F(a_master_session, acknowledges_a_change_only_once_it_is_stored) {
  begin_following();
  auto asked = session->handle_append(change(1, "one=1"), now);
  EXPECT_EQ(shared.effects.messages.size(), 1U);
  store(std::move(asked));
  EXPECT_EQ(last_sent<appended>().last, serial{1});
}

TEST_F(a_master_session, answers_a_gap_with_its_last_change) {
  begin_following();
  EXPECT_TRUE(is_nothing(session->handle_append(change(2, "two=2"), now)));
  EXPECT_EQ(shared.effects.messages.size(), 2U);
  EXPECT_EQ(last_sent<appended>().last, serial{0});
}

TEST_F(a_master_session, keeps_a_batch_that_arrives_during_a_write_despite_a_later_heartbeat) {
  begin_following();
  auto first = std::get<master_session::write>(session->handle_append(change(1, "one=1"), now));
  shared.begin_write(write_purpose::data, std::move(first.content));
  EXPECT_TRUE(is_nothing(session->handle_append(change(2, "two=2"), now)));
  EXPECT_TRUE(is_nothing(session->handle_append(heartbeat(), now)));
  store(end_write(first.kind));
  EXPECT_EQ(last_sent<appended>().last, serial{2});
}

TEST_F(a_master_session, asks_for_a_snapshot_if_a_change_does_not_apply) {
  begin_following();
  const auto asked = session->handle_append(change(1, "nonsense"), now);
  EXPECT_TRUE(std::get<master_session::apply_failure>(asked).needs_snapshot);
}

TEST_F(a_master_session, hands_over_a_snapshot_that_can_be_installed_after_the_sessions_end) {
  grant(catch_up_plan::snapshot);
  EXPECT_TRUE(is_nothing(session->begin(now)));
  EXPECT_EQ(last_sent<snapshot_received>().next_index, 0U);
  snapshot_chunk only;
  only.is_last = true;
  only.history = master.history;
  const auto swap = std::get<master_session::write>(session->handle_snapshot_chunk(only, now));
  session.reset();
  ASSERT_TRUE(swap.snapshot);
  swap.snapshot->install();
  EXPECT_EQ(machine.installs, 1);
}

TEST_F(a_master_session, repeats_its_acknowledgement_and_then_gives_up_on_a_silent_master) {
  begin_following();
  EXPECT_TRUE(is_nothing(session->handle_tick(session->next_deadline())));
  EXPECT_EQ(shared.effects.messages.size(), 2U);
  const auto asked = session->handle_tick(now + shared.options.master_silence_timeout);
  EXPECT_EQ(std::get<master_session::master_lost>(asked).reason, refusal::missed_bound);
}

}  // namespace
}  // namespace muster::grid::replication::testing
