"""Features that the registry and the node share: configuration files, log, output, user and pid file."""

import contextlib
import os
import pwd
import signal
import subprocess
import unittest
from collections.abc import Iterator
from pathlib import Path

from support import objects
from support.certificates import Authority
from support.commands import muster, run
from support.grid import MUSTER, Member, wait_until
from support.nodes import NodeGrid, is_alive, processes_configured_in
from support.privileges import IS_ROOT, also_as_root


@contextlib.contextmanager
def writing_to_pipe(path: Path, text: str) -> Iterator[None]:
    """Runs a process that writes the text to a named pipe, as soon as the pipe has a reader."""
    with subprocess.Popen(["bash", "-c", 'printf %s "$1" >"$0"', path, text]) as writer:
        try:
            yield
        finally:
            writer.kill()


class DaemonCases:
    """The tests that run against both the registry and the node."""

    verb: str  # the subcommand of `muster`
    endpoints_property: str
    data_property: str  # the property that sets the data directory
    member: Member  # the daemon under test

    def setUp(self) -> None:
        self.grid = self.enterContext(NodeGrid())
        self.master = self.grid.add("Master")
        self.file = Path(self.grid.directory, "more.conf")
        self.pid_file = Path(self.grid.directory, "pid")
        self.errors = Path(self.grid.directory, "errors")
        self.addCleanup(self.kill_daemons)

    def kill_daemons(self) -> None:
        for pid in processes_configured_in(self.grid.directory):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def command(self, *lines: str) -> list[str]:
        """Writes `lines` to the extra configuration file `self.file`, in Windows style (byte order mark, CRLF).

        Returns the arguments of `muster` that start `self.member` with its usual configuration file and this one.
        """
        self.file.write_text("\r\n".join(lines), encoding="utf-8-sig")
        return [self.verb, f"--Ice.Config={self.member.write_configuration(self.member.configuration())},{self.file}"]

    def start(self, *lines: str, status: int = 0) -> str:
        return muster(*self.command(*lines), "--daemon", "--pidfile", self.pid_file, f"--Ice.StdErr={self.errors}",
                      status=status)

    def end(self, signal_number: signal.Signals = signal.SIGTERM) -> None:
        pid = int(self.pid_file.read_text())
        os.kill(pid, signal_number)
        wait_until(lambda: not is_alive(pid), "the daemon has ended")

    def test_each_line_without_effect_gets_a_warning_with_its_file_and_line(self) -> None:
        lines = {
            "IceGrid.Registry.RequireReplicaCertCN 1": "has no '='",
            "IceSSL.Password secret # =": "has no '='",
            "= 1": "no name",
            "IceGird.InstanceName=G": "did you mean IceGrid.InstanceName?",
            "export Ice.Trace.Retry=1": "has no effect",
            "Ice.Trace.Netwrok=1": "not a property of Ice",
            "Ice.Config=other": "no effect in a file",
            "Ice.LogFile.SizeMax=100": "does not go to Ice.LogFile",
            "Ice.SyslogFacility=LOG_LOCAL0": "does not go to syslog",
            "Ice.ServerIdleTime=1": "has no effect",
            "Ice.Trace.Retry=1": "sets it again",
            "Ice.Override.Secure=true": "not a whole number",
            "Ice.MessageSizeMax=10M": "not a whole number",
            "Ice.ThreadPool.Client.Serialize=0": "always uses 1",
            "IceLocatorDiscovery.Port=1": "is not loaded",
        }
        self.start(*lines, "", " # a comment", " Ice.Trace.Retry = 0")
        warnings = [line for line in self.errors.read_text().splitlines()
                    if "level=info" not in line and "warning: numeric property" not in line]
        self.assertEqual(len(warnings), len(lines), warnings)
        for number, cause in enumerate(lines.values(), 1):
            # Match "line 1:" and "line 1)", but not "line 10".
            places = [f"{self.file} line {number}{end}" for end in ":)"]
            self.assertIn(cause, "".join(line for line in warnings if any(place in line for place in places)))
        self.assertNotIn("secret", self.errors.read_text())

    def test_a_line_without_effect_gets_a_warning_even_if_the_file_is_a_pipe(self) -> None:
        script = f'exec "$@" --Ice.Config=<(cat $0; echo Ice.Override.Secure 1) --daemon --Ice.StdErr={self.errors}'
        file = self.member.write_configuration(self.member.configuration())
        result = run("bash", "-c", script, file, MUSTER, self.verb, "--pidfile", self.pid_file)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.end()
        self.assertRegex(self.errors.read_text(), r"/dev/fd/\d+ line \d+: .*Ice.Override.Secure.* has no '='")

    def test_a_pipe_is_read_even_if_its_path_is_a_prefix_of_an_earlier_path_in_ice_config(self) -> None:
        # The daemon copies a pipe's content, and replaces the pipe's path in Ice.Config with that of the copy. In
        # "more.conf.base,more.conf" it must replace the second "more.conf", not the first.
        os.mkfifo(self.file)
        earlier = Path(self.member.write_configuration(self.member.configuration())).rename(f"{self.file}.base")
        self.enterContext(writing_to_pipe(self.file, "Ice.Override.Secure 1\n"))
        muster(self.verb, f"--Ice.Config={earlier},{self.file}", "--daemon", "--pidfile", self.pid_file,
               f"--Ice.StdErr={self.errors}")
        self.end()
        self.assertIn(f"{self.file} line 1: ", self.errors.read_text())

    def test_a_refusal_names_the_cause_the_file_and_the_line(self) -> None:
        for line, cause in (
                (f'{self.endpoints_property}="tcp -h 127.0.0.1"', "takes the quotes literally"),
                (f"Ice.LogFile='{self.errors}'", "takes the quotes literally"),
                (f"{self.endpoints_property}=tcp -h ::1 -p 0", 'in quotes: -h "::1"'),
                (f"{self.endpoints_property}=tcp -h 0:0::1", 'in quotes: -h "0:0::1"'),
                ("Ice.Plugin.Mine=Missing:create", "remove the property, or build it"),
                ("Ice.Plugin.Mine=a:b", "remove the property, or build it"),
                ("Ice.LogFile.SizeMax=10MB", "number of bytes"),
                ("Ice.SyslogFacility=local0", "LOG_LOCAL0"),
                (f"Ice.StdOut={self.errors}/no/file", "existing directory"),
                ("Ice.ChangeUser=no-such-user", "unknown user")):
            with self.subTest(line):
                [refusal] = muster(*self.command(line), status=1).splitlines()
                self.assertIn(cause, refusal)
                self.assertIn(f"({self.file} line 1)", refusal)

    def test_a_directory_or_a_utf16_file_is_refused_as_configuration(self) -> None:
        self.assertIn("is a directory", muster(self.verb, f"--Ice.Config={self.grid.directory}", status=1))
        self.file.write_text("Ice.Trace.Retry=0\n", encoding="utf-16")
        self.assertIn("save it as UTF-8", muster(self.verb, f"--Ice.Config={self.file}", status=1))

    def test_a_file_with_cr_line_endings_is_not_mistaken_for_one_comment(self) -> None:
        self.assertIn("end with CR alone", self.start("# a comment\rIce.Override.Secure=1\r", status=1))

    def test_a_daemon_keeps_writing_to_its_output_files_and_ends_on_sighup_if_nohup_is_0(self) -> None:
        output = self.grid.scratch / "output"
        self.start(f"Ice.StdOut={output}", "Ice.PrintProcessId=1", "Ice.Nohup=0")
        self.assertEqual(output.read_text(), self.pid_file.read_text())
        self.end(signal.SIGHUP)
        self.assertIn("event=stopped", self.errors.read_text())

    @also_as_root
    def test_changing_the_user_needs_root_and_the_pid_file_stays_writable(self) -> None:
        data = self.grid.scratch / "data"
        lines = ("Ice.ChangeUser=nobody", f"{self.data_property}={data}")
        if not IS_ROOT:
            self.assertIn("only root", muster(*self.command(*lines), status=1))
            return
        self.start(*lines)
        self.assertEqual(data.stat().st_uid, pwd.getpwnam("nobody").pw_uid)
        self.end()
        self.assertEqual(self.pid_file.read_text(), "")


