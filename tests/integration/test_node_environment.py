"""The configuration, arguments, environment, files and user that a node gives to a server."""

import os
import pwd
import unittest

import Ice
from support.descriptors import SCRATCH, adapter, group, icebox, script, server, service
from support.ice_client import IceGrid, communicator
from support.node_test import NodeTest
from support.privileges import IS_ROOT, also_as_root

# The account under which the node may run a server. A node without root privileges can use only its own account.
ACCOUNT = "daemon" if IS_ROOT else pwd.getpwuid(os.geteuid()).pw_name


class ConfigurationTest(NodeTest):
    def test_the_file_has_the_properties_of_descriptor_and_node(self) -> None:
        self.start_grid(has_slave=True, IceGrid__Node__PropertiesOverride='Both=node Quoted="two words"')
        # The empty value unsets Test.Journal, which the helper `server()` sets by default.
        self.deploy(server("a", {"Own": "${application}/${node}", "Both": "descriptor", "Test.Journal": ""},
                           adapters=[adapter(replicaGroupId="group")]), groups=[group()])
        self.assertEqual(self.node.server_properties("a"), {
            "Ice.Admin.ServerId": "a", "Ice.Admin.Endpoints": "tcp -h localhost", "Ice.ProgramName": "a",
            "Ice.Default.Locator": self.grid.locator, "Hello.Endpoints": "default -h 127.0.0.1",
            "Hello.AdapterId": "a.Hello", "Hello.ReplicaGroupId": "group",
            "Own": "app/node1", "Both": "node", "Quoted": "two words"})

    def test_a_descriptor_may_set_the_locator_and_the_admin_endpoints(self) -> None:
        self.start_grid(has_slave=True)
        settings = {"Ice.Default.Locator": self.grid.locator_of(self.slave), "Ice.Admin.Endpoints": "tcp -h 127.0.0.1"}
        self.deploy(server("a", settings), server("b", {"Ice.Admin.Enabled": "0"}))
        for name, value in settings.items():
            self.assertEqual(self.ask("a.Hello", self.master, property_name=name), value)
        self.assertNotIn("Ice.Admin.Endpoints", self.node.server_properties("b"))

    def test_special_characters_reach_the_server_unchanged(self) -> None:
        self.start_grid()
        properties = {"a b": "  padded  ", "a=b": "x=y", "a#b": "no # comment", "path": r"\\host\share", "ü": "日本"}
        self.deploy(server("a", properties))
        self.assertEqual({name: self.ask("a.Hello", property_name=name) for name in properties}, properties)

    def test_variables_and_node_info_describe_the_machine(self) -> None:
        self.start_grid(IceGrid__Node__ProcessorSocketCount=7, IceGrid__Node__Data="data")
        system = os.uname()
        facts = {"os": system.sysname, "hostname": system.nodename, "release": system.release,
                 "version": system.version, "machine": system.machine}
        self.deploy(server("a", {name: "${node.%s}" % name for name in [*facts, "data"]}))
        info = self.admin.getNodeInfo("node1")
        for name, value in facts.items():
            self.assertEqual((self.ask("a.Hello", property_name=name), getattr(info, name)), (value, value))
        self.assertEqual({self.ask("a.Hello", property_name="data"), info.dataDir}, {str(self.node.data)})
        self.assertEqual(info.nProcessors, os.cpu_count())
        self.assertEqual(self.admin.getNodeProcessorSocketCount("node1"), 7)
        self.assertAlmostEqual(self.admin.getNodeLoad("node1").avg15, os.getloadavg()[2], delta=0.5)

    def test_each_service_of_an_icebox_has_its_own_file(self) -> None:
        self.start_grid(IceGrid__Node__PropertiesOverride="Everywhere=1")
        self.deploy(icebox("box", [service(name, {"Data": "${service.data}"}) for name in ("Z", "A")]))
        self.assertEqual(self.node.server_properties("box")["IceBox.LoadOrder"].split(), ["Z", "A"])
        for name in ("Z", "A"):
            data = self.node.server_directory("box") / f"data_{name}"
            self.assertEqual(self.ask(f"box.{name}", property_name="Data"), str(data))
            self.assertTrue(data.is_dir())
            properties = self.node.server_properties("box", f"config_{name}")
            self.assertEqual((properties["Everywhere"], properties["Ice.Default.Locator"]), ("1", self.grid.locator))

    def test_services_may_share_a_communicator(self) -> None:
        self.start_grid()
        self.deploy(icebox("box", [service("A"), service("B", {"Of.B": "b"}, adapters=[])], {
            "IceBox.UseSharedCommunicator.A": "1", "IceBox.UseSharedCommunicator.B": "1"}))
        self.assertEqual(self.ask("box.A", property_name="Of.B"), "b")


