#include "muster/grid/catalog/descriptor/plan.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

[[nodiscard]] server_entry entry_for(const std::shared_ptr<IceGrid::ServerDescriptor>& server) {
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  application.nodes["n"].servers = {server};
  return expand_application(application).servers.at(0);
}

[[nodiscard]] server_plan plan_for(const std::shared_ptr<IceGrid::ServerDescriptor>& server) {
  return make_plan(entry_for(server), {.name = "n", .os = "Linux", .data_directory = "/data"}).value();
}

[[nodiscard]] std::string lines_of(const communicator_plan& communicator) {
  std::string out;
  for (const auto& [name, value] : communicator.properties) {
    if (!name.starts_with('#')) out += fmt::format("{}={}\n", name, value);
  }
  return out;
}

TEST(plan, holds_the_executable_environment_and_properties_of_a_server) {
  const auto server = sample::server("s", {sample::adapter("a", "g")});
  server->exe = "${application.distrib}/${node.os}";
  server->envs = {"X=$HOME/$${node.os}"};
  server->activationTimeout = "7";
  server->iceVersion = "3.6.3";
  server->propertySet.properties.push_back({"Dir", "${server.data}"});
  server->dbEnvs = {{"own", "", "", {}}, {"elsewhere", "", "/db", {}}};
  const auto plan = plan_for(server);
  EXPECT_EQ(plan.executable, "/data/distrib/app/Linux");
  EXPECT_EQ(plan.environment.at(0), "X=$HOME/${node.os}");
  EXPECT_EQ(plan.activation, activation_mode::on_demand);
  EXPECT_EQ(plan.activation_timeout_s, 7);
  EXPECT_EQ(plan.ice_version, 30603);
  EXPECT_EQ(plan.databases.size(), 1U);
  EXPECT_EQ(lines_of(plan.communicators.at(0)), R"(Ice.Admin.ServerId=s
Ice.Admin.Endpoints=tcp -h localhost
Ice.ProgramName=s
Hello.Endpoints=tcp -h 127.0.0.1
Hello.AdapterId=a
Hello.ReplicaGroupId=g
Freeze.DbEnv.own.DbHome=/data/servers/s/dbs/own
Freeze.DbEnv.elsewhere.DbHome=/db
Dir=/data/servers/s/data
)");
}

TEST(plan, expects_the_server_to_register_its_process_object_unless_ice_admin_is_off) {
  const auto registers_process_with = [](const char* name, const char* value) {
    const auto server = sample::server("s");
    server->propertySet.properties.push_back({name, value});
    const auto plan = plan_for(server);
    EXPECT_EQ(lines_of(plan.communicators.at(0)).find("localhost"), std::string::npos);
    return plan.registers_process;
  };
  EXPECT_TRUE(registers_process_with("Ice.Admin.Endpoints", "ssl"));
  EXPECT_FALSE(registers_process_with("Ice.Admin.Endpoints", ""));
  EXPECT_TRUE(registers_process_with("Ice.Admin.Enabled", "1"));
  EXPECT_FALSE(registers_process_with("Ice.Admin.Enabled", "0"));
}

TEST(plan, gives_each_service_a_file_and_leaves_the_entry_unchanged) {
  const auto service = std::make_shared<IceGrid::ServiceDescriptor>();
  service->name = "One";
  service->entry = "lib:create";
  service->adapters = {sample::adapter("${server}.${service}")};
  service->adapters[0].serverLifetime = true;
  service->propertySet.properties = {{"Dir", "${service.data}"}, {"Hello.Endpoints", "tcp"}};
  const auto box = sample::server<IceGrid::IceBoxDescriptor>("b");
  box->services.emplace_back().descriptor = service;
  const auto entry = entry_for(box);
  ASSERT_TRUE(make_plan(entry, {.data_directory = "/other"}));  // must not write "/other" into `entry`
  const auto plan = make_plan(entry, {.data_directory = "/data"}).value();
  EXPECT_TRUE(lines_of(plan.communicators.at(0))
                  .ends_with("IceBox.Service.One=lib:create --Ice.Config='/data/servers/b/config/config_One'\n"
                             "IceBox.LoadOrder=One\n"));
  EXPECT_EQ(lines_of(plan.communicators.at(1)),
            "Hello.Endpoints=tcp\nHello.AdapterId=b.One\nDir=/data/servers/b/data_One\n");
  EXPECT_FALSE(plan.adapters.at(0).has_server_lifetime);
}

TEST(plan, is_refused_if_the_server_is_invalid_or_expands_too_much) {
  EXPECT_FALSE(make_plan(entry_for(sample::server("..")), {}));
  const auto server = sample::server("s");
  server->options.assign(100, "${node.os}");
  EXPECT_EQ(make_plan(entry_for(server), {.os = std::string(100'000, 'x')}).error().message,
            "application `app': node `n': server `s': the server's descriptor is too large, because the node's "
            "variables add more than 4 MiB");
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
