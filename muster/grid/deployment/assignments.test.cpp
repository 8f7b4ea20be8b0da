#include "muster/grid/deployment/tracker_fixture.test.hpp"

namespace muster::grid::deployment::tests {
namespace {

IceGrid::ApplicationDescriptor application_with_icebox(const names& services) {
  auto box = std::make_shared<IceGrid::IceBoxDescriptor>();
  box->id = "box";
  box->exe = "icebox";
  for (const auto& name : services) {
    auto service = std::make_shared<IceGrid::ServiceDescriptor>();
    service->name = name;
    service->entry = "library:create";
    box->services.emplace_back().descriptor = service;
  }
  auto application = application_with({});
  application.nodes["n"].servers.push_back(box);
  return application;
}

/// Node "n" has subscribed to its assignments, and has received its only server, "a".
class assignment : public tracker_fixture {
 public:
  assignment() {
    deploy(application_with({{"a"}}));
    node = subscribe("n");
    EXPECT_EQ(received(node), "all +a");
  }

  link_number subscribe(const std::string& name) {
    const auto link = connect(name);
    send_from(link, wire::subscription{});
    return link;
  }

  /// Describes the assignments that the node has received since the last call. `all` begins a full list of the
  /// node's servers. `+id` is a new or changed server, and `-id` a server that the node must give up while keeping its
  /// data. `!id/service` deletes the data of a service, or of the whole server if `service` is empty.
  std::string received(link_number link) {
    names words;
    for (const auto& message : take<wire::assignment>(link)) {
      last_assignment_numbers[link] = message.number;
      if (message.is_complete) words.emplace_back("all");
      for (const auto& plan : message.servers) words.push_back("+" + plan.id);
      for (const auto& id : message.dropped) words.push_back("-" + id);
      for (const auto& removal : message.removed) {
        words.push_back(fmt::format("!{}/{}", removal.server, removal.service));
      }
    }
    return fmt::format("{}", fmt::join(words, " "));
  }

  void confirm(link_number link, names failures = {}) {
    received(link);
    send_from(link, wire::applied{last_assignment_numbers[link], std::move(failures)});
  }

  /// Asks for the outcome of the change with this serial. The registry does so once the slaves have stored the change.
  ticket await_outcome(std::uint64_t serial) {
    const auto caller = next_ticket();
    tracker->handle_await_applied(caller, serial, now);
    poll();
    return caller;
  }

