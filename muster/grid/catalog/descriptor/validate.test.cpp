#include "muster/grid/catalog/descriptor/validate.hpp"

#include <functional>
#include <utility>

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

using application = IceGrid::ApplicationDescriptor;

/// Applies `modify` to the sample application and validates it. Returns the error message, or "" if it is valid.
[[nodiscard]] std::string error_after(const std::function<void(application&)>& modify) {
  auto modified = sample::rich_application("app");
  modify(modified);
  const auto checked = validate(modified);
  if (checked) return "";
  EXPECT_EQ(checked.error().code, errc::invalid_argument);
  return checked.error().message;
}

TEST(validate, accepts_a_valid_application) {
  EXPECT_EQ(error_after([](application&) {}), "");
  EXPECT_TRUE(validate([] {
    application minimal;
    minimal.name = "least";
    return minimal;
  }()));
}

[[nodiscard]] IceGrid::ServerDescriptor& first_server(application& app) { return *app.nodes["node1"].servers[0]; }
[[nodiscard]] IceGrid::AdapterDescriptor& first_adapter(application& app) { return first_server(app).adapters[0]; }
[[nodiscard]] IceGrid::ServerInstanceDescriptor& first_instance(application& app) {
  return app.nodes["node2"].serverInstances[0];
}
[[nodiscard]] IceGrid::ServiceInstanceDescriptor& first_service(application& app) {
  return dynamic_cast<IceGrid::IceBoxDescriptor&>(*app.nodes["node1"].servers[2]).services[0];
}

const std::string application_prefix = "application `app': ";
const std::string node_prefix = application_prefix + "node `node1': ";
const std::string server_prefix = node_prefix + "server `app-server1': ";
const std::string adapter_prefix = server_prefix + "adapter `Hello': ";
const std::string instance_prefix = application_prefix + "node `node2': instance of `Template': ";

TEST(validate, refuses_empty_required_attributes) {
  EXPECT_EQ(error_after([](auto& app) { app.name = ""; }), "invalid application: empty name");
  EXPECT_EQ(error_after([](auto& app) { app.replicaGroups[0].id = ""; }),
            application_prefix + "invalid value for attribute `replica group id': empty string");
  // `app.nodes[""]` adds a node with an empty name.
  EXPECT_EQ(error_after([](auto& app) { app.nodes[""]; }), application_prefix + "invalid node: empty name");
  EXPECT_EQ(error_after([](auto& app) { first_server(app).id = ""; }),
            node_prefix + "invalid value for attribute `server id': empty string");
  EXPECT_EQ(error_after([](auto& app) { first_server(app).exe = ""; }),
            server_prefix + "invalid value for attribute `executable': empty string");
  EXPECT_EQ(error_after([](auto& app) { first_adapter(app).id = ""; }),
            adapter_prefix + "invalid value for attribute `id': empty string");
  EXPECT_EQ(error_after([](auto& app) { first_server(app).propertySet = {}; }),
            adapter_prefix + "invalid value for attribute `endpoints': empty string");
}

TEST(validate, refuses_undefined_reserved_and_cyclic_variables) {
  EXPECT_EQ(error_after([](auto& app) { first_server(app).propertySet.properties[0].value = "${x}"; }),
            server_prefix +
                "property `Hello.Endpoints': invalid value for attribute `value': `${x}': undefined variable `x'");
  EXPECT_EQ(error_after([](auto& app) { app.variables["server"] = "x"; }),
            application_prefix + "invalid variable `server': reserved variable name");
  EXPECT_EQ(error_after([](auto& app) {
              app.variables["x"] = "${y}";
              app.nodes["node1"].variables["y"] = "${x}";
            }),
            node_prefix + "variables refer to themselves: `y' -> `x' -> `y'");
}

TEST(validate, refuses_a_group_id_with_sixty_levels_of_doubling_variables) {
  EXPECT_EQ(error_after([](auto& app) {
              // Each variable is the next one twice: `0` is "${1}${1}".
              for (int i = 0; i != 60; ++i) app.variables[std::to_string(i)] = fmt::format("${{{0}}}${{{0}}}", i + 1);
              app.replicaGroups[1].id = "${0}";
            }),
            application_prefix + "variable `0' nests more than 30 variables deep");
}

