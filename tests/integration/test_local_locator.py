"""Each agent is the Ice locator of its machine: what it answers, and whose registrations it takes."""

import concurrent.futures
import contextlib
import os
import re
import shutil
import signal
import threading
import unittest
from pathlib import Path

import Ice
import IceStorm
from support.agents import AgentGrid
from support.certificates import machine_properties
from support.commands import run
from support.descriptors import GATE, START_SCRIPTS, adapter, application, group, member, server, started_by, well_known
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import IceGrid, admin_session, communicator, locator_of
from support.node_test import NodeTest
from support.nodes import BINARIES, SERVERS, is_alive, processes_configured_in
from support.ports import free_port

# The limit for each call. It is far below the 60 s that Ice waits for a silent replica.
CALL_TIMEOUT_MS = int(WAIT_MAX_S * 1000 / 3)
SSL_PLUGIN = {"Ice.Plugin.IceSSL": "IceSSL:createIceSSL"}


def printed_locator(agent, count=1):
    """The last of at least `count` lines. An agent may answer requests before it prints the line."""
    def lines():
        return re.findall(r"Ice\.Default\.Locator=(\S+/Locator:tcp .*)\n", agent.log())[count - 1:]

    return wait_until(lines, f"{agent.name} prints its locator")[-1]


def ask(client, proxy, name="Ice.ProgramName"):
    """Asks a test server for a property, by default for its name."""
    return Ice.PropertiesAdminPrx.uncheckedCast(client.stringToProxy(proxy)).getProperty(name)


def with_object(name, identity, **fields):
    return server(name, adapters=[adapter(objects=[well_known(identity)])], **fields)


def kill_with_servers(agent):
    if agent.process is not None:
        agent.kill()
    while pids := processes_configured_in(agent.directory):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not any(map(is_alive, pids)), f"the servers of {agent.name} have ended")


@contextlib.contextmanager
def repeating(*requests):
    """Repeats each request in a thread of its own during the block. The block begins when each has succeeded once."""
    is_done = threading.Event()

    def repeat(request):
        while not is_done.wait(0.002):
            request()

    for request in requests:
        request()
    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        results = [pool.submit(repeat, request) for request in requests]
        try:
            yield
        finally:
            is_done.set()
    for result in results:
        result.result()


