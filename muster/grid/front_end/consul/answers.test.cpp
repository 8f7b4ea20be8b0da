// The integration tests of Consul's interface compare the answers with Consul's.

#include "muster/grid/front_end/consul/answers.hpp"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "muster/grid/services/view_editor.hpp"

namespace muster::grid::front_end::consul {
namespace {

/// A view with 100 nodes, each with one instance of its own service, and with 100 decoys. A decoy is a critical
/// instance of the service "s1" on the node "n1", but is stored under another service, and no index or count has it. So
/// the decoys in an answer count the unrelated instances that the read has examined.
struct narrow_read : ::testing::Test {
  narrow_read() {
    services::view_editor editor{/*wall_clock_ms=*/0};
    for (int i = 0; i < 100; ++i) {
      const auto one =
          instance_on(std::to_string(i), "real", i == 1 ? catalog::health::critical : catalog::health::passing);
      editor.set_host(one.host->name, one.host);
      editor.put(services::place_of(one, one.id()), one, /*now_ms=*/0);
    }
    state.services = editor.current();
    auto other = *state.services.find("s2");
    for (int i = 0; i < 100; ++i) {
      const auto id = "decoy" + std::to_string(i);
      other.instances.put(id, instance_on("1", id, catalog::health::critical));
    }
    state.services.by_name.put("s2", std::move(other));
  }

  static services::instance instance_on(const std::string& number, const std::string& id, catalog::health status) {
    catalog::registration record;
    record.instance.id = id;
    record.instance.name = 's' + number;
    record.instance.address = "10.0.0." + number;
    record.checks.push_back({{.id = id + "-check"}, {.status = status}});
    return {.record = std::make_shared<const catalog::registration>(std::move(record)),
            .verdict = {.status = status},
            .host = std::make_shared<const catalog::host>(catalog::host{.name = 'n' + number})};
  }

  [[nodiscard]] std::string read(result<written> (*write)(const reading&), std::string name) const {
    return write({state, identity{}, selection{.name = std::move(name)}, /*filter=*/std::nullopt}).value().body;
  }

  services::snapshot state;
};

TEST_F(narrow_read, does_not_examine_the_instances_of_other_nodes_and_services) {
  ASSERT_TRUE(read(health_state, "any").contains("decoy99")) << "a read of all instances finds the decoys";
  for (const auto& answer : {read(catalog_node, "n1"), read(catalog_node_services, "n1"), read(health_node, "n1"),
                             read(catalog_service, "s1"), read(health_service, "s1"), read(health_checks, "s1"),
                             read(health_state, "critical")}) {
    EXPECT_TRUE(answer.contains("real")) << answer;
    EXPECT_FALSE(answer.contains("decoy")) << answer;
  }
}

}  // namespace
}  // namespace muster::grid::front_end::consul