TEST(validate, refuses_property_sets_that_are_unknown_cyclic_or_too_deep) {
  EXPECT_EQ(error_after([](auto& app) { first_server(app).propertySet.references = {"A"}; }),
            server_prefix + "unknown property set `A'");
  EXPECT_EQ(error_after([](auto& app) {
              app.propertySets["A"].references = {"B"};
              app.propertySets["B"].references = {"A"};
            }),
            application_prefix + "property sets refer to themselves: `A' -> `B' -> `A'");
  EXPECT_EQ(error_after([](auto& app) {
              for (int i = 0; i != 10'000; ++i) {
                app.propertySets[std::to_string(i)].references = {std::to_string(i + 1)};
              }
            }),
            application_prefix + "property set `0' nests more than 30 sets deep");
}

TEST(validate, bounds_the_size_of_a_value_a_server_and_an_application) {
  const std::string mebibyte(1U << 20U, 'x');
  const auto long_value_error = error_after([](auto& app) { first_server(app).pwd.assign(5U << 20U, 'x'); });
  EXPECT_TRUE(long_value_error.ends_with("x...': it expands to more than 4 MiB"));
  EXPECT_LT(long_value_error.size(), 300U);
  EXPECT_EQ(error_after([&](auto& app) { first_server(app).options.assign(5, mebibyte); }),
            server_prefix + "it expands to more than 4 MiB");
  EXPECT_EQ(error_after([&](auto& app) {
              for (int i = 0; i != 25; ++i) {
                app.propertySets[std::to_string(i)].references.assign(2, std::to_string(i + 1));
              }
              app.propertySets["25"].properties.push_back({"big", mebibyte});
            }),
            application_prefix + "the application expands to more than 128 MiB");
}

TEST(validate, refuses_names_that_are_unsafe_as_directory_names) {
  for (const auto& name :
       std::vector<std::string>{".", "..", "../x", "/x", {"..\0x", 4}, "a\nb", std::string(231, 'x')}) {
    for (const auto& message : {error_after([&](auto& app) { first_server(app).id = name; }),
                                error_after([&](auto& app) { first_service(app).descriptor->name = name; }),
                                error_after([&](auto& app) { first_server(app).dbEnvs.emplace_back().name = name; })}) {
      EXPECT_NE(message.find("cannot name a directory"), std::string::npos) << name;
    }
  }
  EXPECT_NE(error_after([](auto& app) { first_instance(app).parameterValues["index"] = "/../x"; }), "");
  EXPECT_NE(error_after([](auto& app) { first_service(app).descriptor->name = "${node.data}"; }), "");
}

TEST(validate, refuses_bad_numbers_and_modes) {
  EXPECT_EQ(error_after([](auto& app) { first_adapter(app).priority = "high"; }),
            adapter_prefix + "invalid value for attribute `priority': `high' is not a 32-bit integer");
  EXPECT_EQ(error_after([](auto& app) { app.nodes["node1"].loadFactor = "nan"; }),
            node_prefix + "invalid value for attribute `load-factor': `nan' is not a number");
  EXPECT_EQ(error_after([](auto& app) { first_server(app).activationTimeout = " +5 "; }), "");
  EXPECT_NE(error_after([](auto& app) { first_server(app).deactivationTimeout = "5s"; }), "");
  EXPECT_NE(error_after([](auto& app) { first_server(app).activation = "often"; }), "");
  for (const auto* text : {"3", "3.", "0.7", "3.100", "3.7.8.1", "x"}) {
    EXPECT_NE(error_after([&](auto& app) { first_server(app).iceVersion = text; }), "") << text;
  }
}

