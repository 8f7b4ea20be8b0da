// Sessions over real connections: which users get a session, which callers may use its objects, and how a session ends.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <chrono>
#include <future>

#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/ice/admin/administration.test.hpp"
#include "tests/support/eventually.hpp"

namespace muster::grid::ice {
namespace {

using IceGrid::AccessDeniedException;
using IceGrid::PermissionDeniedException;
using ::testing::HasSubstr;

class admin_session : public ::testing::Test {
 protected:
  administered_replica master_;
  administrator joe_{master_};
  administrator ann_{master_};
};

TEST_F(admin_session, answers_as_icegrid_does) {
  const auto session = joe_.session();
  EXPECT_EQ(session->ice_ids(), (Ice::StringSeq{"::Glacier2::Session", "::Ice::Object", "::IceGrid::AdminSession"}));
  EXPECT_EQ(session->getReplicaName(), "Master");
  EXPECT_NO_THROW(session->keepAlive());
  EXPECT_NE(session->getAdminCallbackTemplate(), nullptr);
  const auto admin = session->getAdmin();
  EXPECT_EQ(admin->ice_id(), "::IceGrid::Admin");
  EXPECT_EQ(admin->ice_getIdentity().category, "T");
  EXPECT_NE(admin->ice_getIdentity(), session->ice_getIdentity());
  EXPECT_EQ(joe_.registry()->getSessionTimeout(), 30);
  EXPECT_EQ(joe_.registry()->getACMTimeout(), 30);
}

TEST_F(admin_session, exists_only_for_the_connection_that_made_it) {
  const auto session = joe_.session();
  const auto admin = session->getAdmin();
  for (const auto& object : std::vector<std::shared_ptr<Ice::ObjectPrx>>{session, admin}) {
    const auto stolen = ann_.proxy(joe_.text(object));
    EXPECT_THROW(stolen->ice_ping(), Ice::ObjectNotExistException);
    EXPECT_THROW((void)stolen->ice_isA("::Ice::Object"), Ice::ObjectNotExistException);
    EXPECT_THROW((void)stolen->ice_id(), Ice::ObjectNotExistException);
    EXPECT_THROW(object->ice_connectionId("another")->ice_ping(), Ice::ObjectNotExistException);
    EXPECT_NO_THROW(object->ice_ping());
  }
  const auto stolen = Ice::uncheckedCast<IceGrid::AdminSessionPrx>(ann_.proxy(joe_.text(session)));
  EXPECT_THROW(stolen->destroy(), Ice::ObjectNotExistException);
  EXPECT_THROW((void)stolen->getAdmin(), Ice::ObjectNotExistException);
  const auto stolen_admin = Ice::uncheckedCast<IceGrid::AdminPrx>(ann_.proxy(joe_.text(admin)));
  EXPECT_THROW((void)stolen_admin->getAllApplicationNames(), Ice::ObjectNotExistException);
  EXPECT_THROW(stolen_admin->shutdown(), Ice::ObjectNotExistException);
  EXPECT_NO_THROW(session->keepAlive());
}

TEST_F(admin_session, leaves_nothing_behind_when_it_is_destroyed) {
  const auto session = joe_.session();
  const auto admin = session->getAdmin();
  EXPECT_TRUE(master_.serves(session));
  session->destroy();
  EXPECT_FALSE(master_.serves(session));
  EXPECT_FALSE(master_.serves(admin));
  EXPECT_THROW(session->destroy(), Ice::ObjectNotExistException);
  EXPECT_THROW(session->keepAlive(), Ice::ObjectNotExistException);
  EXPECT_THROW((void)admin->getAllApplicationNames(), Ice::ObjectNotExistException);
  EXPECT_TRUE(master_.replica.log.wait_for("session_ended", "kind=administrative", "user=joe"));
}

TEST_F(admin_session, ends_with_its_connection_and_releases_its_lock) {
  const auto session = joe_.session();
  const auto second = joe_.session("eve");
  const auto admin = session->getAdmin();
  session->startUpdate();
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { ann_.session()->startUpdate(); }), "joe");
  joe_.break_connection();
  EXPECT_TRUE(master_.replica.log.wait_for("session_ended", "user=joe"));
  EXPECT_TRUE(master_.replica.log.wait_for("session_ended", "user=eve"));
  EXPECT_FALSE(master_.serves(session));
  EXPECT_FALSE(master_.serves(second));
  EXPECT_FALSE(master_.serves(admin));
  EXPECT_NO_THROW(ann_.session()->startUpdate());
}

