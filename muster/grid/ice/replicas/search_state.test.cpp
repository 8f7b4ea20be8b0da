#include "muster/grid/ice/replicas/search_state.hpp"

#include <gtest/gtest.h>

namespace muster::grid::ice {
namespace {

using replication::reach;

struct test_search : search_state {
  using search_state::search_state;

  /// Adds an address of the default locator. Without a name, the locator has the address itself.
  std::size_t list(const std::string& host, const std::string& name = "all") {
    return add_locator({name.empty() ? host : name, name, host, 4061}, /*is_configured=*/true, {.is_listed = true})
        .value();
  }
  void answer(std::size_t locator, const std::string& key, const std::vector<std::string>& machine, int port = 4061) {
    handle_locator_answer(locator, key);
    (void)add_replica(key, {});
    handle_description(key);
    for (const auto& host : machine) handle_advertised(key, host, port);
    handle_machine(key, machine);
  }
  [[nodiscard]] std::vector<reach> outcomes() const {
    std::vector<reach> out;
    for (const auto& one : contacts()) out.push_back(one.outcome);
    return out;
  }
};

TEST(a_search_state, has_one_of_three_outcomes_for_each_address_of_a_name) {
  test_search search;
  search.answer(search.list("10.0.0.1"), "a", {"10.0.0.1"});
  search.handle_locator_failure(search.list("10.0.0.2"), {"", "unknown CA", /*is_rejection=*/true});
  const auto silent = search.list("10.0.0.3");
  EXPECT_FALSE(search.is_settled());
  search.handle_locator_failure(silent, {"", "timeout"});
  EXPECT_TRUE(search.is_settled());
  EXPECT_EQ(search.outcomes(), (std::vector{reach::answered, reach::rejected, reach::not_reached}));
  EXPECT_EQ(search.listed_addresses().size(), 3U);
}

TEST(a_search_state, does_not_miss_a_server_at_the_other_address_of_one_that_has_answered) {
  test_search search;
  search.list("fd00::1");
  search.answer(search.list("10.0.0.1"), "a", {"10.0.0.1"});
  search.handle_machine("a", {"10.0.0.1", "fd00::1"});
  EXPECT_TRUE(search.is_settled());
  EXPECT_EQ(search.outcomes(), (std::vector{reach::answered, reach::answered}));
}

TEST(a_search_state, waits_for_a_second_server_on_the_machine_of_one_that_has_answered) {
  test_search search;
  const auto second = search.list("10.0.0.2");
  search.answer(search.list("10.0.0.1"), "a", {"10.0.0.1"});
  search.handle_machine("a", {"10.0.0.1", "10.0.0.2"});
  EXPECT_FALSE(search.is_settled());
  search.handle_locator_failure(second, {"", "refused"});
  EXPECT_EQ(search.outcomes().front(), reach::answered);
}

TEST(a_search_state, waits_for_a_server_that_is_listed_by_itself_even_if_it_shares_a_machine) {
  test_search search;
  const auto second = search.list("10.0.0.2", /*name=*/"");
  search.answer(search.list("10.0.0.1", /*name=*/""), "a", {"10.0.0.1", "10.0.0.2"});
  EXPECT_FALSE(search.is_settled());
  search.handle_locator_answer(second, "b");
  ASSERT_TRUE(search.add_replica("b", {}));
  search.give_up("b");
  EXPECT_EQ(search.outcomes().front(), reach::not_reached);
}

TEST(a_search_state, counts_an_older_server_that_has_not_published_its_client_port) {
  test_search search{/*counts_servers=*/true};
  search.answer(search.list("10.0.0.1"), "a", {"10.0.0.1"}, /*port=*/0);
  EXPECT_EQ(search.outcomes().front(), reach::answered);
}

TEST(a_search_state, reports_a_forwarded_address_only_if_it_counts_servers) {
  for (const bool counts_servers : {false, true}) {
    test_search search{counts_servers};
    search.answer(search.list("10.0.0.1"), search_state::own_key, {"172.17.0.2"});
    EXPECT_EQ(search.outcomes(), std::vector{counts_servers ? reach::forwarded : reach::answered});
    EXPECT_EQ(search.listed_addresses().size(), counts_servers ? 1U : 0U);
  }
}

TEST(a_search_state, takes_a_single_address_for_a_load_balancer_but_not_an_unresolved_name) {
  test_search balanced;
  balanced.list("10.0.0.1");
  EXPECT_TRUE(balanced.listed_addresses().empty());
  test_search unresolved;
  unresolved.list(/*host=*/"");
  EXPECT_EQ(unresolved.listed_addresses(), std::vector<std::string>{"all"});
}

TEST(a_search_state, waits_for_no_bridge_of_a_replica_that_has_answered_or_is_down) {
  test_search search;
  for (const std::string host : {"172.18.1.1", "172.18.2.1"}) {
    ASSERT_TRUE(search.add_locator({host, "", host, 4061}, /*is_configured=*/false, {}));
  }
  search.answer(search.list("10.0.0.1"), "a", {"10.0.0.1", "172.18.1.1"});
  EXPECT_FALSE(search.is_settled());
  ASSERT_TRUE(search.add_replica("b", {}));
  search.give_up("b", {"172.18.2.1"});
  EXPECT_TRUE(search.is_settled());
}

TEST(a_search_state, counts_a_rejection_by_a_known_replica_unless_it_answers_at_another_address) {
  test_search search;
  ASSERT_TRUE(search.add_replica("a", {.recorded = {{"slave", {}}}}));
  search.handle_replica_failure("a", {"172.18.1.1", "timeout"});
  search.handle_replica_failure("a", {"10.0.0.1", "expired", /*is_rejection=*/true});
  const replication::contact expected{replication::contact::kind::replica, "slave", reach::rejected,
                                      "10.0.0.1: expired"};
  EXPECT_EQ(search.contacts(), std::vector{expected});
  search.handle_description("a");
  EXPECT_EQ(search.outcomes(), std::vector{reach::answered});
  EXPECT_TRUE(search.failures().empty());
}

TEST(a_starting_replica, is_not_taken_for_unlisted_while_its_client_port_is_still_closed) {
  test_search search;
  search.handle_locator_failure(search.list("10.0.0.1"), {"10.0.0.1:4061", "connection refused"});
  search.answer(search.list("10.0.0.2"), "b", {"10.0.0.2"});
  const auto may_be_listed = [&](const std::string& key, const std::string& host, int port) {
    search.answer(search.add_locator({key, "", key, port}, /*is_configured=*/false, {}).value(), key, {host}, port);
    return search.may_be_listed(key);
  };
  EXPECT_TRUE(may_be_listed("before it has a port", "10.0.0.1", 0));
  EXPECT_TRUE(may_be_listed("just after it has opened the port", "10.0.0.1", 4061));
  EXPECT_FALSE(may_be_listed("at another port", "10.0.0.1", 5061));
  EXPECT_FALSE(may_be_listed("beside one that has answered", "10.0.0.2", 0));
}

TEST(a_starting_replica, is_not_taken_for_unlisted_if_it_is_listed_under_an_address_that_it_does_not_advertise) {
  test_search search;
  const auto listed = search.list("192.168.0.1");
  (void)search.add_replica("z", {});
  search.handle_advertised("z", "10.0.0.1", 4061);
  EXPECT_TRUE(search.may_be_listed("z"));
  search.handle_locator_answer(listed, "z");
  EXPECT_FALSE(search.may_be_listed("z"));
}

}  // namespace
}  // namespace muster::grid::ice