class ScriptTest(NodeTest):
    def output_of(self, text: str, *arguments: str, **descriptor_fields: object) -> list[str]:
        """Runs the shell script `text` as the server `a`, and returns the lines that it prints."""
        output = self.grid.scratch / "output"
        output.unlink(missing_ok=True)
        self.deploy(script("a", f"({text}) >{output}", *arguments, **descriptor_fields))
        self.admin.startServer("a")
        self.admin.removeApplication("app")
        return output.read_text().splitlines()


class ProcessTest(ScriptTest):
    def test_the_options_of_the_descriptor_come_before_the_ice_config_argument(self) -> None:
        self.start_grid()
        self.assertEqual(self.output_of('printf "%s\\n" "$@"', "two words", "--${server}"),
                         ["two words", "--a", f"--Ice.Config={self.node.server_directory('a')}/config/config"])

    def test_the_environment_is_that_of_the_node_with_expanded_additions(self) -> None:
        self.start_grid(env={"KEPT": "kept", "LIST": "old"})
        self.assertEqual(self.output_of("printenv KEPT LIST NEW", envs=["LIST=new:$LIST", "NEW=$KEPT/$UNSET/a=b"]),
                         ["kept", "new:old", "kept//a=b"])

    def test_a_server_does_not_take_the_nodes_journal_for_its_own(self) -> None:
        self.start_grid(env={"JOURNAL_STREAM": "8:1", "INVOCATION_ID": "a", "KEPT": "kept"})
        self.assertEqual(self.output_of("printenv JOURNAL_STREAM INVOCATION_ID KEPT"), ["kept"])

    def test_the_working_directory_is_that_of_the_descriptor_or_of_the_node(self) -> None:
        self.start_grid()
        self.assertEqual(self.output_of("pwd -P", pwd=SCRATCH), [str(self.grid.scratch)])
        self.assertEqual(self.output_of("pwd -P"), [self.node.directory])

    def test_a_server_inherits_no_open_file_and_no_signal_setting(self) -> None:
        # The node starts with SIGUSR1 ignored and with file descriptor 7 open.
        self.start_grid(prefix=["sh", "-c", 'trap "" USR1; exec "$@" 7</dev/null', "sh"])
        # File descriptor 3 is the directory that ls itself has opened.
        self.assertEqual(self.output_of("ls /proc/self/fd"), ["0", "1", "2", "3"])
        # This server runs without a shell, because a shell would reset the blocked signals.
        self.deploy(server("b", exe="grep", options=["-sE", "^Sig(Blk|Ign)", "--", "/proc/self/status"]))
        self.start_failure("b")  # the start fails because grep exits without activating the server's adapter
        self.assertRegex(self.node.log(), r"SigBlk:\s0+\n.*SigIgn:\s0+\n")

    def test_output_goes_to_files_of_the_server(self) -> None:
        self.start_grid(IceGrid__Node__Output=self.grid.scratch)
        # The server's Ice run time redirects the output to the files. The `verbose` properties make Ice print the
        # process id to standard output, and a trace to standard error.
        verbose = {"Ice.PrintProcessId": "1", "Ice.Trace.Network": "1"}
        self.deploy(server("apart", verbose), server("joined", verbose))
        self.admin.startServer("apart")
        self.assertEqual(int((self.grid.scratch / "apart.out").read_text()), self.admin.getServerPid("apart"))
        self.assertIn("Network", (self.grid.scratch / "apart.err").read_text())
        self.node.stop()
        self.node.start(IceGrid__Node__Output=self.grid.scratch, IceGrid__Node__RedirectErrToOut=1)
        self.admin.startServer("joined")
        self.assertIn("Network", (self.grid.scratch / "joined.out").read_text())
        self.assertFalse((self.grid.scratch / "joined.err").exists())