TEST_F(admin_session, gets_the_lock_only_after_earlier_changes_of_other_sessions_are_applied) {
  const auto session = joe_.session();
  auto& runtime = master_.replica.runtime();
  std::promise<void> lock_requested;
  std::promise<void> lock_acquired;
  std::promise<void> change_may_proceed;
  // Another session finds the update lock free and proposes a change. Joe acquires the lock before the change is
  // applied, so the reply to his `startUpdate` must wait for the change. The callbacks force this order by blocking the
  // replica's strand; `describe` is called only to run a callback there.
  runtime.sessions().when_not_locked(
      registry::session::session_id{12345},
      [&] {
        lock_requested.get_future().wait();
        runtime.describe([&](const replication::status&) {
          lock_acquired.set_value();
          change_may_proceed.get_future().wait();
        });
        runtime.propose(catalog::set_adapter{"late", "", catalog::encoded_proxy::indirect({"o", ""}, "")},
                        [](const result<lineage::serial>& outcome) { EXPECT_TRUE(outcome); });
      },
      [](const registry::session::access_denied&) { ADD_FAILURE(); });
  auto lock = session->startUpdateAsync();
  (void)session->getReplicaName();  // Requests are dispatched in order, so `startUpdate` has arrived.
  lock_requested.set_value();
  lock_acquired.get_future().wait();
  (void)session->getReplicaName();  // This round trip gives a premature answer time to arrive.
  EXPECT_EQ(lock.wait_for(std::chrono::seconds{0}), std::future_status::timeout) << "the answer came too early";
  change_may_proceed.set_value();
  (void)lock.get();
  EXPECT_NE(runtime.current()->view.state.find_adapter("late"), nullptr);
}

TEST_F(admin_session, logs_a_denial) {
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)joe_.session(""); }), "empty user id");
  EXPECT_TRUE(master_.replica.log.wait_for("session_denied", "kind=administrative", "empty user id"));
}

