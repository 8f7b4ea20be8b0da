#include "muster/testing/callers.test.hpp"

namespace muster::testing {
namespace {

class a_new_caller : public servers_and_either_caller {
 protected:
  service_host tool_{add_caller("tool", /*is_guest=*/GetParam())};
};
INSTANTIATE_TEST_SUITE_P(receptionist, a_new_caller, ::testing::Bool(), caller_kind);

TEST_P(a_new_caller, does_not_take_an_early_listing_for_complete) {
  EXPECT_FALSE(tool_.receptionist().lookup(printer_key).is_complete());
  EXPECT_EQ(tool_.service(printer_key).try_tell({}).error().code, errc::unavailable);
  EXPECT_EQ(find_printers(tool_).value().refs.size(), 3U);
  EXPECT_TRUE(tool_.receptionist().lookup(printer_key).is_complete());
}

TEST_P(a_new_caller, tells_a_subscriber_that_a_key_has_no_actors) {
  const auto seen = std::make_shared<std::vector<bool>>();
  const auto reader =
      tool_.spawn<listing<page>>("reader", [seen](const listing<page>& got) { seen->push_back(got.is_complete()); });
  tool_.receptionist().tell(receptionist::subscribe{service_key<page>{"none"}, reader});
  nodes_->advance(1s);
  EXPECT_EQ(*seen, (std::vector{false, true}));
}

TEST_P(a_new_caller, reaches_all_receivers_although_it_ends_at_once) {
  tool_.service(printer_key).broadcast({});
  topic<page>{tool_.receptionist(), "pages"}.publish({});
  path_router<page>{tool_.system(), tool_.cluster(), well_known_path<page>{"/user/printer"}}.broadcast({});
  group_router<page>{tool_.receptionist(), printer_key}.tell({});
  entities<page>{tool_.system(), tool_.cluster(), "trays"}.tell("1", {});
  cluster::singleton{tool_.system(), tool_.cluster(), tool_.receptionist(), chief_key}.tell({});
  stop(tool_);
  nodes_->advance(1s);
  EXPECT_EQ(printed_count(), 3 * 3 + 3U);
  EXPECT_EQ(tool_.system().dead_letters().count(), 0U);
}

TEST_P(a_new_caller, gives_each_receiver_its_broadcasts_once_and_in_order) {
  nodes_->pause("c", 30ms);
  std::vector<int> numbers(200);
  std::iota(numbers.begin(), numbers.end(), 0);
  for (const int number : numbers) {
    tool_.service(printer_key).broadcast({number});
    nodes_->advance(250us);
  }
  nodes_->advance(1s);
  EXPECT_EQ(printed_, (printed_pages{{"a", numbers}, {"b", numbers}, {"c", numbers}}));
}

TEST_P(a_new_caller, reports_what_it_could_not_send_before_its_end) {
  nodes_->partition({"tool"});
  nodes_->network().drops = [](auto, const auto&) { return true; };
  tool_.service(printer_key).broadcast({});
  topic<page>{tool_.receptionist(), "pages"}.publish({});
  stop(tool_);
  EXPECT_EQ(tool_.system().dead_letters().count(), 2U);
}

using a_new_member = servers_and_callers;

TEST_F(a_new_member, is_not_ready_before_it_lists_all_actors) {
  const auto tool = add_caller("tool", /*is_guest=*/false);
  ASSERT_TRUE(nodes_->run_until([&] { return tool.cluster()->why_not_ready().empty(); }, 50ms));
  EXPECT_EQ(tool.receptionist().lookup(printer_key).refs.size(), 3U);
}

TEST_F(a_new_member, that_is_the_restarted_only_seed_does_not_take_itself_for_the_whole_cluster) {
  options_.nodes.seeds = {"a"};
  options_.nodes.may_be_seed = true;
  start_servers();
  for (const duration absence : {0ms, 70ms, 3'000ms, 600'000ms}) {
    for (const bool is_killed : {false, true}) {
      is_killed ? nodes_->kill("a") : stop(host_of("a"));
      nodes_->advance(absence);
      nodes_->restart("a");
      printed_.clear();
      topic<page>{host_of("a").receptionist(), "pages"}.publish({});
      EXPECT_EQ(find_printers(host_of("a")).value().refs.size(), 3U) << absence.count() << ' ' << is_killed;
      nodes_->advance(15s);
      EXPECT_EQ(printed_count(), 3U);
    }
  }
}

TEST_F(a_new_member, that_is_a_restarted_seed_does_not_start_a_second_singleton) {
  options_.nodes.may_be_seed = true;
  for (const std::vector<std::string>& seeds : {std::vector<std::string>{"a"}, {"a", "b"}}) {
    options_.nodes.seeds = seeds;
    start_servers();
    for (const std::string& seed : seeds) stop(host_of(seed));
    nodes_->advance(1s);
    for (const std::string& seed : seeds) nodes_->restart(seed);
    nodes_->add("d");
    EXPECT_EQ(find_printers(host_of("d")).value().refs.size(), 4U);
    nodes_->advance(5s);
    for (const std::string& name : {seeds.front(), seeds.back(), std::string{"d"}}) {
      EXPECT_TRUE((*nodes_)[name].log.values("singleton_started", "name").empty()) << name;
    }
  }
}

TEST_F(a_new_member, that_is_a_restarted_seed_is_called_by_a_member_that_has_never_met_it) {
  options_.nodes.seeds = {"a", "b"};
  options_.nodes.may_be_seed = true;
  start_servers();
  stop(host_of("b"));
  nodes_->restart("c");
  nodes_->advance(1s);
  stop(host_of("a"));
  nodes_->restart("b");
  nodes_->advance(500ms);
  EXPECT_EQ(host_of("b").cluster()->why_not_ready(), "");
  EXPECT_EQ(host_of("b").receptionist().lookup(printer_key).refs.size(), 2U);
}

TEST_F(a_new_member, waits_as_long_as_the_seed_that_it_joins_and_then_handles_its_early_requests) {
  options_.nodes.seeds = {"a"};
  options_.nodes.may_be_seed = true;
  start_servers(/*age=*/0s);
  auto early = host_of("b").system().ask(trays_of_.at("b").ref("1"), page{});
  nodes_->advance(1400ms);
  EXPECT_NE(host_of("b").cluster()->why_not_ready(), "");
  EXPECT_EQ(printed_count(), 0U);
  EXPECT_TRUE(nodes_->wait_for(std::move(early), 200ms));
}

TEST_F(a_new_member, that_stops_at_once_does_not_lose_its_message_for_a_host_that_is_still_waiting) {
  options_.nodes.may_be_seed = true;
  tray_hosts_ = {"d"};
  start_servers(/*age=*/500ms);
  nodes_->add("d");
  trays_of_.at("b").tell("1", {7});
  stop(host_of("b"));
  nodes_->advance(1s);
  EXPECT_EQ(printed_["d"], std::vector{7});
}

TEST_F(a_new_member, that_is_alone_and_stops_during_its_wait_still_handles_its_messages) {
  options_.nodes.may_be_seed = true;
  nodes_.emplace(std::vector<std::string>{"a"}, [](simulated_node&) {}, options_);
  const entities<page> trays{(*nodes_)["a"].system, (*nodes_)["a"].cluster, "trays"};
  trays.host<printer>("a", &printed_);
  trays.tell("1", {7});
  stop(host_of("a"));
  EXPECT_EQ(printed_["a"], std::vector{7});
}

TEST_F(a_new_member, that_is_killed_before_its_program_is_ready_takes_no_backlog_with_it) {
  options_.nodes.holds_readiness = true;
  start_servers();
  EXPECT_TRUE(nodes_->ask("a", trays_of_.at("a").ref("1"), page{})) << "the first host does not wait";
  for (const char* server : {"a", "b", "c"}) host_of(server).cluster()->set_ready();
  for (int i = 0; i < 1000; ++i) trays_of_.at("a").tell(std::to_string(i % 20), {i, 100ms});
  nodes_->add("d");
  nodes_->advance(2s);
  nodes_->restart("d");
  nodes_->advance(10s);
  EXPECT_EQ(printed_count(), 1001U);
  host_of("d").cluster()->set_ready();
  nodes_->advance(50ms);
  for (int key = 0; key < 20; ++key) trays_of_.at("a").tell(std::to_string(key), {});
  nodes_->advance(50ms);
  EXPECT_FALSE(printed_["d"].empty());
}

TEST_F(a_new_member, repeats_no_unchanged_listing_if_its_receptionist_is_told_so) {
  nodes_.emplace(std::vector<std::string>{"a", "b"}, [](simulated_node& node) {
    receptionist::start(node.system, node.cluster, receptionist::options{}.repeat_when_complete(false));
  });
  const auto seen = std::make_shared<std::vector<bool>>();
  const auto reader = host_of("b").spawn<listing<page>>(
      "reader", [seen](const listing<page>& got) { seen->push_back(got.is_complete()); });
  host_of("b").receptionist().tell(receptionist::subscribe{printer_key, reader});
  EXPECT_TRUE(find_printers(host_of("b")));
  nodes_->advance(1s);
  EXPECT_EQ(*seen, std::vector{false});
}

TEST_F(a_new_member, is_not_ready_while_its_program_holds_that_back) {
  options_.nodes.holds_readiness = true;
  const auto tool = add_caller("tool", /*is_guest=*/false);
  nodes_->advance(5s);
  EXPECT_EQ(tool.cluster()->why_not_ready(), "its program is still starting");
  tool.cluster()->set_ready();
  EXPECT_EQ(tool.cluster()->why_not_ready(), "");
}

TEST_F(a_new_member, waits_for_a_slow_member_only_for_the_stated_time) {
  const auto tool = add_caller("tool", /*is_guest=*/false);
  nodes_->network().cut("tool", "c");
  nodes_->advance(1900ms);
  EXPECT_FALSE(tool.receptionist().lookup(printer_key).is_complete());
  EXPECT_GE(tool.service(printer_key).broadcast({}), 2U) << "the known receivers get it at once";
  nodes_->advance(200ms);
  EXPECT_TRUE(tool.receptionist().lookup(printer_key).is_complete());
  EXPECT_EQ((*nodes_)["tool"].log.values("gather_timed_out", "awaited"), std::vector<std::string>{"c"});
}

TEST_F(a_new_member, that_leaves_during_its_join_does_not_stay_as_unreachable) {
  options_.nodes.membership.keep_majority = true;
  start_servers();
  for (int i = 0; i < 30; ++i) {
    // The servers read some of the calls only when their sender has ended.
    for (const char* server : {"a", "b", "c"}) nodes_->network().stall(server, i % 3 * 400ms);
    const auto tool = add_caller(fmt::format("tool{}", i), /*is_guest=*/false);
    nodes_->advance(i * 100us);
    stop(tool);
    nodes_->advance(1s);
    for (const char* server : {"a", "b", "c"}) ASSERT_EQ(host_of(server).cluster()->members()->members.size(), 3U) << i;
  }
}

TEST_F(a_new_member, without_the_majority_does_not_lose_an_early_publication_silently) {
  options_.nodes.membership.keep_majority = true;
  const auto tool = add_caller("tool", /*is_guest=*/false);
  nodes_->network().cut("tool", "b");
  nodes_->network().cut("tool", "c");
  topic<page>{tool.receptionist(), "unknown"}.publish({});
  nodes_->advance(3s);
  ASSERT_FALSE(tool.receptionist().lookup(printer_key).is_complete());
  EXPECT_EQ(tool.system().dead_letters().count(), 1U);
}

TEST_F(a_new_member, that_comes_and_goes_does_not_keep_a_young_cluster_fragile) {
  options_.nodes.membership.keep_majority = true;
  start_servers(/*age=*/2s);
  for (int i = 0; i < 10; ++i) {
    const auto tool = add_caller(fmt::format("tool{}", i), /*is_guest=*/false);
    nodes_->advance(50ms);
    stop(tool);
    nodes_->advance(2s);
  }
  nodes_->partition({"a"});
  nodes_->advance(15s);
  for (const char* server : {"b", "c"}) EXPECT_EQ(host_of(server).cluster()->why_not_ready(), "");
}

TEST_F(a_new_member, that_is_killed_during_its_join_does_not_take_the_majority_for_ever) {
  options_.nodes.membership.keep_majority = options_.nodes.rejoin = true;
  for (std::size_t i = 1; i <= 6; ++i) {
    add_caller(fmt::format("tool{}", i), /*is_guest=*/false);
    const auto frames = nodes_->network().frames;
    ASSERT_TRUE(nodes_->run_until([&] { return nodes_->network().frames > frames; }, 1s));
    nodes_->kill(fmt::format("tool{}", i));
    nodes_->advance(50ms);
  }
  ASSERT_GE(host_of("a").cluster()->members()->members.size(), 7U);
  nodes_->advance(100s);
  for (const char* server : {"a", "b", "c"}) EXPECT_EQ(host_of(server).cluster()->why_not_ready(), "");
}

}  // namespace
}  // namespace muster::testing