class Mapper(IceGrid.UserAccountMapper):
    def getUserAccount(self, user: str, current: Ice.Current) -> str:
        if user != "alice":
            raise IceGrid.UserAccountNotFoundException()
        return ACCOUNT


class UserTest(ScriptTest):
    def refusal_reason(self, user: str) -> str:
        with self.assertRaises((IceGrid.DeploymentException, IceGrid.ServerStartException)) as raised:
            self.output_of("true", user=user)
        self.assertEqual(self.grid.journal("a"), [])
        if self.admin.getAllApplicationNames():
            self.admin.removeApplication("app")
        return raised.exception.reason

    def check_mapping(self) -> None:
        self.assertIn("stranger", self.refusal_reason("stranger"))
        self.assertEqual(self.output_of("id -un", user="alice"), [ACCOUNT])

    def accounts_file(self, user: str = "alice") -> str:
        file = self.grid.scratch / "accounts"
        file.write_text(f"# account, user\n{ACCOUNT} {user}\n")
        return str(file)

    @also_as_root
    def test_a_server_has_the_groups_of_its_user_and_may_write_its_data(self) -> None:
        # If the test runs as root, the node gets the extra group 4242, which its servers must not inherit.
        self.start_grid(prefix=["setpriv", "--groups=4242"] if IS_ROOT else [])
        for user, expected in ((ACCOUNT, ACCOUNT), ("", "nobody" if IS_ROOT else ACCOUNT)):
            name, groups = self.output_of("touch ${server.data}/file && id -un && id -G", user=user)
            gids = os.getgrouplist(name, pwd.getpwnam(name).pw_gid) if IS_ROOT else [os.getgid(), *os.getgroups()]
            self.assertEqual((name, set(map(int, groups.split()))), (expected, set(gids)))

    def test_the_error_for_an_unknown_user_names_the_user(self) -> None:
        self.start_grid()
        self.assertIn("no-such-user", self.refusal_reason("no-such-user"))

    @also_as_root
    def test_only_a_root_node_that_allows_it_runs_a_server_as_root(self) -> None:
        self.start_grid()
        self.assertIn("root", self.refusal_reason("root"))
        self.node.stop()
        self.node.start(IceGrid__Node__AllowRunningServersAsRoot=1)
        if IS_ROOT:
            self.assertEqual(self.output_of("id -un", user="root"), ["root"])
        else:
            self.assertIn("root", self.refusal_reason("root"))

    @also_as_root
    def test_a_file_of_the_node_maps_users_to_accounts(self) -> None:
        self.start_grid(IceGrid__Node__UserAccounts=self.accounts_file())
        self.check_mapping()

    @also_as_root
    def test_a_node_that_allows_root_still_maps_the_default_user(self) -> None:
        # If the node runs as root, a server without a `user` gets the user "nobody", even if servers may run as root.
        self.start_grid(IceGrid__Node__UserAccounts=self.accounts_file("nobody"),
                        IceGrid__Node__AllowRunningServersAsRoot=1)
        self.assertEqual(self.output_of("id -un"), [ACCOUNT])

    def test_a_file_of_the_registry_maps_users_to_accounts(self) -> None:
        self.grid.properties["IceGrid.Registry.UserAccounts"] = self.accounts_file()
        self.start_grid(IceGrid__Node__UserAccountMapper=f"{self.grid.instance}/RegistryUserAccountMapper")
        self.check_mapping()

    def test_an_object_maps_users_to_accounts(self) -> None:
        mapper_adapter = self.enterContext(communicator()).createObjectAdapterWithEndpoints(
            "Mapper", "tcp -h 127.0.0.1")
        mapper_adapter.activate()
        self.start_grid(IceGrid__Node__UserAccountMapper=mapper_adapter.addWithUUID(Mapper()))
        self.check_mapping()


if __name__ == "__main__":
    unittest.main()
