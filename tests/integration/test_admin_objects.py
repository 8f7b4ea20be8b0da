"""The Ice.Admin objects of servers, nodes and replicas, reached through administrative sessions."""

import os
import queue
import signal
import threading

import Ice
import IceMX
from support.certificates import Authority
from support.descriptors import server
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest, State
from test_glacier2 import ADMIN_SESSIONS, Glacier2, Router

TRACING = {"Ice.Trace.Admin.Properties": "2"}


def properties(admin: Ice.ObjectPrx) -> Ice.PropertiesAdminPrx:
    return Ice.PropertiesAdminPrx.uncheckedCast(admin, "Properties")


def logger(admin: Ice.ObjectPrx) -> Ice.LoggerAdminPrx:
    return Ice.LoggerAdminPrx.uncheckedCast(admin, "Logger")


class LogFollower(Ice.RemoteLogger):
    """Collects the log messages that it receives. A test clears `is_unblocked` to make it hang on each message."""

    def __init__(self) -> None:
        self.messages: queue.Queue[str] = queue.Queue()
        self.is_unblocked = threading.Event()
        self.is_unblocked.set()

    def init(self, *_: object) -> None:
        pass

    def log(self, message: Ice.LogMessage, _: Ice.Current) -> None:
        self.is_unblocked.wait(WAIT_MAX_S)
        self.messages.put(message.message)


class FacetTest(NodeTest):
    def admin_objects(self, admin: IceGrid.AdminPrx) -> list[Ice.ObjectPrx]:
        return [admin.getServerAdmin("a"), admin.getNodeAdmin("node1"), admin.getRegistryAdmin("slave1"),
                admin.getRegistryAdmin("Master")]

    def add_callback(self, session: IceGrid.AdminSessionPrx, follower: LogFollower) -> Ice.RemoteLoggerPrx:
        template = session.getAdminCallbackTemplate()
        adapter = session.ice_getCommunicator().createObjectAdapter("")
        adapter.add(follower, template.ice_getIdentity())
        session.ice_getConnection().setAdapter(adapter)
        return Ice.RemoteLoggerPrx.uncheckedCast(template)

    def check_log_following(self, admin: IceGrid.AdminPrx, follower: LogFollower,
                            callback: Ice.RemoteLoggerPrx) -> None:
        for target in self.admin_objects(admin):
            logger(target).attachRemoteLogger(callback, [Ice.LogMessageType.TraceMessage], ["Admin.Properties"], 0)
            for number in range(10):
                properties(target).setProperties({f"Number{number}": "set"})
            for number in range(10):
                self.assertIn(f"Number{number}", follower.messages.get(timeout=WAIT_MAX_S))


