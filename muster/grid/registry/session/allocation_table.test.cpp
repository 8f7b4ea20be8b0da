// sim/allocations tests the order of grants, exclusive servers, and changes to the list of allocatable objects.

#include "muster/grid/registry/session/allocation_table.hpp"

#include <gtest/gtest.h>

namespace muster::grid::registry::session {
namespace {

class allocating : public ::testing::Test {
 protected:
  allocating() {
    // Server "a" has the object "seat". It is exclusive: the session that holds "seat" owns the whole server.
    // Server "b" has the object "stool".
    table_.handle_offer({{.id = "a", .is_exclusive = true, .objects = {{seat_, "::Seat"}}},
                         {.id = "b", .objects = {{{"stool", ""}, "::Seat"}}}});
  }

  /// Requests `target` for session number `requester`. Returns the granted object's name, an error message, or "waits".
  std::string allocate(std::uint64_t requester, const allocation_target& target) {
    (void)table_.handle_request(session_id{requester}, target, instant_never);
    const auto effects = table_.poll_effects({});
    if (effects.answers.empty()) return "waits";
    const auto& outcome = effects.answers.back().outcome;
    return outcome ? outcome->name : outcome.error().message;
  }

  const Ice::Identity seat_{"seat", ""};
  allocation_table table_{/*seed=*/1, {.waiting_max = 3, .waiting_per_session_max = 2}};
};

TEST_F(allocating, refuses_too_many_waiters_but_still_grants_free_objects) {
  EXPECT_EQ(allocate(1, seat_), "seat");
  EXPECT_EQ(allocate(2, seat_), "waits");
  EXPECT_EQ(allocate(2, seat_), "waits");
  EXPECT_EQ(allocate(2, seat_),
            "2 allocations of this session are already waiting, which is the limit; try again later");
  EXPECT_EQ(allocate(3, seat_), "waits");
  EXPECT_EQ(allocate(4, seat_),
            "3 allocations are already waiting at this registry, which is the limit; try again later");
  EXPECT_EQ(allocate(2, "::Seat"), "stool");
}

TEST_F(allocating, by_type_spreads_evenly) {
  int seats = 0;
  for (std::uint64_t requester = 1; requester <= 1000; ++requester) {
    if (allocate(requester, "::Seat") == "seat") ++seats;
    table_.handle_ended(session_id{requester});
  }
  EXPECT_NEAR(seats, 500, 60);
}

TEST_F(allocating, by_type_does_not_examine_all_objects_for_each_request) {
  constexpr std::uint64_t seats = 1000;
  offer servers;
  for (std::uint64_t i = 0; i < seats; ++i) {
    const auto name = std::to_string(i);
    servers.push_back({.id = name, .is_exclusive = i % 2 == 0, .objects = {{{name, ""}, "::Seat"}}});
  }
  table_.handle_offer(std::move(servers));
  std::set<std::string> granted;
  for (std::uint64_t requester = 1; requester <= seats; ++requester) granted.insert(allocate(requester, "::Seat"));
  EXPECT_EQ(granted.size(), seats);
  // All objects are held. Each further request waits, and gets the object of a session that ends.
  for (std::uint64_t requester = seats + 1; requester <= 2 * seats; ++requester) {
    ASSERT_EQ(allocate(requester, "::Seat"), "waits");
    const auto freed = *table_.objects_of(session_id{requester - seats}).begin();
    table_.handle_ended(session_id{requester - seats});
    ASSERT_EQ(table_.poll_effects({}).answers.at(0).outcome.value().name, freed.name);
  }
  // Each of the grants examines its object once, and one later search drops it.
  EXPECT_LE(table_.examined_count(), 4 * seats);
}

TEST_F(allocating, reports_a_new_owner_even_if_the_same_session_gets_the_server_again) {
  EXPECT_EQ(allocate(2, Ice::Identity{"stool", ""}), "stool");
  EXPECT_EQ(allocate(1, "::Seat"), "seat");
  EXPECT_EQ(allocate(1, "::Seat"), "waits");
  EXPECT_TRUE(table_.handle_release(session_id{1}, seat_).has_value());
  const auto effects = table_.poll_effects({});
  ASSERT_EQ(effects.owner_changes.size(), 2U);
  EXPECT_FALSE(effects.owner_changes[0].owner);
  EXPECT_TRUE(effects.owner_changes[1].owner == session_id{1});
}

}  // namespace
}  // namespace muster::grid::registry::session
