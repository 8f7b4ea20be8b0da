#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/deployment/node_tracker.hpp"
#include "muster/grid/locator/test_views.hpp"

namespace muster::grid::deployment::tests {

using namespace std::chrono_literals;
namespace wire = node::protocol;
using ::testing::HasSubstr;
using names = std::vector<std::string>;
using link_number = std::uint64_t;

/// An application named "app". Each server has one adapter, and the server's id equals the adapter's id.
inline IceGrid::ApplicationDescriptor application_with(const std::vector<locator::testing::server>& servers) {
  auto application = locator::testing::application("app", /*group=*/"", /*policy=*/nullptr, servers);
  for (auto& [name, node] : application.nodes) {
    for (auto& server : node.servers) server->id = server->adapters.front().id;
  }
  return application;
}

inline wire::server_status inactive(const std::string& id) {
  return {.id = id, .starts_on_demand = true, .activation_timeout = 60s, .deactivation_timeout = 20s};
}

inline wire::server_status active(const std::string& id) {
  auto status = inactive(id);
  status.state = wire::server_state::active;
  status.adapters.push_back({id, locator::testing::dummy(/*ports=*/{1})});
  return status;
}

/// The `node_tracker` of a master that serves clients, in virtual time. The test plays the nodes. The fixture
/// answers the tracker's pings on their behalf.
class tracker_fixture : public ::testing::Test {
 public:
  tracker_fixture() { restart(); }

  void restart(options settings = {}) {
    tracker = std::make_unique<node_tracker>(std::move(settings));
    last_grid_state = {};
    publish();
  }

  /// Gives the tracker the current value of `replica`.
  void publish() {
    tracker->handle_replica_state(replica, now);
    poll();
  }

  /// Makes `application` the catalog's only application. Returns the serial of the change.
  std::uint64_t deploy(IceGrid::ApplicationDescriptor application) {
    const auto shared_application = std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(application));
    std::vector<catalog::row> rows;
    replica.catalog = {};
    EXPECT_TRUE(catalog::replay(replica.catalog, catalog::add_application{"id", {}, shared_application},
                                /*serial=*/1, rows));
    ++replica.status.log_position.serial;
    publish();
    return replica.status.log_position.serial;
  }

  void send_from(link_number link, wire::to_replica message) {
    tracker->handle_message(wire::link_id{link}, {fmt::format("address {}", link)}, std::move(message), now);
    poll();
  }

  link_number send_hello(const std::string& name, std::uint8_t incarnation = 1) {
    const std::array<std::uint8_t, 16> octets{incarnation};
    send_from(++last_link, wire::hello{.incarnation = uuid{octets}, .facts = {.name = name, .processors = 4}});
    return last_link;
  }

  link_number connect(const std::string& name, std::vector<wire::server_status> servers = {}) {
    const auto link = send_hello(name);
    send_from(link, wire::report{std::move(servers)});
    return link;
  }

  void disconnect(link_number link) {
    tracker->handle_closed(wire::link_id{link}, now);
    poll();
  }

  /// Advances the virtual time, and polls the tracker at each of its deadlines.
  void pass(duration time) {
    const auto end = now + time;
    while (tracker->next_deadline() <= end) {
      now = std::max(now, tracker->next_deadline());
      poll();
    }
    now = end;
  }

  /// Removes the messages of this type from the link's inbox, and returns them.
  template <typename Message>
  std::vector<Message> take(link_number link) {
    std::vector<Message> messages;
    for (const auto& message : inboxes[link]) {
      if (const auto* match = std::get_if<Message>(&message)) messages.push_back(*match);
    }
    std::erase_if(inboxes[link], [](const auto& message) { return std::holds_alternative<Message>(message); });
    return messages;
  }

  void poll() {
    auto effects = tracker->poll_ready(now);
    if (effects.grid_state) last_grid_state = *effects.grid_state;
    for (const auto link : effects.links_to_close) closed.insert(link.value());
    for (const auto& answer : effects.answers) EXPECT_TRUE(answers.insert(answer).second) << "a second answer";
    for (const auto& answer : effects.rollouts) {
      EXPECT_TRUE(rollout_outcomes.insert(answer).second) << "a second answer";
    }
    for (const auto& entry : effects.events) log += fmt::format("{} {}\n", entry.name, entry.fields.back().value);
    for (const auto& [link, message] : effects.messages) {
      inboxes[link.value()].push_back(message);
      if (std::holds_alternative<wire::ping>(message) && !paused.contains(link.value())) {
        send_from(link.value(), wire::pong{});
      }
    }
  }

  ticket next_ticket() { return ticket{++last_ticket}; }

  replica_state replica{.status = {.is_master = true}, .is_serving = true, .accepts_changes = true};
  std::unique_ptr<node_tracker> tracker;
  instant now{};
  grid_state last_grid_state;
  std::map<link_number, std::vector<wire::to_node>> inboxes;
  std::set<link_number> closed;
  std::set<link_number> paused;  ///< the links whose nodes answer no pings
  std::map<ticket, request_outcome> answers;
  std::map<ticket, rollout_outcome> rollout_outcomes;
  std::string log;
  link_number last_link{0};
  std::uint64_t last_ticket{0};
};

}  // namespace muster::grid::deployment::tests