TEST(validate, refuses_duplicate_definitions) {
  EXPECT_EQ(error_after([](auto& app) { app.replicaGroups.push_back(app.replicaGroups[0]); }),
            application_prefix + "duplicate replica group `app-group'");
  EXPECT_EQ(error_after([](auto& app) { first_instance(app).parameterValues["index"] = "server1"; }),
            application_prefix + "node `node2': duplicate server `app-server1': node `node1' already has it");
  EXPECT_EQ(error_after([](auto& app) { first_server(app).adapters.push_back(sample::adapter("app-adapter1")); }),
            adapter_prefix + "duplicate adapter `app-adapter1': server `app-server1' already has this id");
  EXPECT_EQ(error_after([](auto& app) { first_adapter(app).id = "app-group"; }),
            adapter_prefix + "duplicate adapter `app-group': a replica group already has this id");
  EXPECT_EQ(error_after([](auto& app) { first_adapter(app).allocatables = {sample::object("app-replicated")}; }),
            adapter_prefix + "duplicate object `app-replicated'");
  EXPECT_EQ(error_after([](auto& app) { first_adapter(app).allocatables.assign(2, sample::object("seat")); }),
            adapter_prefix + "duplicate object `seat'");
  EXPECT_EQ(error_after([](auto& app) { first_service(app).descriptor->name = "Service"; }),
            node_prefix + "server `app-box': duplicate service `Service'");
}

TEST(validate, matches_an_instance_with_its_template) {
  EXPECT_EQ(error_after([](auto& app) { first_instance(app).parameterValues["x"] = ""; }),
            instance_prefix + "unknown parameter `x'");
  EXPECT_EQ(error_after([](auto& app) { app.serverTemplates["Template"].parameters.push_back("x"); }),
            instance_prefix + "parameter `x': it has no value and no default");
  EXPECT_EQ(error_after([](auto& app) { app.serverTemplates["Template"].parameters.push_back("index"); }),
            application_prefix + "server template `Template': duplicate parameters named `index'");
  EXPECT_NE(error_after([](auto& app) { first_instance(app).servicePropertySets["None"]; }), "");
  EXPECT_NE(error_after([](auto& app) { app.serverTemplates["Template"] = app.serviceTemplates["Service"]; }), "");
}

TEST(validate, accepts_an_object_that_is_both_well_known_and_allocatable_in_one_adapter) {
  EXPECT_EQ(error_after([](auto& app) {
              auto& adapter = app.nodes["node1"].servers[0]->adapters[0];
              adapter.objects = {sample::object("seat")};
              adapter.allocatables = {sample::object("seat")};
            }),
            "");
}

TEST(validate, refuses_missing_or_invalid_load_balancing) {
  EXPECT_EQ(error_after([](auto& app) { app.replicaGroups[0].loadBalancing = nullptr; }),
            "application `app': replica group `app-group': load balancing is not set");
  for (const auto* number : {"-1", "x", "1x", "99999999999", "${n}"}) {
    EXPECT_NE(error_after([&](auto& app) { app.replicaGroups[0].loadBalancing->nReplicas = number; }), "") << number;
  }
  EXPECT_NE(error_after([](auto& app) {
              app.replicaGroups[0].loadBalancing = std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("1", "7");
            }),
            "");
}

TEST(validate, refuses_unknown_templates_and_null_descriptors) {
  EXPECT_EQ(error_after([](auto& app) {
              app.nodes["node1"].serverInstances = {{"NoSuch", {}, {}, {}}};
            }),
            node_prefix + "instance of `NoSuch': unknown server template `NoSuch'");
  EXPECT_EQ(error_after([](auto& app) { app.serviceTemplates.clear(); }),
            node_prefix + "server `app-box': instance of `Service': unknown service template `Service'");
  EXPECT_NE(error_after([](auto& app) { app.serverTemplates["Template"].descriptor = nullptr; }), "");
  EXPECT_NE(error_after([](auto& app) { app.nodes["node1"].servers.push_back(nullptr); }), "");
}

TEST(validate, refuses_invalid_proxy_options) {
  EXPECT_NE(error_after([](auto& app) { app.replicaGroups[0].objects[0].proxyOptions = "--wrong"; }).find("--wrong"),
            std::string::npos);
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
