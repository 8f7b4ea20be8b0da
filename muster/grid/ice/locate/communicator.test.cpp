#include <gtest/gtest.h>

#include "muster/grid/ice/locate/communicator.hpp"
#include "tests/support/event_recorder.hpp"

namespace muster::grid::ice {
namespace {

daemon::registry_settings settings_with(const std::string& client_endpoints) {
  daemon::registry_settings settings;
  settings.instance_name = "T";
  settings.replica_name = "Master";
  settings.endpoints = {client_endpoints, "tcp -h 127.0.0.1", "tcp -h 127.0.0.1", "", ""};
  settings.sessions.session_timeout = std::chrono::seconds{17};
  settings.sessions.node_session_timeout = std::chrono::seconds{60};
  settings.sessions.replica_session_timeout = std::chrono::seconds{40};
  return settings;
}

TEST(communicator, gives_each_adapter_one_thread_of_its_own_unless_configured_otherwise) {
  const auto completed =
      with_registry_defaults(settings_with("tcp -h 127.0.0.1"), {{"IceGrid.Registry.Server.ThreadPool.Size", "3"}});
  EXPECT_EQ(completed.at("IceGrid.Registry.Client.ThreadPool.Size"), "1");
  EXPECT_EQ(completed.at("IceGrid.Registry.Server.ThreadPool.Size"), "3");
  EXPECT_EQ(completed.at("IceGrid.Registry.Internal.ThreadPool.Serialize"), "1");
  EXPECT_EQ(completed.at("Ice.ThreadPool.Client.Serialize"), "1")
      << "a slave receives its master's messages in Ice's client thread pool, which must keep their order";
}

TEST(communicator, bounds_idle_connections_by_the_session_timeouts) {
  const auto completed =
      with_registry_defaults(settings_with("tcp -h 127.0.0.1"), {{"IceGrid.Registry.Server.ACM.Timeout", "5"}});
  EXPECT_EQ(completed.at("IceGrid.Registry.Client.ACM.Timeout"), "17");
  EXPECT_EQ(completed.at("IceGrid.Registry.Server.ACM.Timeout"), "5");
  EXPECT_EQ(completed.at("IceGrid.Registry.Internal.ACM.Timeout"), "40");
}

TEST(communicator, removes_the_adapter_ids_of_the_registry) {
  const auto completed =
      with_registry_defaults(settings_with("tcp -h 127.0.0.1"), {{"IceGrid.Registry.Client.AdapterId", "Elsewhere"}});
  EXPECT_EQ(completed.at("IceGrid.Registry.Client.AdapterId"), "");
}

TEST(communicator, loads_tls_where_an_endpoint_needs_it) {
  const auto plain = with_registry_defaults(settings_with("tcp -h 127.0.0.1:ws -h 127.0.0.1"), {});
  EXPECT_EQ(plain.count("Ice.Plugin.IceSSL"), 0U);
  const auto tls = with_registry_defaults(settings_with("tcp -h 127.0.0.1: ssl -h 127.0.0.1"), {});
  EXPECT_EQ(tls.at("Ice.Plugin.IceSSL"), "IceSSL:createIceSSL");
  tests::event_recorder log;
  const auto created = make_communicator(settings_with("ssl -h 127.0.0.1"), {}, log);
  ASSERT_TRUE(created) << created.error().message;
  EXPECT_NO_THROW((void)(*created)->stringToProxy("x:ssl -h 127.0.0.1 -p 1"));
  (*created)->destroy();
}

TEST(communicator, names_the_property_that_ice_refused) {
  tests::event_recorder log;
  const auto created =
      make_communicator(settings_with("tcp -h 127.0.0.1"), {{"Ice.Plugin.Missing", "NoSuchLibrary:create"}}, log);
  ASSERT_FALSE(created);
  EXPECT_EQ(created.error().code, errc::invalid_argument);
  EXPECT_EQ(created.error().message.find("Ice.Plugin.Missing=NoSuchLibrary:create: "), 0U) << created.error().message;
  EXPECT_EQ(created.error().message.find('\n'), std::string::npos) << created.error().message;
}

TEST(communicator, names_the_unusable_tls_property_but_shows_no_password) {
  tests::event_recorder log;
  const auto error_for = [&](const config::property_map& properties) {
    const auto created = make_communicator(settings_with("ssl -h 127.0.0.1"), properties, log);
    return created ? std::string{"not refused"} : created.error().message;
  };
  EXPECT_EQ(error_for({{"IceSSL.CertFile", "/nowhere.pem"}, {"IceSSL.Password", "secret"}}),
            "IceSSL.CertFile=/nowhere.pem, IceSSL.Password (set, and not shown): certificate file not found: "
            "/nowhere.pem; expected the file of a certificate (PEM or PKCS12); relative paths start at "
            "IceSSL.DefaultDir");
  EXPECT_EQ(error_for({{"IceSSL.CAs", "authorities"}, {"IceSSL.DefaultDir", "/nowhere"}}),
            "IceSSL.CAs=authorities, IceSSL.DefaultDir=/nowhere: CA certificate path not found: authorities; expected "
            "a file of CA certificates (PEM), or a directory of such files; relative paths start at "
            "IceSSL.DefaultDir");
}

TEST(communicator, turns_the_log_messages_of_ice_into_events) {
  tests::event_recorder log;
  const auto created = make_communicator(settings_with("tcp -h 127.0.0.1"), {}, log);
  ASSERT_TRUE(created);
  (*created)->getLogger()->warning("look here");
  (*created)->getLogger()->cloneWithPrefix("plug-in")->error("and here");
  EXPECT_TRUE(log.wait_for("ice_warning", "look here"));
  EXPECT_TRUE(log.wait_for("ice_error", "program=plug-in", "and here"));
  (*created)->destroy();
}

}  // namespace
}  // namespace muster::grid::ice
