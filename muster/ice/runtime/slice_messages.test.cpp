// Tests that a message from one program to another can contain proxies and instances of Slice classes.

#include <MusterTest/parts.h>

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "muster/runtime/programs.test.hpp"
#include "tests/support/gate_server.hpp"

namespace muster::cluster::testing {
namespace {

struct visit {
  static constexpr std::string_view message_name = "test.visit";
  MusterTest::Door door;
  MusterTest::House house;
  actor_ref<std::string> answer_to;
};

const service_key<visit> visit_key{"visits"};

/// The actor calls the proxy in each `visit`, and answers with a description of the message's rooms.
actor_ref<visit> spawn_visitor(actor_system& system) {
  return system.spawn<visit>("visitor", [](const visit& received) {
    std::string report;
    try {
      received.door.front->open();
      report = "open";
    } catch (const std::exception& exception) {
      report = exception.what();
    }
    const auto& hall = received.house.first;
    const auto& room = hall->next.at(0);
    report += ", " + hall->name + ", " + room->name;
    if (std::dynamic_pointer_cast<MusterTest::Hall>(hall) != nullptr) report += ", a hall";
    if (room == received.house.second) report += ", the same room";
    if (room->next.at(0) == hall) report += ", a cycle";
    room->next.clear();  // breaks the cycle, which would leak
    received.answer_to.tell(report);
  });
}

class visits : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(are_one_cluster(a_, b_));
    a_.services->tell(receptionist::register_{visit_key, spawn_visitor(*a_.system)});
    ASSERT_TRUE(eventually([&] { return b_.services->lookup(visit_key).refs.size() == 1; }));
  }

  [[nodiscard]] result<std::string> visit_from_b() {
    const auto hall = std::make_shared<MusterTest::Hall>();
    hall->name = "hall";
    const auto room = std::make_shared<MusterTest::Room>();
    room->name = "room";
    hall->next = {room};
    room->next = {hall};
    auto answer = b_.system->ask<std::string>(
        b_.services->lookup(visit_key).refs[0],
        [&](auto answer_to) {
          return visit{{"door", gate_server_.proxy(), /*back=*/nullptr, /*others=*/{}, /*number=*/1},
                       {/*number=*/2, hall, room, "street"},
                       answer_to};
        },
        generous_timeout);
    auto reply = answer.get();
    room->next.clear();
    return reply;
  }

  tests::gate_server gate_server_;
  program a_{"a", {.properties = {{"Ice.AcceptClassCycles", "1"}}}};
  program b_{"b", {.seeds = {a_.node->address()}}};
};

TEST_F(visits, carry_a_callable_proxy_and_a_cyclic_graph_of_instances) {
  EXPECT_EQ(visit_from_b(), result<std::string>{"open, hall, room, a hall, the same room, a cycle"});
  EXPECT_EQ(gate_server_.opened(), 1);
  EXPECT_EQ(visit_from_b(), result<std::string>{"open, hall, room, a hall, the same room, a cycle"});
  EXPECT_EQ(gate_server_.opened(), 2);
}

}  // namespace
}  // namespace muster::cluster::testing