TEST_F(admin_session, holds_a_lock_on_applications_only) {
  const auto joe_session = joe_.session("joe");
  const auto ann_session = ann_.session("ann");
  const auto admin = ann_session->getAdmin();
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { ann_session->finishUpdate(); }), "");
  const int serial = joe_session->startUpdate();
  EXPECT_EQ(joe_session->startUpdate(), serial) << "the holder may acquire it again";

  const auto app = catalog::descriptor::sample::application("app");
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { ann_session->startUpdate(); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { ann_session->finishUpdate(); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { admin->addApplication(app); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { admin->syncApplication(app); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { admin->syncApplicationWithoutRestart(app); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { admin->updateApplication(update); }), "joe");
  EXPECT_EQ(reason_of<AccessDeniedException>([&] { admin->removeApplication("app"); }), "joe");
  EXPECT_NO_THROW(admin->addObjectWithType(ann_.proxy("free:tcp -h 127.0.0.1 -p 1"), "::T"));
  EXPECT_NO_THROW(admin->removeObject({"free", ""}));

  EXPECT_NO_THROW(joe_session->getAdmin()->addApplication(app));
  EXPECT_NO_THROW(joe_session->finishUpdate());
  EXPECT_NO_THROW(admin->removeApplication("app"));
  joe_session->startUpdate();
  joe_session->destroy();
  EXPECT_NO_THROW(ann_session->startUpdate()) << "the lock is released when its session ends";
}

TEST_F(admin_session, calls_its_observer_while_another_session_makes_changes) {
  struct counting_observer final : Ice::Blobject {
    bool ice_invoke(std::vector<Ice::Byte>, std::vector<Ice::Byte>&, const Ice::Current&) override {
      ++calls;
      return true;
    }
    std::atomic<int> calls{0};
  };
  const auto observer = std::make_shared<counting_observer>();
  const auto session = joe_.session();
  const auto adapter = session->ice_getCommunicator()->createObjectAdapter("");
  session->ice_getConnection()->setAdapter(adapter);
  session->setObserversByIdentity({}, {}, {}, {}, adapter->addWithUUID(observer)->ice_getIdentity());
  const auto admin = ann_.session()->getAdmin();
  for (int number = 0; number < 50; ++number) {
    admin->addObjectWithType(ann_.proxy(fmt::format("o{}:tcp -h 127.0.0.1 -p 1", number)), "::T");
  }
  EXPECT_TRUE(tests::eventually([&] { return observer->calls == 51; }));  // `objectInit`, then 50 additions
}

TEST_F(admin_session, cannot_open_a_log_file_of_an_unknown_or_unreachable_replica_node_or_server) {
  const auto session = joe_.session();
  session->getAdmin()->addApplication(catalog::descriptor::sample::application("app"));
  EXPECT_THROW((void)session->openRegistryStdErr("nobody", /*count=*/5), IceGrid::RegistryNotExistException);
  EXPECT_THROW((void)session->openNodeStdErr("nobody", /*count=*/5), IceGrid::NodeNotExistException);
  EXPECT_THROW((void)session->openNodeStdOut("node1", /*count=*/5), IceGrid::NodeUnreachableException);
  EXPECT_THROW((void)session->openServerLog("nobody", "/log", /*count=*/5), IceGrid::ServerNotExistException);
  EXPECT_THROW((void)session->openServerStdOut("nobody", /*count=*/5), IceGrid::ServerNotExistException);
  EXPECT_THROW((void)session->openServerStdErr("app-server1", /*count=*/5), IceGrid::NodeUnreachableException);
}

// Repeats `cycle()` as often as `count` says, then returns the bytes in use on the heap.
template <typename Cycle>
std::size_t heap_bytes_after(int count, Cycle&& cycle) {
  for (int i = 0; i < count; ++i) cycle();
  return mallinfo2().uordblks;
}

TEST_F(admin_session, leaks_no_memory_over_thousands_of_sessions_on_one_connection) {
  const auto cycle = [&] {
    const auto session = joe_.session("a user name that is too long for a small string");
    (void)session->getAdmin()->getAllApplicationNames();
    session->destroy();
  };
  const auto before = heap_bytes_after(500, cycle);
  const auto lines_before = master_.replica.log.lines().size();
  const auto after = heap_bytes_after(2000, cycle);
  // The test's log keeps two lines in memory for each session. A line takes about 100 bytes; allow 160.
  const auto log_bytes = (master_.replica.log.lines().size() - lines_before) * 160;
  EXPECT_LT(after, before + log_bytes + 64UL * 1024) << "bytes in use grew with the number of past sessions";
}

TEST(admin_session_without_trace, leaks_no_memory_on_hundreds_of_connections) {
  // Ice frees closed connections only when it checks for idle ones. With this ACM timeout it checks twice a second.
  administered_replica master{
      open_access_properties({{"IceGrid.Registry.Trace.Session", "0"}, {"IceGrid.Registry.Client.ACM.Timeout", "1"}})};
  const administrator joe{master};
  int number = 0;
  const auto cycle = [&] {
    const auto registry =
        Ice::uncheckedCast<IceGrid::RegistryPrx>(joe.registry()->ice_connectionId(std::to_string(number++)));
    const auto session = registry->createAdminSession("joe", "");
    // Half of the connections close gracefully after a ping; the others are aborted.
    if (number % 2 == 0) session->ice_connectionId(registry->ice_getConnectionId())->ice_ping();
    registry->ice_getCachedConnection()->close(number % 2 == 0 ? Ice::ConnectionClose::Gracefully
                                                               : Ice::ConnectionClose::Forcefully);
  };
  const auto becomes_true = [&](const auto& condition) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
    while (!condition() && std::chrono::steady_clock::now() < deadline) joe.registry()->ice_ping();
    return condition();
  };
  const auto all_ended = [&] { return master.replica.metrics.sessions[daemon::metrics::session_kind::admin].value() == 0; };
  (void)heap_bytes_after(100, cycle);
  ASSERT_TRUE(becomes_true(all_ended));
  const auto before = mallinfo2().uordblks;
  (void)heap_bytes_after(500, cycle);
  EXPECT_TRUE(becomes_true(all_ended));
  EXPECT_TRUE(becomes_true([&] { return mallinfo2().uordblks < before + 256UL * 1024; }))
      << "bytes in use grew with the number of past connections";
}

TEST(admin_session_with_a_1_s_timeout, ends_without_a_keep_alive) {
  administered_replica master{open_access_properties(
      {{"IceGrid.Registry.SessionTimeout", "1"}, {"IceGrid.Registry.Client.ACM.Timeout", "60"}})};
  const administrator joe{master};
  EXPECT_EQ(joe.registry()->getSessionTimeout(), 1);
  const auto session = joe.session();
  ASSERT_TRUE(master.replica.log.wait_for("session_ended", "user=joe"));
  EXPECT_THROW(session->keepAlive(), Ice::ObjectNotExistException);
  EXPECT_FALSE(master.serves(session));
}

TEST(admin_session_with_a_2_s_timeout, lives_while_it_is_kept_alive_or_pinged) {
  administered_replica master{open_access_properties(
      {{"IceGrid.Registry.SessionTimeout", "2"}, {"IceGrid.Registry.Client.ACM.Timeout", "60"}})};
  const administrator joe{master};
  const administrator ann{master};
  const administrator bob{master};
  const auto kept_alive = joe.session();
  const auto pinged = ann.session();
  const auto silent = bob.session();  // If the other two timed out, they would end before this one.
  EXPECT_TRUE(tests::eventually([&] {
    kept_alive->keepAlive();
    pinged->ice_ping();
    return !master.serves(silent);
  }));
  EXPECT_TRUE(master.serves(kept_alive));
  EXPECT_TRUE(master.serves(pinged));
}

TEST(registry_without_verifiers, names_the_missing_property) {
  administered_replica master{/*properties=*/{}};
  const administrator joe{master};
  auto& registry = *joe.registry();
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createSession("joe", ""); }),
            "no permissions verifier configured, use the property\n`IceGrid.Registry.PermissionsVerifier' to "
            "configure\na permissions verifier.");
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createAdminSession("joe", ""); }),
            "no admin permissions verifier configured, use the property\n`IceGrid.Registry.AdminPermissionsVerifier' "
            "to configure\na permissions verifier.");
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createSessionFromSecureConnection(); }),
            "no ssl permissions verifier configured, use the property\n`IceGrid.Registry.SSLPermissionsVerifier' to "
            "configure\na permissions verifier.");
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createAdminSessionFromSecureConnection(); }),
            "no ssl admin permissions verifier configured, use the "
            "property\n`IceGrid.Registry.AdminSSLPermissionsVerifier' to configure\na permissions verifier.");
}

