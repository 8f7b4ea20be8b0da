"""How the registry handles its configuration and its command line."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import Ice
from support.certificates import Authority
from support.grid import INSTANCE, MUSTER, WAIT_MAX_S, Grid, wait_until
from support.ice_client import IceGrid, communicator
from support.objects import wait_active_slaves
from support.ports import free_port

STOCK_REGISTRY = "icegridregistry"


def run(*arguments, program=(MUSTER, "registry"), cwd=None):
    """Runs the program, and waits until it exits."""
    environment = {name: value for name, value in os.environ.items() if name != "ICE_CONFIG"}
    return subprocess.run([*program, *arguments], capture_output=True, text=True, timeout=WAIT_MAX_S, check=False,
                          cwd=cwd, env=environment)


class RunningRegistry:
    """A registry that runs until the end of the `with` block."""

    def __init__(self, *arguments, cwd, program=(MUSTER, "registry")):
        self.process = subprocess.Popen([*program, *arguments], cwd=cwd, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        def has_ended():
            # The stock registry answers before it has finished its start, and until then it drops the signal.
            self.process.terminate()
            self.process.communicate(timeout=1)
            return True
        try:
            wait_until(has_ended, "the registry has ended")
        finally:
            self.process.kill()


def write(path, text):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


class DirectoryTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="muster-config-")
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)

    def path(self, name):
        return os.path.join(self.directory, name)

    def settings(self, **overrides):
        """Command-line arguments that configure a master. In `overrides`, "__" means ".", and None omits a property."""
        properties = {
            "IceGrid.InstanceName": "ConfigGrid",
            "IceGrid.Registry.Client.Endpoints": f"tcp -h 127.0.0.1 -p {free_port()}",
            "IceGrid.Registry.Server.Endpoints": "tcp -h 127.0.0.1",
            "IceGrid.Registry.Internal.Endpoints": "tcp -h 127.0.0.1",
            "IceGrid.Registry.LMDB.Path": self.path("db"),
            "IceGrid.Registry.Discovery.Enabled": "0",
            **{name.replace("__", "."): value for name, value in overrides.items()},
        }
        return [f"--{name}={value}" for name, value in properties.items() if value is not None]

    def assert_refused(self, result, *parts):
        """Expects exit code 1, nothing on stdout, and one line on stderr that contains all `parts`."""
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertEqual(result.stdout, "")
        self.assertEqual(len(result.stderr.splitlines()), 1, result.stderr)
        for part in parts:
            self.assertIn(part, result.stderr)


class BadValuesTest(DirectoryTest):
    def check_refused(self, name, value, *parts):
        with self.subTest(f"{name}={value}"):
            self.assert_refused(run(*self.settings(**{name: value})), name, *parts)
            self.assertFalse(os.path.exists(self.path("db")), "the database was opened too early")

    def test_each_bad_value_gets_one_error_line_that_names_the_property(self):
        registry = "IceGrid.Registry"
        for adapter in ("Client", "Server", "Internal"):
            self.check_refused(f"{registry}.{adapter}.Endpoints", None)
            self.check_refused(f"{registry}.{adapter}.Endpoints", "tcp -p abc", "abc")
            self.check_refused(f"{registry}.{adapter}.Endpoints", "tcp -p 70000", "70000")
            self.check_refused(f"{registry}.{adapter}.Endpoints", "carrier-pigeon -h 127.0.0.1", "carrier-pigeon")
        self.check_refused(f"{registry}.SessionTimeout", "soon", "soon")
        self.check_refused(f"{registry}.ReplicaSessionTimeout", "-1", "-1")
        self.check_refused(f"{registry}.DynamicRegistration", "maybe", "maybe")
        self.check_refused(f"{registry}.LMDB.MapSize", "12MB", "12MB")
        self.check_refused("Muster.Registry.LMDB.MapSizeMax", "0", "0")
        self.check_refused(f"{registry}.Discovery.Port", "65536", "65536")
        self.check_refused("Muster.Registry.ReplicationTimeout", "-1", "-1")
        self.check_refused("Muster.Registry.Http.Endpoint", "127.0.0.1:http", "http")
        self.check_refused("Muster.Log.Level", "chatty", "chatty")

    def test_a_misspelt_property_is_refused_with_the_nearest_known_one(self):
        self.check_refused("IceGrid.Registry.DynamicRegistartion", "1",
                           "did you mean IceGrid.Registry.DynamicRegistration?")

    def test_an_unsupported_property_causes_a_warning(self):
        replica = self.enterContext(Grid()).add("Master")
        replica.start(**{"IceGrid.Registry.Trace.Patch": "1"})
        self.assertIn("IceGrid.Registry.Trace.Patch", replica.log())

    def test_a_database_path_that_is_unset_or_has_no_parent_directory_is_refused(self):
        self.assert_refused(run(*self.settings(IceGrid__Registry__LMDB__Path=None)), "IceGrid.Registry.LMDB.Path")
        self.assert_refused(run(*self.settings(IceGrid__Registry__LMDB__Path=self.path("no/such/parent"))),
                            "IceGrid.Registry.LMDB.Path", self.path("no/such"))

    def test_an_unreadable_configuration_file_is_named_in_the_error(self):
        self.assert_refused(run(f"--Ice.Config={self.path('nowhere')}"), self.path("nowhere"))

    def test_an_unknown_option_is_named(self):
        self.assert_refused(run("--bogus", *self.settings()), "--bogus")

    def test_a_missing_or_broken_password_file_is_refused_before_anything_opens(self):
        broken = write(self.path("passwords"), "alice $5$abc$def\nbob\n")
        for name in ("IceGrid.Registry.CryptPasswords", "IceGrid.Registry.AdminCryptPasswords"):
            self.check_refused(name, broken, broken, "line 2", "expected")
            self.check_refused(name, self.path("nowhere"), self.path("nowhere"), "expected")

    def test_a_missing_or_broken_account_file_is_refused_before_anything_opens(self):
        broken = write(self.path("accounts"), "web alice\njobs\n")
        self.check_refused("IceGrid.Registry.UserAccounts", broken, broken, "line 2", "expected")
        self.check_refused("IceGrid.Registry.UserAccounts", self.path("nowhere"), self.path("nowhere"), "expected")

    def test_an_unknown_host_is_refused_before_anything_opens(self):
        host = "nowhere..invalid"  # This is not a valid host name, so no DNS query is sent.
        self.check_refused("Muster.Registry.Http.Endpoint", f"{host}:9000", host, "use an address")
        self.check_refused("IceGrid.Registry.Client.Endpoints", f"tcp -h {host}", host, "use an address")
        self.check_refused("IceGrid.Registry.Discovery.Address", "not an address", "expected")
        self.check_refused("IceGrid.Registry.Discovery.Address", host, "expected")

    def test_unusable_tls_properties_are_refused_before_anything_opens(self):
        authority = Authority(self.directory, "ours")
        tls = authority.issue("Master")
        other_key = authority.issue("other")["IceSSL.KeyFile"]
        encrypted_key = Authority.encrypt(tls["IceSSL.KeyFile"], "right")
        text_file = write(self.path("text"), "this is no certificate\n")
        missing = self.path("nowhere")
        for name, value, extra in (
                ("IceSSL.CertFile", missing, {}),
                ("IceSSL.CertFile", text_file, {}),
                ("IceSSL.CertFile", os.path.basename(tls["IceSSL.CertFile"]), {"IceSSL.DefaultDir": missing}),
                ("IceSSL.KeyFile", missing, {}),
                ("IceSSL.KeyFile", other_key, {}),
                ("IceSSL.KeyFile", encrypted_key, {"IceSSL.Password": "a wrong one"}),
                ("IceSSL.CAs", missing, {}),
                ("IceSSL.CAs", text_file, {}),
        ):
            with self.subTest(f"{name}={value}"):
                properties = {**tls, **extra, name: value}
                result = run(*self.settings(**properties))
                self.assert_refused(result, f"{name}={value}", "; expected ", *extra.keys())
                self.assertNotIn("a wrong one", result.stderr)
                self.assertFalse(os.path.exists(self.path("db")), "the database was opened too early")
        self.check_refused("IceSSL.VerifyPeer", "7", "7")

    def test_an_encrypted_key_is_refused_if_there_is_no_password_and_no_terminal_to_ask_for_one(self):
        tls = Authority(self.directory, "ours").issue("Master")
        encrypted_key = os.path.basename(Authority.encrypt(tls["IceSSL.KeyFile"], "right"))
        folder = os.path.dirname(tls["IceSSL.KeyFile"])
        tls.update({"IceSSL.KeyFile": encrypted_key, "IceSSL.DefaultDir": folder})
        ping_options = ["--locator", "X/Locator:ssl -h 127.0.0.1 -p 1"]
        for verb, arguments in (("registry", self.settings(**tls)),
                                ("ping", [*ping_options, *(f"--{name}={value}" for name, value in tls.items())])):
            # A process in a new session has no terminal.
            result = subprocess.run([MUSTER, verb, *arguments], capture_output=True, text=True, timeout=WAIT_MAX_S,
                                    check=False, start_new_session=True, stdin=subprocess.DEVNULL)
            self.assert_refused(result, f"IceSSL.KeyFile={encrypted_key}", "IceSSL.Password is not set; set it to")
        self.assertFalse(os.path.exists(self.path("db")), "the database was opened too early")

    def test_properties_of_ice_itself_are_checked_too(self):
        self.check_refused("Ice.Admin.Endpoints", "tcp -p abc", "abc", "expected")
        self.check_refused("Ice.LogFile", self.path("no/such/log"), self.path("no/such"), "expected")
        self.assertFalse(os.path.exists(self.path("no")))

    def test_a_port_in_use_is_named(self):
        port_owner = self.enterContext(Grid()).add("Master").start()
        result = run(*self.settings(IceGrid__Registry__Client__Endpoints=port_owner.client_endpoint))
        self.assertEqual(result.returncode, 1)
        self.assertIn(str(port_owner.client_port), result.stderr)
        for name in ("IceGrid.Registry.Internal.Endpoints", "Ice.Admin.Endpoints"):
            result = run(*self.settings(**{name: port_owner.client_endpoint, "Ice.Admin.InstanceName": "admin"}))
            self.assert_refused(result, f"{name}={port_owner.client_endpoint}", "in use")
        result = run(*self.settings(Muster__Registry__Http__Endpoint=str(port_owner.client_port)))
        self.assert_refused(result, "Muster.Registry.Http.Endpoint", str(port_owner.client_port), "in use")

    def test_a_database_that_another_process_owns_is_left_alone(self):
        owner = self.enterContext(Grid()).add("Master").start()
        result = run(*self.settings(IceGrid__Registry__LMDB__Path=owner.database))
        self.assertEqual(result.returncode, 1)
        self.assertIn(owner.database, result.stderr)
        self.assertIn(str(owner.process.pid), result.stderr)
        self.assertTrue(owner.is_running())


class SlaveTest(DirectoryTest):
    def test_a_slave_without_a_locator_is_refused(self):
        self.assert_refused(run(*self.settings(IceGrid__Registry__ReplicaName="Replica1")), "Ice.Default.Locator")

    def test_a_slave_with_the_locator_of_another_instance_is_refused(self):
        self.assert_refused(run(*self.settings(IceGrid__Registry__ReplicaName="Replica1",
                                               Ice__Default__Locator="Other/Locator:tcp -h 127.0.0.1 -p 1")),
                            "ConfigGrid", "Other")

    def test_copying_from_itself_or_from_an_unknown_replica_is_refused(self):
        arguments = self.settings(IceGrid__Registry__ReplicaName="Replica1",
                                  Ice__Default__Locator=f"ConfigGrid/Locator:tcp -h 127.0.0.1 -p {free_port()}")
        self.assert_refused(run("--initdb-from-replica", "Replica1", *arguments), "Replica1")
        self.assert_refused(run("--initdb-from-replica", *arguments), "--initdb-from-replica")
        result = run("--initdb-from-replica", "zz", *arguments)
        self.assertEqual(result.returncode, 1)
        self.assertIn("zz", result.stderr)


MASTER_SAMPLE = """\
IceGrid.InstanceName=DemoIceGrid
IceGrid.Registry.Client.Endpoints=tcp -p 12000
IceGrid.Registry.Server.Endpoints=tcp
IceGrid.Registry.Internal.Endpoints=tcp
IceGrid.Registry.LMDB.Path=db/master
"""

SLAVE_SAMPLE = """\
Ice.Default.Locator=DemoIceGrid/Locator:default -p 12000
IceGrid.Registry.Client.Endpoints=default -p 12001
IceGrid.Registry.Server.Endpoints=default
IceGrid.Registry.Internal.Endpoints=default
IceGrid.Registry.LMDB.Path=db/replica1
IceGrid.Registry.ReplicaName=Replica1
"""


class SampleConfigurationTest(DirectoryTest):
    """Runs the sample master and slave configurations from Ice's manual, with the ports replaced by free ones."""

    def start(self, name, text, *options):
        path = write(self.path(name), text)
        return self.enterContext(RunningRegistry(f"--Ice.Config={path}", "--nowarn", *options, cwd=self.directory))

    def answers(self, port, replica):
        with communicator(f"DemoIceGrid/Locator:tcp -h 127.0.0.1 -p {port}") as client:
            suffix = "" if replica == "Master" else f"-{replica}"
            registry = client.stringToProxy(f"DemoIceGrid/Registry{suffix}")
            registry.ice_ping()
            return IceGrid.RegistryPrx.checkedCast(registry)

    def check_master_and_slave(self, master_text, slave_text, *options):
        ports = {"12000": str(free_port()), "12001": str(free_port())}
        # One pass replaces both ports, because a free port may be a port of the samples.
        master_text, slave_text = (re.sub(r"(?<=-p )\d+", lambda match: ports[match[0]], text)
                                   for text in (master_text, slave_text))
        # The registry creates the database's directory, but not its parent.
        os.mkdir(self.path("db"))
        self.start("master.conf", master_text, *options)
        self.start("replica1.conf", slave_text, *options)
        wait_until(lambda: self.answers(ports["12000"], "Master"), "the master answers")
        wait_until(lambda: self.answers(ports["12001"], "Replica1"), "the slave answers")
        self.assertEqual(sorted(os.listdir(self.path("db"))), ["master", "replica1"])

        with communicator(f"DemoIceGrid/Locator:tcp -h 127.0.0.1 -p {ports['12001']}") as client:
            def has_all_endpoints():
                locator = client.getDefaultLocator().findObjectById(Ice.stringToIdentity("DemoIceGrid/Locator"))
                found_ports = {endpoint.getInfo().port for endpoint in locator.ice_getEndpoints()}
                return found_ports == {int(port) for port in ports.values()}
            wait_until(has_all_endpoints, "the slave's locator has the endpoints of both replicas")

    def test_both_work_with_endpoints_without_a_host(self):
        self.check_master_and_slave(MASTER_SAMPLE, SLAVE_SAMPLE)

    def test_both_work_on_loopback(self):
        self.check_master_and_slave(MASTER_SAMPLE, SLAVE_SAMPLE, "--Ice.Default.Host=127.0.0.1")