class NodeTest(DaemonCases, unittest.TestCase):
    verb, endpoints_property, data_property = "node", "IceGrid.Node.Endpoints", "IceGrid.Node.Data"

    def setUp(self) -> None:
        super().setUp()
        self.master.start()
        self.member = self.grid.add_node("node")


class RegistryTest(DaemonCases, unittest.TestCase):
    verb, endpoints_property, data_property = \
        "registry", "IceGrid.Registry.Client.Endpoints", "IceGrid.Registry.LMDB.Path"

    def setUp(self) -> None:
        super().setUp()
        self.member = self.master

    def test_a_second_daemon_whose_port_is_taken_does_not_change_the_pid_file(self) -> None:
        self.start()
        pid = self.pid_file.read_text()
        self.member = self.grid.add("second")
        self.member.replica_name, self.member.client_port = "Master", self.master.client_port
        self.assertIn(f"Ice.StdErr={self.errors}", self.start(status=1))
        self.assertIn("in use", self.errors.read_text())
        wait_until(lambda: not processes_configured_in(self.member.directory), "the second daemon has ended")
        self.assertEqual(self.pid_file.read_text(), pid)

    def test_properties_of_a_disabled_feature_get_a_warning(self) -> None:
        self.start("IceGrid.Registry.SessionFilters=1", "IceGrid.Registry.Discovery.Port=1")
        for cause, line in ((".SessionManager.Endpoints is not set", 1), (".Discovery.Enabled is 0", 2)):
            self.assertIn(f"{cause} ({self.file} line {line})", self.errors.read_text())

    def test_a_stale_pid_file_that_names_another_process_is_replaced(self) -> None:
        self.pid_file.write_text(f"{os.getpid()}\n")
        self.start()
        self.assertEqual([int(self.pid_file.read_text())], processes_configured_in(self.master.directory))

    def test_a_full_log_is_archived_as_icegridregistry_does_it(self) -> None:
        for replica in (self.enterContext(NodeGrid(is_stock=True)).add("Master"), self.master):
            logs = replica.grid.scratch
            (logs / "r-other.log").touch()
            replica.start(**{"Ice.LogFile": logs / "r.log", "Ice.LogFile.SizeMax": 500, "Muster.Log.ArchivesMax": 3,
                             "IceGrid.Registry.Trace.Object": 1})
            with objects.administration(replica) as (client, admin):
                for number in range(50):
                    admin.addObjectWithType(objects.dummy_proxy(client, f"object{number}"), "::T")
            replica.stop()
            (logs / "r-other.log").unlink()
            for file in logs.iterdir():
                self.assertRegex(file.name, r"^r(-\d{8}-\d{6}(-\d+)?)?\.log$")
                self.assertLessEqual(file.stat().st_size, 500)
        texts = [file.read_text() for file in self.grid.scratch.iterdir()]
        self.assertEqual(len(texts), 4)
        self.assertIn("object45", "".join(texts))

    def test_an_unusable_ssl_endpoint_is_refused_if_alone_and_reported_as_trouble_if_next_to_tcp(self) -> None:
        ssl_line = f"{self.endpoints_property}=ssl -h 127.0.0.1"
        self.assertIn("set IceSSL.CertFile", muster(*self.command(ssl_line), status=1))
        tls_lines = [f"{name}={value}"
                     for name, value in Authority(self.grid.directory, "ours").issue("Master").items()]
        self.assertIn("set IceSSL.CAs", muster(*self.command(ssl_line, *tls_lines, "IceSSL.CAs="), status=1))
        self.start(f"{ssl_line}:{self.master.client_endpoint}")
        self.assertIn("set IceSSL.CertFile", self.master.health()["trouble"])


if __name__ == "__main__":
    unittest.main()
