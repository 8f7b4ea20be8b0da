#include "muster/grid/registry/clients/allocatables.hpp"

#include <gtest/gtest.h>

namespace muster::grid::registry {
namespace {

using locator::node_activity;
using locator::node_presence;
using locator::server_activity;
using locator::startability;

locator::view with_server(locator::view view, bool is_enabled, startability start) {
  view.activity.servers.set(
      catalog::ref<server_activity>{new server_activity{"a", is_enabled, start, /*in_load_factor=*/1.0F}});
  return view;
}

locator::view with_node(locator::view view, node_presence presence, float load) {
  view.activity.nodes.set(catalog::ref<node_activity>{new node_activity{"node1", presence, {load, load, load}}});
  return view;
}

locator::view ready_server() {
  return with_server(with_node({}, node_presence::responsive, /*load=*/0.5F), /*is_enabled=*/true,
                     startability::startable);
}

TEST(list_of_allocatable_objects, is_not_rebuilt_at_each_start_of_a_server_or_change_of_load) {
  const auto before = ready_server();
  EXPECT_TRUE(have_same_offer(before, with_server(before, /*is_enabled=*/true, startability::starting)));
  EXPECT_TRUE(have_same_offer(before, with_node(before, node_presence::responsive, /*load=*/2.0F)));
}

TEST(list_of_allocatable_objects, is_rebuilt_when_a_server_is_disabled_or_its_node_is_lost) {
  const auto before = ready_server();
  EXPECT_FALSE(have_same_offer(before, with_server(before, /*is_enabled=*/false, startability::none)));
  EXPECT_FALSE(have_same_offer(before, with_node(before, node_presence::silent, /*load=*/0.5F)));
  EXPECT_FALSE(have_same_offer(before, {}));
}

}  // namespace
}  // namespace muster::grid::registry