class UserAccountsTest(DirectoryTest):
    def test_master_and_slave_answer_from_their_files(self):
        accounts = write(self.path("accounts"), "web alice\njobs CN=Bob Doe, O=Shop  # by his certificate\n")
        grid = self.enterContext(Grid())
        master = grid.add("Master").start(**{"IceGrid.Registry.UserAccounts": accounts})
        slave = grid.add("slave1").start(**{"IceGrid.Registry.UserAccounts": write(self.path("others"), "web carol\n")})
        wait_active_slaves(master, 1)
        client = self.enterContext(communicator(grid.locator))
        for name, expected, unknown_users in (
                ("RegistryUserAccountMapper", {"alice": "web", "CN=Bob Doe, O=Shop": "jobs"}, ("web", "carol", "")),
                ("RegistryUserAccountMapper-slave1", {"carol": "web"}, ("alice",))):
            mapper = IceGrid.UserAccountMapperPrx.checkedCast(client.stringToProxy(f"{INSTANCE}/{name}"))
            self.assertEqual({user: mapper.getUserAccount(user) for user in expected}, expected)
            for user in unknown_users:
                with self.assertRaises(IceGrid.UserAccountNotFoundException):
                    mapper.getUserAccount(user)
        self.assertEqual(slave.log().count("configuration_warning"), 0)

    def test_without_an_account_file_there_is_no_user_account_mapper(self):
        master = self.enterContext(Grid()).add("Master").start()
        client = self.enterContext(communicator(master.grid.locator))
        with self.assertRaises(Ice.NotRegisteredException):
            client.stringToProxy(f"{INSTANCE}/RegistryUserAccountMapper").ice_ping()


