#include "muster/grid/node/processes/machine.hpp"

#include <cmath>
#include <cstdlib>

#include <gtest/gtest.h>

#include "tests/support/eventually.hpp"

namespace muster::grid::node::processes {
namespace {

TEST(machine, counts_its_processor_sockets_unless_they_are_configured) {
  const auto facts = machine_facts("node1", "/data", /*processor_sockets=*/0);
  EXPECT_EQ(facts.os, "Linux");
  EXPECT_GE(facts.processor_sockets, 1);
  EXPECT_LE(facts.processor_sockets, facts.processors);
  EXPECT_EQ(machine_facts("node1", "/data", /*processor_sockets=*/77).processor_sockets, 77);
}

TEST(machine, has_the_load_that_the_c_library_reports) {
  EXPECT_TRUE(tests::eventually([] {
    std::array<double, 3> expected{};
    return ::getloadavg(expected.data(), 3) == 3 && std::abs(machine_load()[2] - expected[2]) < 0.02;
  }));
}

}  // namespace
}  // namespace muster::grid::node::processes