class AdminObjectTest(FacetTest):
    def setUp(self) -> None:
        super().setUp()
        self.grid.properties.update({**TRACING, **ADMIN_SESSIONS, "IceGrid.Registry.AdminSessionFilters": "1"})
        self.start_grid(has_slave=True, **TRACING, Ice__StdOut="output")
        self.deploy(server("a", TRACING))
        self.admin.startServer("a")
        self.wait_registered("a")

    def test_each_process_has_its_own_properties_and_metrics_and_can_be_shut_down(self) -> None:
        admins = self.admin_objects(self.admin)
        for admin, directory in zip(admins, ("servers/a", "node1", "slave1", "Master")):
            self.assertIn(f"/{directory}/", properties(admin).getProperty("Ice.Config"))
            metrics = IceMX.MetricsAdminPrx.checkedCast(admin, "Metrics")
            self.assertRaises(IceMX.UnknownMetricsView, metrics.getMetricsView, "All")
            properties(admin).setProperties({"IceMX.Metrics.All.Map.Dispatch.GroupBy": "context.who"})
            properties(admin).ice_ping({"who": "me"})
            self.assertEqual([row.id for row in metrics.getMetricsView("All")[0]["Dispatch"]], ["me"])
        self.assertEqual(self.ask("a.Hello"), "a")
        Ice.ProcessPrx.uncheckedCast(admins[0], "Process").shutdown()
        self.wait_state("a", State.Inactive)
        self.assertRaises(Ice.ObjectNotExistException, properties(admins[0]).ice_ping)
        for admin, member in zip(admins[1:], (self.node, self.slave, self.master)):
            Ice.ProcessPrx.uncheckedCast(admin, "Process").shutdown()
            self.assertEqual(member.wait_end(), 0)

    def test_logs_are_followed_in_order_over_the_connection_of_the_session_until_it_ends(self) -> None:
        session, follower = self.grid.session(self.master), LogFollower()
        callback = self.add_callback(session, follower)
        self.check_log_following(session.getAdmin(), follower, callback)
        session.destroy()
        self.assertRaises(Ice.ObjectNotExistException, callback.ice_collocationOptimized(False).ice_ping)
        self.assertEqual([member.stop() for member in (self.node, self.slave, self.master)], [0, 0, 0])
        self.assertEqual(self.master.log().count("event=serving"), 1)

    def test_logs_and_files_can_be_read_through_a_router_with_filters(self) -> None:
        with Router(self.grid, "AdminSessionManager") as router, \
                communicator(Ice__Default__Router=router.proxy) as client:
            router_prx = Glacier2.RouterPrx.uncheckedCast(client.getDefaultRouter())
            session = IceGrid.AdminSessionPrx.uncheckedCast(router_prx.createSession("alice", "any"))
            adapter, follower = client.createObjectAdapterWithRouter("", router_prx), LogFollower()
            callback = adapter.add(follower, Ice.Identity("follower", router_prx.getCategoryForClient()))
            self.check_log_following(session.getAdmin(), follower, Ice.RemoteLoggerPrx.uncheckedCast(callback))
            Ice.ProcessPrx.uncheckedCast(session.getAdmin().getNodeAdmin("node1"), "Process").writeMessage("hello", 1)
            self.assertEqual(session.openNodeStdOut("node1", 1).read(100), (True, ["hello", ""]))
            sessionless = self.admin.getNodeAdmin("node1").ice_connectionId("another")
            self.assertRaises(Ice.ObjectNotExistException, properties(sessionless).ice_ping)

    def test_a_replica_limits_the_messages_queued_for_a_stuck_log_follower_and_can_still_shut_down(self) -> None:
        follower = LogFollower()
        callback = self.add_callback(self.grid.session(self.slave), follower)
        follower.is_unblocked.clear()
        self.addCleanup(follower.is_unblocked.set)
        sender = Ice.RemoteLoggerPrx.uncheckedCast(self.grid.client().stringToProxy(str(callback)))
        calls = [sender.logAsync(Ice.LogMessage(message="x" * 1_000_000)) for _ in range(20)]
        self.assertRaises(Ice.ObjectNotExistException, calls[-1].result)
        with self.assert_duration(at_most_s=30):
            self.assertEqual(self.slave.stop(), 0)

    def test_a_node_shuts_down_although_the_replica_that_follows_its_log_is_suspended(self) -> None:
        session, follower = self.grid.session(self.master), LogFollower()
        self.check_log_following(session.getAdmin(), follower, self.add_callback(session, follower))
        self.admin.stopServer("a")
        self.master.suspend()
        with self.assert_duration(at_most_s=30):
            self.assertEqual(self.node.stop(), 0)

    def test_only_a_connection_with_an_administrative_session_is_answered(self) -> None:
        session = self.grid.session(self.master)
        admins = self.admin_objects(session.getAdmin())
        session.destroy()
        registry = session.ice_identity(Ice.Identity("Registry", self.grid.instance))
        IceGrid.RegistryPrx.uncheckedCast(registry).createSession("client", "any")
        for admin in admins:
            self.assertRaises(Ice.ObjectNotExistException, properties(admin).ice_ping)

    def test_a_slave_reaches_every_process_except_its_master_and_only_the_master_may_inspect_a_slave(self) -> None:
        *reachable, master = self.admin_objects(self.grid.admin(self.slave))
        self.assertRaises(Ice.ObjectNotExistException, properties(master).ice_ping)
        self.master.kill()
        for admin in reachable:
            properties(admin).ice_ping()
        internal = self.grid.client().stringToProxy(
            f"{self.grid.instance}/MusterReplica:{self.slave.endpoint(self.slave.internal_port)}")
        # The argument of `inspect`: an Ice encapsulation that holds a `node::protocol::file_read`.
        encoded_stdout_request = bytes.fromhex("0d000000 0101 06 010000000000")
        self.assertIn(b"answers only its master",
                      internal.ice_invoke("inspect", Ice.OperationMode.Normal, encoded_stdout_request)[1])

    def test_calls_to_a_suspended_server_are_limited_and_delay_no_other_calls(self) -> None:
        self.check_suspended_server(self.grid.session(self.master).getAdmin(), self.admin)

    def test_calls_to_a_suspended_server_do_not_lock_out_the_other_clients_of_a_router(self) -> None:
        with Router(self.grid, "AdminSessionManager") as router, router.session(IceGrid.AdminSessionPrx) as busy, \
                router.session(IceGrid.AdminSessionPrx) as other:
            self.check_suspended_server(busy.getAdmin(), other.getAdmin())

    def check_suspended_server(self, busy: IceGrid.AdminPrx, other: IceGrid.AdminPrx) -> None:
        server_properties = properties(busy.getServerAdmin("a"))
        pid = self.admin.getServerPid("a")
        os.kill(pid, signal.SIGSTOP)
        wait_until(lambda: self.times_out(server_properties), "SIGSTOP has suspended the server")
        calls = [server_properties.getPropertyAsync("Ice.ProgramName") for _ in range(1000)]
        self.assertRaises(Ice.UnknownException, calls[-1].result)
        properties(other.getNodeAdmin("node1")).ice_ping()
        os.kill(pid, signal.SIGCONT)
        self.assertEqual(calls[0].result(), "a")

    @staticmethod
    def times_out(proxy: Ice.ObjectPrx) -> bool:
        return proxy.ice_invocationTimeout(300).ice_pingAsync().exception() is not None

    def test_facets_can_be_left_out_and_the_trace_says_why_a_call_failed(self) -> None:
        self.master.stop()
        self.master.start(**{"Ice.Admin.Facets": "Logger", "IceGrid.Registry.Trace.Admin": "1"})
        master = self.admin.getRegistryAdmin("Master")
        self.assertRaises(Ice.ObjectNotExistException, properties(master).ice_ping)
        messages, _ = logger(master).getLog([Ice.LogMessageType.TraceMessage], ["admin_request_routed"], 1)
        self.assertIn("user=test target=Master facet=Properties operation=ice_ping message=", messages[0].message)
        self.node.stop()
        self.node.start(Ice__Admin__Enabled=0)
        self.assertRaises(Ice.ObjectNotExistException, logger(self.admin.getNodeAdmin("node1")).ice_ping)