class TraceReplicaTest(unittest.TestCase):
    def test_level_2_logs_requests_for_a_session_and_level_3_adds_keep_alives(self):
        grid = self.enterContext(Grid())
        master = grid.add("Master").start(**{"IceGrid.Registry.Trace.Replica": "3"})
        slave = grid.add("slave1").start(**{"IceGrid.Registry.Trace.Replica": "2"})
        wait_active_slaves(master, 1)
        master.wait_log("keeps the session alive")
        for text in ("asks for a session", "gives a session"):
            master.wait_log(text)
            slave.wait_log(text)
        self.assertNotIn("keeps the session alive", slave.log())


class CommandLineTest(DirectoryTest):
    def test_help_and_version_succeed(self):
        for option in ("-h", "--help"):
            result = run(option)
            self.assertEqual((result.returncode, result.stderr), (0, ""))
            for word in ("--initdb-from-replica", "--readonly", "--nowarn", "--force", "--daemon", "--pidfile",
                         "--noclose", "--nochdir", "--version"):
                self.assertIn(word, result.stdout)
        versions = {run(option).stdout for option in ("-v", "--version")}
        self.assertEqual(len(versions), 1)
        self.assertRegex(versions.pop(), r"^\S*.*\d+\.\d+")
        result = run(program=(MUSTER, "--help"))
        self.assertEqual(result.returncode, 0)
        for verb in ("registry", "db"):
            self.assertIn(verb, result.stdout)

    def test_a_link_named_icegridregistry_is_the_registry(self):
        link = self.path(STOCK_REGISTRY)
        os.symlink(MUSTER, link)
        self.assertEqual(run("--version", program=(link,)).stdout, run("--version").stdout)
        self.assert_refused(run(program=(link,)), "IceGrid.Registry.Client.Endpoints")
        port = free_port()
        arguments = self.settings(IceGrid__Registry__Client__Endpoints=f"tcp -h 127.0.0.1 -p {port}")
        self.enterContext(RunningRegistry(*arguments, program=(link,), cwd=self.directory))
        with communicator(f"ConfigGrid/Locator:tcp -h 127.0.0.1 -p {port}") as client:
            wait_until(lambda: client.getDefaultLocator().ice_ids(), "it answers")
            self.assertIn("::IceGrid::Locator", client.getDefaultLocator().ice_ids())

    def test_a_daemon_serves_when_the_command_returns_and_removes_its_pid_file_at_exit(self):
        port = free_port()
        pid_file = self.path("pid")
        result = run("--daemon", "--pidfile", pid_file,
                     *self.settings(IceGrid__Registry__Client__Endpoints=f"tcp -h 127.0.0.1 -p {port}",
                                    Ice__LogFile=self.path("log")))
        self.assertEqual((result.returncode, result.stdout, result.stderr), (0, "", ""))
        with open(pid_file, encoding="utf-8") as file:
            pid = int(file.read())
        try:
            with communicator(f"ConfigGrid/Locator:tcp -h 127.0.0.1 -p {port}", Ice__RetryIntervals="-1") as client:
                client.getDefaultLocator().ice_ping()
        finally:
            os.kill(pid, signal.SIGTERM)
        wait_until(lambda: not os.path.exists(pid_file), "the pid file is removed")

    def test_a_daemon_started_without_standard_streams_serves_and_ends(self):
        pid_file = self.path("pid")
        command = [MUSTER, "registry", "--daemon", "--pidfile", pid_file, *self.settings(Ice__LogFile=self.path("log"))]
        result = subprocess.run(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", *command], timeout=WAIT_MAX_S, check=False)
        self.assertEqual(result.returncode, 0)
        with open(pid_file, encoding="utf-8") as file:
            os.kill(int(file.read()), signal.SIGTERM)
        wait_until(lambda: not os.path.exists(pid_file), "the pid file is removed")

    def test_a_second_daemon_that_is_refused_does_not_change_the_pid_file_of_the_first(self):
        pid_file = self.path("pid")
        arguments = ["--daemon", "--pidfile", pid_file, *self.settings(Ice__LogFile=self.path("log"))]
        self.assertEqual(run(*arguments).returncode, 0)
        with open(pid_file, encoding="utf-8") as file:
            pid = int(file.read())
        try:
            self.assert_refused(run(*arguments), f"process {pid}")
            with open(pid_file, encoding="utf-8") as file:
                self.assertEqual(int(file.read()), pid)
        finally:
            os.kill(pid, signal.SIGTERM)
        wait_until(lambda: not os.path.exists(pid_file), "the pid file is removed")

    def test_a_daemon_that_cannot_start_reports_the_error_to_the_caller(self):
        result = run("--daemon", *self.settings(IceGrid__Registry__Client__Endpoints="tcp -h 127.0.0.1 -p abc"))
        self.assert_refused(result, "IceGrid.Registry.Client.Endpoints")
        port_owner = self.enterContext(Grid()).add("Master").start()
        result = run("--daemon", *self.settings(IceGrid__Registry__Client__Endpoints=port_owner.client_endpoint,
                                                Ice__LogFile=self.path("log")))
        self.assert_refused(result, str(port_owner.client_port))
        result = run("--daemon", *self.settings(IceGrid__Registry__Internal__Endpoints=port_owner.client_endpoint))
        self.assert_refused(result, str(port_owner.client_port))
        result = run("--daemon", "--pidfile", self.path("no/such/pid"), *self.settings())
        self.assert_refused(result, self.path("no/such/pid"))


class ExitStatusTest(DirectoryTest):
    """The exit status is 0 for success, 1 for a failure and 2 for wrong usage. Each error is one line on stderr."""

    def assert_exit(self, status, *arguments, error_text=""):
        with self.subTest(" ".join(arguments)):
            result = run(*arguments, program=(MUSTER,))
            self.assertEqual(result.returncode, status, result.stderr)
            if status == 0:
                self.assertEqual(result.stderr, "")
            else:
                self.assertEqual(len(result.stderr.splitlines()), 1, result.stderr)
                self.assertTrue(result.stderr.startswith("muster"), result.stderr)
            self.assertIn(error_text, result.stderr)

    def test_wrong_usage_of_a_tool_exits_with_2(self):
        ping = ["ping", "--locator", f"X/Locator:tcp -h 127.0.0.1 -p {free_port()}"]
        for arguments in (["nope"], ["--bogus"], ["db", "nope"], ["db", "backup", "a"], ["db", "stat"],
                          ["db", "stat", "a", "b"], ["db", "check", "--bogus", "a"], ["db", "diverged"],
                          [*ping, "--bogus"], [*ping, "--timeout", "0"]):
            self.assert_exit(2, *arguments, error_text=arguments[0])
        self.assert_exit(2, "ping", "--locator", "a b c", error_text="'a b c'")
        self.assert_exit(2, "ping", "--locator", "X/Locator", error_text="no endpoint")
        self.assert_exit(2, "ping", "--Ice.Config=/dev/null", error_text="Ice.Default.Locator")

    def test_the_exit_status_reports_output_that_cannot_be_written(self):
        for arguments, redirection in ((["registry", "--foo"], "2>&-"), (["registry", "--foo"], "2>/dev/full"),
                                       (["registry", "--list-properties"], ">/dev/full"), (["--help"], ">&-")):
            with self.subTest(f"{arguments} {redirection}"):
                result = subprocess.run(["sh", "-c", f'exec "$@" {redirection}', "sh", MUSTER, *arguments],
                                        capture_output=True, timeout=WAIT_MAX_S, check=False)
                self.assertEqual(result.returncode, 1, result.stderr)

    def test_a_command_that_fails_exits_with_1_and_names_the_cause(self):
        missing = self.path("nowhere")
        for verb in ("stat", "check", "diverged"):
            self.assert_exit(1, "db", verb, missing, error_text=missing)
        self.assert_exit(1, "db", "backup", missing, self.path("copy"), error_text=missing)
        self.assert_exit(1, "db", "restore", missing, self.path("copy"), error_text=missing)
        unreachable = ["--locator", f"X/Locator:ssl -h 127.0.0.1 -p {free_port()}"]
        self.assert_exit(1, "ping", *unreachable, f"--Ice.Config={missing}", error_text=missing)
        self.assert_exit(1, "ping", *unreachable, f"--IceSSL.CAs={missing}", error_text=f"IceSSL.CAs={missing}")

    def test_a_daemon_exits_with_1_for_bad_arguments(self):
        for verb in ("registry", "node", "receptionist"):
            self.assert_exit(1, verb, "--bogus", error_text="--bogus")
            self.assert_exit(1, verb, "odd", error_text="odd")
            self.assert_exit(1, verb, error_text="not set")

    def test_every_kind_of_help_exits_with_0(self):
        for arguments in ([], ["--help"], ["--version"], ["db"], ["db", "stat", "--help"], ["ping", "--help"],
                          ["registry", "--list-properties"], ["receptionist", "--help"]):
            self.assert_exit(0, *arguments)

    def test_ping_reports_each_endpoint_and_fails_if_one_does_not_answer(self):
        replica = self.enterContext(Grid()).add("Master").start()
        locator = replica.grid.locator_of(replica)

        def ping(*arguments):
            return run("ping", "--timeout", str(WAIT_MAX_S / 2), *arguments, program=(MUSTER,))
        for options in (["--locator", locator], [f"--Ice.Default.Locator={locator}"]):
            result = ping(*options)
            self.assertEqual((result.returncode, result.stderr), (0, ""))
            self.assertRegex(result.stdout, rf"-p {replica.client_port} .*: up, TestGrid/Registry ")
        closed_port = free_port()
        result = ping("--locator", f"{locator}:tcp -h 127.0.0.1 -p {closed_port}")
        self.assertEqual((result.returncode, result.stderr), (1, ""))
        up_line, down_line = result.stdout.splitlines()
        self.assertRegex(up_line, rf"-p {replica.client_port} .*: up, ")
        self.assertRegex(down_line, rf"-p {closed_port} .*: no answer: .*refused")


class StockDatabaseTest(DirectoryTest):
    def make_stock_database(self):
        """Runs Ice's own icegridregistry once. Returns the content of its database file."""
        os.mkdir(self.path("stock"))
        port = free_port()
        arguments = self.settings(IceGrid__Registry__LMDB__Path=self.path("stock"),
                                  IceGrid__Registry__Client__Endpoints=f"tcp -h 127.0.0.1 -p {port}")
        with RunningRegistry(*arguments, program=(STOCK_REGISTRY,), cwd=self.directory), \
                communicator(f"ConfigGrid/Locator:tcp -h 127.0.0.1 -p {port}") as client:
            wait_until(lambda: client.getDefaultLocator().ice_ids(), "the stock registry answers")
        with open(os.path.join(self.path("stock"), "data.mdb"), "rb") as file:
            return file.read()

    def test_a_stock_database_is_refused_with_a_reason_and_stays_unchanged(self):
        before = self.make_stock_database()
        result = run(*self.settings(IceGrid__Registry__LMDB__Path=self.path("stock")))
        self.assertEqual(result.returncode, 1)
        self.assertIn("holds the database of a stock icegridregistry", result.stderr)
        self.assertIn(self.path("stock"), result.stderr)
        with open(os.path.join(self.path("stock"), "data.mdb"), "rb") as file:
            self.assertEqual(file.read(), before)


if __name__ == "__main__":
    unittest.main()