  link_number node{0};  ///< the link to node "n"
  std::map<link_number, std::uint64_t> last_assignment_numbers;
};

TEST_F(assignment, lists_only_the_new_and_changed_servers_of_the_node) {
  deploy(application_with({{"a"}, {"b"}, {.adapter = "c", .node = "m"}}));
  EXPECT_EQ(received(node), "+b");
  auto changed = application_with({{"a"}, {"b"}});
  changed.nodes["n"].servers[0]->exe = "other";
  changed.nodes["n"].servers[1]->description = "not part of the plan";
  deploy(changed);
  EXPECT_EQ(received(node), "+a");
  send_from(node, wire::subscription{/*is_wanted=*/false});
  deploy(application_with({}));
  EXPECT_EQ(received(node), "");
}

TEST_F(assignment, does_not_leave_kept_servers_running_when_their_application_is_deployed_again) {
  send_from(node, wire::missing_changes{.kept_servers = {{"a", "app"}, {"extra", "app"}, {"other", "lost"}}});
  deploy(application_with({{"a"}}));
  EXPECT_EQ(received(node), "+a -extra");
}

TEST_F(assignment, deletes_the_data_of_a_removed_server_or_service) {
  await_outcome(deploy(application_with_icebox({"one", "two"})));
  EXPECT_EQ(received(node), "+box -a");
  confirm(node);
  EXPECT_EQ(received(node), "!a/");
  await_outcome(deploy(application_with_icebox({"two"})));
  EXPECT_EQ(received(node), "+box");
  confirm(node);
  EXPECT_EQ(received(node), "!box/one");
}

TEST_F(assignment, deletes_data_only_after_the_slaves_have_stored_the_removal) {
  const auto serial = deploy(application_with({}));
  confirm(node);
  pass(10s);
  EXPECT_EQ(received(node), "");
  await_outcome(serial);
  EXPECT_EQ(received(node), "!a/");
}

TEST_F(assignment, deletes_nothing_if_the_removal_fails_to_replicate) {
  deploy(application_with({}));
  confirm(node);
  pass(33s);  // the master gives up waiting for `await_outcome` after 32 s
  EXPECT_EQ(received(node), "-a");
  EXPECT_EQ(received(subscribe("n")), "all");
}

TEST_F(assignment, deletes_nothing_if_another_node_cannot_install_a_server_of_the_same_update) {
  const auto other_node = subscribe("m");
  const auto caller = await_outcome(deploy(application_with({{.adapter = "b", .node = "m"}})));
  EXPECT_EQ(take<wire::removal_notice>(node).at(0).servers, names{"a"});
  confirm(node);  // consumes the first "-a"
  EXPECT_EQ(received(node), "");
  confirm(other_node, {"disk full"});
  EXPECT_TRUE(rollout_outcomes.at(caller).has_kept_data);
  EXPECT_EQ(received(node), "-a") << "'-a' is sent a second time, so that the node warns about the kept data";
  EXPECT_TRUE(take<wire::removal_notice>(node).empty());
  EXPECT_EQ(received(subscribe("n")), "all");
}

TEST_F(assignment, delays_a_removal_on_a_reconnected_node_until_the_update_has_succeeded) {
  const auto other_node = subscribe("m");
  disconnect(node);
  await_outcome(deploy(application_with({{.adapter = "b", .node = "m"}})));
  node = subscribe("n");
  EXPECT_EQ(received(node), "all");
  confirm(other_node);
  EXPECT_EQ(received(node), "!a/");
}

TEST_F(assignment, deletes_nothing_on_a_slave_or_across_a_change_of_role_or_term) {
  replica.accepts_changes = false;
  publish();
  await_outcome(deploy(application_with({{"b"}})));
  replica.accepts_changes = true;
  await_outcome(deploy(application_with({{"c"}})));
  ++replica.status.log_position.term;
  await_outcome(deploy(application_with({})));
  EXPECT_EQ(received(node), "+b -a +c -b -c");
  confirm(node);
  EXPECT_EQ(received(node), "");
}

TEST_F(assignment, deletes_nothing_of_an_application_that_fails_to_expand) {
  auto broken = application_with({{"a"}});
  broken.nodes["n"].servers[0]->id = "${undefined}";
  await_outcome(deploy(broken));
  EXPECT_EQ(received(node), "-a");
  confirm(node);
  EXPECT_EQ(received(node), "");
}

TEST_F(assignment, repeats_a_removal_until_the_node_confirms_it) {
  disconnect(node);
  await_outcome(deploy(application_with({})));
  EXPECT_EQ(received(subscribe("n")), "all !a/");
  node = subscribe("n");
  EXPECT_EQ(received(node), "all !a/");
  confirm(node);
  EXPECT_EQ(received(subscribe("n")), "all");
}

TEST_F(assignment, forgets_a_removal_when_the_server_is_deployed_again) {
  disconnect(node);
  await_outcome(deploy(application_with({})));
  deploy(application_with({{"a"}}));
  EXPECT_EQ(received(subscribe("n")), "all +a");
}

TEST_F(assignment, moves_a_server_after_it_has_stopped_and_keeps_its_data) {
  send_from(node, wire::report{{active("a")}});
  const auto other_node = subscribe("m");
  const auto caller =
      await_outcome(deploy(application_with({{.adapter = "a", .node = "m"}, {.adapter = "b", .node = "m"}})));
  EXPECT_EQ(received(node), "-a");
  EXPECT_EQ(received(other_node), "all +b");
  confirm(other_node);
  send_from(node, wire::report{{{.id = "a", .state = wire::server_state::destroyed}}});
  confirm(node);
  EXPECT_EQ(received(other_node), "+a");
  EXPECT_FALSE(rollout_outcomes.contains(caller));
  confirm(other_node);
  EXPECT_TRUE(rollout_outcomes.contains(caller));
}

TEST_F(assignment, moves_a_server_away_from_a_silent_node) {
  send_from(node, wire::report{{active("a")}});
  paused.insert(node);  // the node stops answering pings
  const auto other_node = subscribe("m");
  deploy(application_with({{.adapter = "a", .node = "m"}}));
  pass(4s);
  EXPECT_EQ(received(other_node), "all +a");
}

// A rollout waits until the nodes have applied a change of applications.
using rollout = assignment;

TEST_F(rollout, gives_the_failures_whether_the_caller_asks_before_or_after_the_node_answers) {
  const auto serial = deploy(application_with({{"a"}, {"b"}}));
  const auto early_caller = await_outcome(serial);
  send_from(node, wire::applied{last_assignment_numbers[node]});
  EXPECT_FALSE(rollout_outcomes.contains(early_caller)) << "that was an earlier assignment";
  confirm(node, {"no such user"});
  EXPECT_EQ(rollout_outcomes.at(early_caller).failures, names{"no such user"});
  EXPECT_EQ(rollout_outcomes.at(await_outcome(serial)).failures, names{"no such user"});
}

TEST_F(rollout, waits_only_for_the_connected_nodes_that_it_concerns) {
  paused.insert(node);  // the node stops answering pings
  const auto stuck_caller = await_outcome(deploy(application_with({{"b"}})));
  const auto other_node = subscribe("m");
  const auto quick_caller =
      await_outcome(deploy(application_with({{"b"}, {.adapter = "c", .node = "m"}, {.adapter = "d", .node = "away"}})));
  confirm(other_node);
  EXPECT_EQ(rollout_outcomes.at(quick_caller).unconfirmed, names{});
  pass(4s);
  EXPECT_EQ(rollout_outcomes.at(stuck_caller).unconfirmed, names{"n"});
}

TEST_F(rollout, gives_a_responsive_node_the_time_to_stop_its_servers) {
  send_from(node, wire::report{{active("a")}});
  const auto caller = await_outcome(deploy(application_with({})));
  pass(49s);  // the limit is 50 s: `options::assignment_timeout` plus the server's deactivation timeout
  EXPECT_FALSE(rollout_outcomes.contains(caller));
  pass(2s);
  EXPECT_EQ(rollout_outcomes.at(caller).unconfirmed, names{"n"});
}

TEST_F(rollout, waits_for_a_node_that_returns_to_a_restarted_master) {
  restart();
  const auto caller = await_outcome(deploy(application_with({{"b"}})));
  pass(2s);
  EXPECT_FALSE(rollout_outcomes.contains(caller));
  node = subscribe("n");
  confirm(node);
  EXPECT_FALSE(rollout_outcomes.contains(caller)) << "the node has yet to delete the data of server a";
  confirm(node);
  EXPECT_EQ(rollout_outcomes.at(caller).unconfirmed, names{});
}

TEST_F(rollout, deletes_a_removed_servers_data_even_if_another_node_of_the_update_never_answers) {
  paused.insert(subscribe("m"));  // the node stops answering pings
  const auto caller = await_outcome(deploy(application_with({{.adapter = "b", .node = "m"}})));
  confirm(node);
  pass(4s);
  EXPECT_EQ(received(node), "!a/");
  confirm(node);
  EXPECT_EQ(rollout_outcomes.at(caller).unconfirmed, names{"m"});
}

}  // namespace
}  // namespace muster::grid::deployment::tests