TEST(registry_with_verifiers, explains_why_it_refuses_a_session) {
  administered_replica master{
      open_access_properties({{"IceGrid.Registry.AdminSSLPermissionsVerifier", "T/NullSSLPermissionsVerifier"},
                              {"IceGrid.Registry.SSLPermissionsVerifier", "T/NullSSLPermissionsVerifier"},
                              {"IceGrid.Registry.PermissionsVerifier", "nobody:tcp -h 127.0.0.1 -p 1"}})};
  const administrator joe{master};
  auto& registry = *joe.registry();
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createAdminSession("", "secret"); }),
            "empty user id");
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createSession("joe", ""); }),
            "internal server error");
  EXPECT_TRUE(master.replica.log.wait_for("permissions_verifier_failed", "ConnectionRefused"));
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createAdminSessionFromSecureConnection(); }),
            "not ssl connection");
  EXPECT_EQ(reason_of<PermissionDeniedException>([&] { (void)registry.createSessionFromSecureConnection(); }),
            "not ssl connection");
}

TEST(registry_with_verifiers, limits_the_sessions_of_each_kind) {
  administered_replica master{open_access_properties({{"Muster.Registry.SessionsMax", "2"}})};
  const administrator joe{master};
  const auto first = joe.session();
  const auto second = joe.session();
  EXPECT_THAT(reason_of<PermissionDeniedException>([&] { (void)joe.session(); }), HasSubstr("2 administrative"));
  EXPECT_NO_THROW((void)joe.registry()->createSession("joe", ""));
  first->destroy();
  EXPECT_NO_THROW((void)joe.session());
}

}  // namespace
}  // namespace muster::grid::ice