class LocatorTest(unittest.TestCase):
    """Under TLS: the master `a`, and the agent `n`. `self.client` is a program without TLS on the machine of `n`."""

    def setUp(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.grid = self.enterContext(AgentGrid(IceGrid__Registry__DynamicRegistration=1))
        self.folder = Path(self.grid.directory)
        # As root, a node runs programs as nobody.
        for folder, mode in ((self.folder, 0o755), (self.folder / "programs", 0o755), (self.folder / "scratch", 0o777)):
            folder.mkdir(exist_ok=True)
            folder.chmod(mode)
        os.chmod(shutil.copy(BINARIES / "test_server", self.folder / "programs"), 0o755)
        self.master = self.add_agent("a", "--server").start()
        self.agent = self.add_agent("n", self.master).start()
        self.client = self.client_of(self.agent)
        self.locator = locator_of(self.client)
        self.trust = {**SSL_PLUGIN, "IceSSL.CAs": str(self.folder / "ca-a/ca.pem")}
        self.replica_locator = f"IceGrid/Locator:{self.master.endpoint(self.master.client_port)}"
        operator = self.enterContext(communicator(self.replica_locator, Ice__Override__CloseTimeout=100, **self.trust))
        self.session = self.enterContext(contextlib.ExitStack())
        self.admin = self.session.enter_context(admin_session(operator, "IceGrid", password=self.master.token))

    def add_agent(self, name, *words):
        certificate = self.grid.certificate(name, *(["--server"] if "--server" in words else []))
        agent = self.grid.add_agent(name, *words, "--run-programs", "--tls", certificate,
                                    Muster__Node__Locator__Endpoint=f"127.0.0.1:{free_port()}")
        for folder in ("programs", "scratch"):  # where support/descriptors.py expects them
            Path(agent.directory, folder).symlink_to(self.folder / folder)
        self.addCleanup(kill_with_servers, agent)
        return agent

    def client_of(self, agent, timeout_ms=CALL_TIMEOUT_MS, **properties):
        return self.enterContext(communicator(
            printed_locator(agent), Ice__Default__LocatorCacheTimeout=0, Ice__Override__CloseTimeout=100,
            Ice__Default__InvocationTimeout=timeout_ms, **properties))

    def deploy(self, *servers, **arguments):
        """Adds an application with these servers on `n`."""
        self.admin.addApplication(application(n=servers, **arguments))

    def wait_active(self, name):
        wait_until(lambda: self.admin.getServerState(name) == IceGrid.ServerState.Active, f"{name} is active")

    def wait_started(self, name):
        wait_until((self.folder / f"scratch/{name}.journal").exists, f"{name} has started")

    def open_gate(self, name):
        (self.folder / f"scratch/{name}.gate").touch()


class LookupTest(LocatorTest):
    def test_servers_without_icessl_start_and_are_called_from_every_machine(self):
        self.deploy(server("lazy"), server("eager", activation="always"), a=[server("far")])
        self.wait_active("eager")
        for agent in (self.agent, self.master):
            for name in ("lazy", "eager", "far"):
                self.assertEqual(ask(self.client_of(agent), f"any@{name}.Hello"), name)
        self.assertEqual(ask(self.client, "any@lazy.Hello", "Ice.Default.Locator"), printed_locator(self.agent))
        self.assertEqual(ask(self.client, "any@far.Hello", "Ice.Default.Locator"), printed_locator(self.master))

    def test_the_finder_and_the_query_work_without_tls(self):
        self.deploy(with_object("s", "hello"))
        endpoint = printed_locator(self.agent).partition(":")[2]
        finder = Ice.LocatorFinderPrx.checkedCast(self.client.stringToProxy(f"Ice/LocatorFinder:{endpoint}"))
        found = IceGrid.LocatorPrx.checkedCast(finder.getLocator())
        self.assertEqual(found.ice_getEndpoints(), self.locator.ice_getEndpoints())
        for query in (IceGrid.QueryPrx.checkedCast(self.client.stringToProxy("IceGrid/Query")), found.getLocalQuery()):
            self.assertEqual(ask(self.client, str(query.findObjectByType("::Test::Hello"))), "s")
            self.assertIsNone(query.findObjectByType("::Test::Other"))
        self.assertRaises(Ice.AdapterNotFoundException, found.findAdapterById, "missing")
        self.assertRaises(Ice.ObjectNotFoundException, found.findObjectById, Ice.Identity("missing"))

    def test_a_replica_group_is_balanced_over_all_machines(self):
        self.deploy(member("near", activation="always"), a=[member("far", activation="always")],
                    groups=[group(IceGrid.RoundRobinLoadBalancingPolicy("1"))])
        self.wait_active("near")
        self.wait_active("far")
        wait_until(lambda: {ask(self.client, "any@group") for _ in range(2)} == {"near", "far"}, "both take turns")

    def test_a_descriptor_with_a_locator_or_icessl_does_not_get_the_local_locator(self):
        own = f"Other/Locator:tcp -h 127.0.0.1 -p {free_port()}"
        self.deploy(server("own", {"Ice.Default.Locator": own}), server("property", SSL_PLUGIN),
                    server("option", options=["--IceSSL.VerifyPeer=1"]))
        replicas = f"IceGrid/Locator:ssl -h 127.0.0.1 -p {self.master.client_port}"
        for name, expected in (("own", own), ("property", replicas), ("option", replicas)):
            text = (self.agent.data / f"node/servers/{name}/config/config").read_text()
            self.assertEqual([expected in line for line in re.findall(r"(?m)^Ice\.Default\.Locator=.*", text)], [True],
                             text)

    def test_the_property_none_or_an_override_with_icessl_gives_all_servers_the_locator_of_the_replicas(self):
        self.deploy(server("s"))
        file, defaults = self.agent.data / "node/servers/s/config/config", self.agent.properties
        for properties, protocol in (({"Muster.Node.Locator.Endpoint": "none"}, "ssl"), ({}, "tcp"),
                                     ({"IceGrid.Node.PropertiesOverride": "IceSSL.VerifyPeer=1"}, "ssl")):
            self.agent.stop()
            self.agent.properties = defaults | properties
            self.agent.start()
            wait_until(lambda: re.search(f"Ice.Default.Locator=.*Locator.*:{protocol} ", file.read_text()),
                       f"the locator has {protocol} with {properties}")

    def test_sessions_still_need_tls_and_a_token(self):
        for registry in (self.locator.getLocalRegistry(), self.client.stringToProxy("IceGrid/Registry")):
            with self.assertRaises(Ice.NoEndpointException):
                IceGrid.RegistryPrx.uncheckedCast(registry).createAdminSession("test", self.master.token)
        with self.assertRaises(Ice.ObjectNotExistException):
            self.locator.ice_identity(Ice.stringToIdentity("IceGrid/Registry")).ice_ping()
        client = self.client_of(self.agent, **self.trust)
        registry = locator_of(client).getLocalRegistry()
        self.assertRaises(IceGrid.PermissionDeniedException, registry.createAdminSession, "test", "wrong")
        self.assertRaises(IceGrid.PermissionDeniedException, registry.createSession, "test", "wrong")
        with admin_session(client, "IceGrid", password=self.master.token) as admin:
            self.assertCountEqual(admin.getAllNodeNames(), ["a", "n"])
        settings = client.getProperties().getPropertiesForPrefix("Ice")
        listed = run("icegridadmin", *(f"--{name}={value}" for name, value in settings.items()), "-u", "test", "-p",
                     self.master.token, "-e", "node list")
        self.assertEqual(listed.stdout.split(), ["a", "n"], listed.stderr)
        plain = run("icegridadmin", f"--Ice.Default.Locator={settings['Ice.Default.Locator']}", "-u", "test",
                    "-p", "any", "-e", "node list")
        self.assertIn("if the grid uses TLS, add --Ice.Plugin.IceSSL", plain.stderr)

    def test_an_activation_may_take_longer_than_the_idle_timeout_of_the_client(self):
        self.deploy(server("slow", {"Test.StartGate": GATE}))
        locator = locator_of(self.client_of(self.agent, Ice__ACM__Client__Timeout=2, Ice__RetryIntervals=-1))
        lookup = locator.findAdapterByIdAsync("slow.Hello")
        self.wait_started("slow")
        # Ice closes a younger idle connection no earlier than it would close that of the lookup.
        has_timed_out = threading.Event()
        locator.ice_connectionId("idle").ice_getConnection().setCloseCallback(lambda _: has_timed_out.set())
        self.assertTrue(has_timed_out.wait(WAIT_MAX_S))
        self.open_gate("slow")
        self.assertEqual(ask(self.client, str(lookup.result())), "slow")

    def test_replicated_icestorm_delivers_events_without_icessl(self):
        file = self.folder / "storm.xml"
        file.write_text((SERVERS / "icestorm.xml").read_text().replace('"node1"', '"a"').replace(
            '</node>\n    <node name="node3">', "").replace('"node2"', '"n"'))
        self.master.muster("app", "add", file, token=self.master.token)
        manager = IceStorm.TopicManagerPrx.uncheckedCast(self.client.stringToProxy("Storm/TopicManager"))
        topic = wait_until(lambda: manager.retrieveAll().get("news") or manager.create("news"), "the topic exists")
        has_event = threading.Event()

        class Subscriber(Ice.Blobject):
            def ice_invoke(self, parameters, current):
                has_event.set()
                return True, b""

        subscribers = self.client.createObjectAdapterWithEndpoints("Subscriber", "tcp -h 127.0.0.1")
        subscribers.activate()
        topic.subscribeAndGetPublisher({}, subscribers.addWithUUID(Subscriber()))
        topic.getPublisher().ice_invoke("event", Ice.OperationMode.Idempotent, b"")
        self.assertTrue(has_event.wait(WAIT_MAX_S))


class RegistrationTest(LocatorTest):
    def setUp(self):
        super().setUp()
        self.registry = self.locator.getRegistry()
        self.foreign = self.client.stringToProxy(f"dummy:tcp -h 127.0.0.1 -p {free_port()}")

    def assert_refused(self, operation, *arguments):
        with self.assertRaises(Ice.UnknownException) as raised:
            operation(*arguments)
        self.assertRegex(raised.exception.unknown, "under TLS|only the processes of server")

    def test_a_foreign_process_cannot_change_what_a_deployed_server_registers(self):
        self.deploy(member("running"), member("idle"), a=[member("far")], groups=[group()])
        self.admin.startServer("running")
        self.admin.startServer("far")
        for name in ("running", "idle", "far"):
            for proxy in (self.foreign, None):
                self.assert_refused(self.registry.setAdapterDirectProxy, f"{name}.Hello", proxy)
                self.assert_refused(self.registry.setReplicatedAdapterDirectProxy, f"{name}.Hello", "group", proxy)
            self.assert_refused(self.registry.setServerProcessProxy, name, Ice.ProcessPrx.uncheckedCast(self.foreign))
            self.assertEqual(ask(self.client, f"any@{name}.Hello"), name)
        self.admin.stopServer("running")  # "shutdown" without a signal shows that the node has the real process proxy
        self.assertEqual((self.folder / "scratch/running.journal").read_text(), "started\nshutdown\nended\n")

    def test_a_dynamic_adapter_needs_a_certificate_and_the_locator_of_the_replicas(self):
        self.assert_refused(self.registry.setAdapterDirectProxy, "dynamic", self.foreign)
        self.assert_refused(self.registry.setReplicatedAdapterDirectProxy, "dynamic", "pool", self.foreign)
        self.assertRaises(Ice.AdapterNotFoundException, self.locator.findAdapterById, "dynamic")
        certificate = machine_properties(self.folder, "program", "agent")
        with communicator(self.replica_locator, **SSL_PLUGIN, **certificate) as owner:
            locator_of(owner).getRegistry().setAdapterDirectProxy("dynamic", self.foreign)
        self.assert_refused(self.registry.setAdapterDirectProxy, "dynamic", None)
        self.assertEqual(self.locator.findAdapterById("dynamic").ice_getEndpoints(), self.foreign.ice_getEndpoints())

    def test_a_deployed_server_cannot_register_the_adapter_of_another(self):
        properties = {"Hello.AdapterId": "owner.Hello", "Hello.Endpoints": "tcp -h 127.0.0.1"}
        self.deploy(server("owner", {"Test.StartGate": GATE}, activation="always"),
                    server("other", properties, adapters=[]))
        self.wait_started("owner")
        self.admin.startServerAsync("other")
        self.agent.wait_log("only the processes of server 'owner'")
        self.open_gate("owner")
        self.assertEqual(ask(self.client, "any@owner.Hello"), "owner")

    def test_the_child_of_a_wrapper_script_registers(self):
        self.deploy(*(server(name, **started_by(text)) for name, text in START_SCRIPTS.items()))
        for name in START_SCRIPTS:
            with self.subTest(name):
                self.assertEqual(ask(self.client, f"any@{name}.Hello"), name)

    def test_a_server_in_the_background_is_not_refused_while_the_node_has_yet_to_notice_the_end_of_its_script(self):
        self.agent.kill()
        # The node needs this system call to watch the script, and then the server.
        self.agent.start(prefix=["strace", "-Dfo", "/dev/null", "--seccomp-bpf", "--trace=pidfd_open",
                                 "--inject=pidfd_open:delay_enter=1s"])
        self.deploy(server("s", **started_by('(while [ -e /proc/$$ ]; do sleep 0.01; done; exec "$0" "$@") &')))
        self.assertEqual(ask(self.client, "any@s.Hello"), "s")

    def test_a_flood_of_foreign_registrations_does_not_keep_a_server_from_starting(self):
        self.deploy(server("s", {"Test.StartGate": GATE}, activation="always"))
        self.wait_started("s")
        # The agent looks for the calling process once for each connection, and later calls wait for that.
        client = self.client_of(self.agent, timeout_ms=int(WAIT_MAX_S * 2000))
        flooded = client.getDefaultLocator().getRegistry()

        def flood():
            registries = [flooded.ice_connectionId(str(number)) for number in range(100)]
            for call in [registry.setAdapterDirectProxyAsync("s.Hello", self.foreign) for registry in registries]:
                self.assert_refused(call.result)
            for registry in registries:
                registry.ice_getConnection().close(Ice.ConnectionClose.Forcefully)

        with repeating(flood):
            self.open_gate("s")
            self.assertEqual(ask(client, "any@s.Hello"), "s")


class PlainNodeTest(NodeTest):
    def test_by_default_a_server_gets_the_locator_of_the_node(self):
        self.start_grid()
        self.deploy(server("s"))
        self.assertIn(f"-p {self.master.client_port}", self.ask("s.Hello", property_name="Ice.Default.Locator"))

    def test_a_node_opts_in_and_passes_dynamic_registrations_on(self):
        port = free_port()
        self.start_grid(Muster__Node__Locator__Endpoint=f"127.0.0.1:{port}")
        self.deploy(server("s"))
        locator = f"{self.grid.instance}/Locator:tcp -h 127.0.0.1 -p {port}"
        client = self.enterContext(communicator(locator, Own__AdapterId="dynamic", Own__Endpoints="tcp -h 127.0.0.1"))
        self.assertEqual(ask(client, "any@s.Hello", "Ice.Default.Locator"), locator)
        own = client.createObjectAdapter("Own")
        own.activate()
        self.assertEqual(list(map(str, self.locator().findAdapterById("dynamic").ice_getEndpoints())),
                         list(map(str, own.getPublishedEndpoints())))
        own.destroy()
        self.assertRaises(Ice.AdapterNotFoundException, self.locator().findAdapterById, "dynamic")


if __name__ == "__main__":
    unittest.main()
