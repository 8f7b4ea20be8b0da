#include "muster/descriptor/validate.hpp"

#include <functional>
#include <utility>

#include <gtest/gtest.h>

#include "muster/descriptor/sample.test.hpp"

namespace muster::descriptor {
namespace {

using application = IceGrid::ApplicationDescriptor;

/// The error for the sample application after `modify` has changed it; empty if it is still valid.
[[nodiscard]] std::string refusal(const std::function<void(application&)>& modify) {
  auto modified = sample::rich_application("app");
  modify(modified);
  const auto checked = validate(modified);
  if (checked) return "";
  EXPECT_EQ(checked.error().code, errc::invalid_argument);
  return checked.error().message;
}

TEST(validate, accepts_a_valid_application) {
  EXPECT_EQ(refusal([](application&) {}), "");
  EXPECT_TRUE(validate([] {
    application least;
    least.name = "least";
    return least;
  }()));
}

[[nodiscard]] IceGrid::ServerDescriptor& first_server(application& app) { return *app.nodes["node1"].servers[0]; }
[[nodiscard]] IceGrid::AdapterDescriptor& first_adapter(application& app) { return first_server(app).adapters[0]; }
[[nodiscard]] IceGrid::ServerInstanceDescriptor& instance_in(application& app) {
  return app.nodes["node2"].serverInstances[0];
}
[[nodiscard]] IceGrid::ServiceInstanceDescriptor& first_service(application& app) {
  return dynamic_cast<IceGrid::IceBoxDescriptor&>(*app.nodes["node1"].servers[2]).services[0];
}

const std::string at_application = "application `app': ";
const std::string at_node = at_application + "node `node1': ";
const std::string at_server = at_node + "server `app-server1': ";
const std::string at_adapter = at_server + "adapter `Hello': ";
const std::string at_instance = at_application + "node `node2': instance of `Template': ";

TEST(validate, refuses_empty_required_attributes) {
  EXPECT_EQ(refusal([](auto& app) { app.name = ""; }), "invalid application: empty name");
  EXPECT_EQ(refusal([](auto& app) { app.replicaGroups[0].id = ""; }),
            at_application + "invalid value for attribute `replica group id': empty string");
  EXPECT_EQ(refusal([](auto& app) { app.nodes[""]; }), at_application + "invalid node: empty name");
  EXPECT_EQ(refusal([](auto& app) { first_server(app).id = ""; }),
            at_node + "invalid value for attribute `server id': empty string");
  EXPECT_EQ(refusal([](auto& app) { first_server(app).exe = ""; }),
            at_server + "invalid value for attribute `executable': empty string");
  EXPECT_EQ(refusal([](auto& app) { first_adapter(app).id = ""; }),
            at_adapter + "invalid value for attribute `id': empty string");
  EXPECT_EQ(refusal([](auto& app) { first_server(app).propertySet = {}; }),
            at_adapter + "invalid value for attribute `endpoints': empty string");
}

TEST(validate, refuses_undefined_reserved_and_cyclic_variables) {
  EXPECT_EQ(
      refusal([](auto& app) { first_server(app).propertySet.properties[0].value = "${x}"; }),
      at_server + "property `Hello.Endpoints': invalid value for attribute `value': `${x}': undefined variable `x'");
  EXPECT_EQ(refusal([](auto& app) { app.variables["server"] = "x"; }),
            at_application + "invalid variable `server': reserved variable name");
  EXPECT_EQ(refusal([](auto& app) {
              app.variables["x"] = "${y}";
              app.nodes["node1"].variables["y"] = "${x}";
            }),
            at_node + "variables refer to themselves: `y' -> `x' -> `y'");
}

TEST(validate, refuses_a_group_id_with_sixty_levels_of_doubling_variables) {
  EXPECT_EQ(refusal([](auto& app) {
              for (int i = 0; i != 60; ++i) app.variables[std::to_string(i)] = fmt::format("${{{0}}}${{{0}}}", i + 1);
              app.replicaGroups[1].id = "${0}";
            }),
            at_application + "variable `0' nests more than 30 variables deep");
}

TEST(validate, refuses_property_sets_that_are_unknown_cyclic_or_too_deep) {
  EXPECT_EQ(refusal([](auto& app) { first_server(app).propertySet.references = {"A"}; }),
            at_server + "unknown property set `A'");
  EXPECT_EQ(refusal([](auto& app) {
              app.propertySets["A"].references = {"B"};
              app.propertySets["B"].references = {"A"};
            }),
            at_application + "property sets refer to themselves: `A' -> `B' -> `A'");
  EXPECT_EQ(refusal([](auto& app) {
              for (int i = 0; i != 10'000; ++i)
                app.propertySets[std::to_string(i)].references = {std::to_string(i + 1)};
            }),
            at_application + "property set `0' nests more than 30 sets deep");
}

TEST(validate, bounds_the_size_of_a_value_a_server_and_an_application) {
  const std::string mebibyte(1U << 20U, 'x');
  const auto long_value = refusal([](auto& app) { first_server(app).pwd.assign(5U << 20U, 'x'); });
  EXPECT_TRUE(long_value.ends_with("x...': it expands to more than 4 MiB"));
  EXPECT_LT(long_value.size(), 300U);
  EXPECT_EQ(refusal([&](auto& app) { first_server(app).options.assign(5, mebibyte); }),
            at_server + "it expands to more than 4 MiB");
  EXPECT_EQ(refusal([&](auto& app) {
              for (int i = 0; i != 25; ++i)
                app.propertySets[std::to_string(i)].references.assign(2, std::to_string(i + 1));
              app.propertySets["25"].properties.push_back({"big", mebibyte});
            }),
            at_application + "the application expands to more than 128 MiB");
}

TEST(validate, refuses_names_that_are_unsafe_as_directory_names) {
  for (const auto& name :
       std::vector<std::string>{".", "..", "../x", "/x", {"..\0x", 4}, "a\nb", std::string(231, 'x')}) {
    for (const auto& sentence : {refusal([&](auto& app) { first_server(app).id = name; }),
                                 refusal([&](auto& app) { first_service(app).descriptor->name = name; }),
                                 refusal([&](auto& app) { first_server(app).dbEnvs.emplace_back().name = name; })}) {
      EXPECT_NE(sentence.find("cannot name a directory"), std::string::npos) << name;
    }
  }
  EXPECT_NE(refusal([](auto& app) { instance_in(app).parameterValues["index"] = "/../x"; }), "");
  EXPECT_NE(refusal([](auto& app) { first_service(app).descriptor->name = "${node.data}"; }), "");
}

TEST(validate, refuses_bad_numbers_and_modes) {
  EXPECT_EQ(refusal([](auto& app) { first_adapter(app).priority = "high"; }),
            at_adapter + "invalid value for attribute `priority': `high' is not a 32-bit integer");
  EXPECT_EQ(refusal([](auto& app) { app.nodes["node1"].loadFactor = "nan"; }),
            at_node + "invalid value for attribute `load-factor': `nan' is not a number");
  EXPECT_EQ(refusal([](auto& app) { first_server(app).activationTimeout = " +5 "; }), "");
  EXPECT_NE(refusal([](auto& app) { first_server(app).deactivationTimeout = "5s"; }), "");
  EXPECT_NE(refusal([](auto& app) { first_server(app).activation = "often"; }), "");
  for (const auto* text : {"3", "3.", "0.7", "3.100", "3.7.8.1", "x"}) {
    EXPECT_NE(refusal([&](auto& app) { first_server(app).iceVersion = text; }), "") << text;
  }
}

TEST(validate, refuses_duplicate_definitions) {
  EXPECT_EQ(refusal([](auto& app) { app.replicaGroups.push_back(app.replicaGroups[0]); }),
            at_application + "duplicate replica group `app-group'");
  EXPECT_EQ(refusal([](auto& app) { instance_in(app).parameterValues["index"] = "server1"; }),
            at_application + "node `node2': duplicate server `app-server1': node `node1' already has it");
  EXPECT_EQ(refusal([](auto& app) { first_server(app).adapters.push_back(sample::adapter("app-adapter1")); }),
            at_adapter + "duplicate adapter `app-adapter1': server `app-server1' already has this id");
  EXPECT_EQ(refusal([](auto& app) { first_adapter(app).id = "app-group"; }),
            at_adapter + "duplicate adapter `app-group': a replica group already has this id");
  EXPECT_EQ(refusal([](auto& app) { first_adapter(app).allocatables = {sample::object("app-replicated")}; }),
            at_adapter + "duplicate object `app-replicated'");
  EXPECT_EQ(refusal([](auto& app) { first_adapter(app).allocatables.assign(2, sample::object("seat")); }),
            at_adapter + "duplicate object `seat'");
  EXPECT_EQ(refusal([](auto& app) { first_service(app).descriptor->name = "Service"; }),
            at_node + "server `app-box': duplicate service `Service'");
}

TEST(validate, matches_an_instance_with_its_template) {
  EXPECT_EQ(refusal([](auto& app) { instance_in(app).parameterValues["x"] = ""; }),
            at_instance + "unknown parameter `x'");
  EXPECT_EQ(refusal([](auto& app) { app.serverTemplates["Template"].parameters.push_back("x"); }),
            at_instance + "parameter `x': it has no value and no default");
  EXPECT_EQ(refusal([](auto& app) { app.serverTemplates["Template"].parameters.push_back("index"); }),
            at_application + "server template `Template': duplicate parameter `index'");
  EXPECT_NE(refusal([](auto& app) { instance_in(app).servicePropertySets["None"]; }), "");
  EXPECT_NE(refusal([](auto& app) { app.serverTemplates["Template"] = app.serviceTemplates["Service"]; }), "");
}

TEST(validate, accepts_an_object_that_is_both_well_known_and_allocatable_in_one_adapter) {
  EXPECT_EQ(refusal([](auto& app) {
              auto& adapter = app.nodes["node1"].servers[0]->adapters[0];
              adapter.objects = {sample::object("seat")};
              adapter.allocatables = {sample::object("seat")};
            }),
            "");
}

TEST(validate, refuses_missing_or_invalid_load_balancing) {
  EXPECT_EQ(refusal([](auto& app) { app.replicaGroups[0].loadBalancing = nullptr; }),
            "application `app': replica group `app-group': load balancing is not set");
  for (const auto* number : {"-1", "x", "1x", "99999999999", "${n}"}) {
    EXPECT_NE(refusal([&](auto& app) { app.replicaGroups[0].loadBalancing->nReplicas = number; }), "") << number;
  }
  EXPECT_NE(refusal([](auto& app) {
              app.replicaGroups[0].loadBalancing = std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("1", "7");
            }),
            "");
}

TEST(validate, refuses_unknown_templates_and_null_descriptors) {
  EXPECT_EQ(refusal([](auto& app) {
              app.nodes["node1"].serverInstances = {{"NoSuch", {}, {}, {}}};
            }),
            at_node + "instance of `NoSuch': unknown server template `NoSuch'");
  EXPECT_EQ(refusal([](auto& app) { app.serviceTemplates.clear(); }),
            at_node + "server `app-box': instance of `Service': unknown service template `Service'");
  EXPECT_NE(refusal([](auto& app) { app.serverTemplates["Template"].descriptor = nullptr; }), "");
  EXPECT_NE(refusal([](auto& app) { app.nodes["node1"].servers.push_back(nullptr); }), "");
}

TEST(validate, refuses_invalid_proxy_options) {
  EXPECT_NE(refusal([](auto& app) { app.replicaGroups[0].objects[0].proxyOptions = "--wrong"; }).find("--wrong"),
            std::string::npos);
}

}  // namespace
}  // namespace muster::descriptor