class TlsFacetTest(FacetTest):
    protocol = "ssl"

    def test_logs_are_followed_over_tls(self) -> None:
        certificate = Authority(self.grid.directory, "ours").issue("all")
        os.chmod(certificate["IceSSL.KeyFile"], 0o644)
        self.grid.client_properties = certificate
        self.grid.properties.update(certificate | TRACING)
        self.start_grid(has_slave=True, **certificate, **TRACING)
        self.deploy(server("a", certificate | TRACING))
        self.admin.startServer("a")
        session, follower = self.grid.session(self.master), LogFollower()
        self.check_log_following(session.getAdmin(), follower, self.add_callback(session, follower))
        self.assertEqual([member.stop() for member in (self.node, self.slave, self.master)], [0, 0, 0])


class CollocatedFacetTest(NodeTest):
    def test_a_node_and_its_registry_both_show_their_logs(self) -> None:
        master = self.grid.add("Master")
        self.grid.add_node("node1", IceGrid__Node__CollocateRegistry=1, **master.configuration()).start()
        self.grid.nodes[0].wait_log("event=serving")
        shown = self.grid.icegridadmin("registry show Master log"), self.grid.icegridadmin("node show node1 log")
        self.assertEqual([("replica=Master" in log, "node=node1" in log) for log in shown],
                         [(True, False), (True, True)])
