"""The units under a real systemd: from the package on Debian 12, and from the tarball on Debian 13."""

import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

from support.debian import BUILD, copy_debian, in_tree, run, write_files
from support.grid import MUSTER, wait_until
from support.privileges import IS_ROOT
from support.systemd import BOOT_PACKAGES, BootedMachine

SOURCES = pathlib.Path(__file__).resolve().parents[2]
AGENT = "muster-agent"
NODE = "muster-node@node"
OPTIONS = "--server --run-programs --services /etc/muster/services"
LOCATOR = "Ice.Default.Locator=IceGrid/Locator:tcp -h 127.0.0.1 -p 4061"
GRID_FILES = {
    "master.conf": """IceGrid.Registry.Client.Endpoints=tcp -h 127.0.0.1 -p 4061
IceGrid.Registry.Server.Endpoints=tcp -h 127.0.0.1
IceGrid.Registry.Internal.Endpoints=tcp -h 127.0.0.1
IceGrid.Registry.LMDB.Path=db
IceGrid.Registry.AdminPermissionsVerifier=IceGrid/NullPermissionsVerifier
""",
    "node.conf": f"{LOCATOR}\nIceGrid.Node.Name=node\nIceGrid.Node.Data=data\n",
    "client.conf": f"{LOCATOR}\nIceGridAdmin.Username=any\nIceGridAdmin.Password=any\n",
    "idle.xml": """<icegrid><application name="idle"><node name="node">
<server id="idle" exe="sh" activation="always"><option>-c</option><option>exec sleep infinity</option>
<property name="Ice.Admin.Endpoints" value=""/></server></node></application></icegrid>""",
}
needs_root = unittest.skipUnless(IS_ROOT, "only root can boot a machine")


class MachineTest(unittest.TestCase):
    """The tests of a class share a machine, and each leaves it without Muster's data."""

    root: pathlib.Path
    machine: BootedMachine

    @classmethod
    def make_folder(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-systemd-")))
        cls.root = folder / "root"
        return folder

    def tearDown(self):
        self.machine.run("systemctl stop 'muster-*'; systemctl reset-failed; cd /var/lib; "
                         "rm -rf muster* private/muster /etc/muster /etc/default/muster-agent")

    def set_options(self, options):
        (self.root / "etc/muster/services").mkdir(parents=True, exist_ok=True)
        write_files(self.root / "etc/default", {AGENT: f"OPTIONS={options}\n"})

    def programs(self):
        return self.machine.pids("--full --exact 'sleep infinity'")

    def pids(self, unit=AGENT):
        """Those of the daemon and of its programs."""
        return self.machine.property_of(unit, "MainPID"), self.programs()

    def start_agent(self):
        self.set_options(OPTIONS)
        self.machine.run(f"systemctl enable --now {AGENT}; muster run idle --copies 2 --check none -- sleep infinity")
        self.assertEqual(len(self.programs()), 2)
        return self.pids()

    def start_node(self):
        write_files(self.root / "etc/muster", GRID_FILES)
        self.machine.run(f"systemctl enable --now muster-registry@master; systemctl enable --now {NODE}; "
                         "cd /etc/muster; muster app sync idle.xml --Ice.Config=client.conf")
        wait_until(self.programs, "the server runs")
        return self.pids(NODE)

    def break_services(self):
        write_files(self.root / "etc/muster/services", {"x.json": "{bad"})

    def crash(self, unit, failed_starts=1):
        """Kills the daemon, and waits until it has failed to start again so often."""
        self.machine.run(f"kill -KILL {self.machine.property_of(unit, 'MainPID')}")
        wait_until(lambda: int(self.machine.property_of(unit, "NRestarts")) > failed_starts, "its starts fail")

    def assert_reload_fails(self, unit, reason):
        journal = f"journalctl --identifier muster-systemd --since @{time.time():.6f}"
        self.assertNotEqual(self.machine.attempt(f"systemctl reload {unit}").returncode, 0)
        wait_until(lambda: re.search(reason, self.machine.run(journal)), f"the journal has {reason!r}")

    def wait_until_nothing_runs(self):
        wait_until(lambda: not self.machine.pids("--exact 'muster|sleep'"), "all programs have ended")


class UnitTests:
    """What holds for the package and for the tarball."""

    def test_a_reload_returns_when_the_new_program_serves(self):
        pids = self.start_agent()
        for name in ("first", "second"):
            write_files(self.root / "etc/muster/services", {"x.json": f'{{"service": {{"name": "{name}"}}}}'})
            status = self.machine.property_of(AGENT, "StatusText")
            self.machine.run(f"systemctl reload {AGENT}")
            self.assertNotEqual(self.machine.property_of(AGENT, "StatusText"), status)
            self.assertIn(name, self.machine.run("curl -sS 127.0.0.1:8500/v1/agent/services"))
        self.assertEqual(self.pids(), pids)

    def test_a_refused_reload_fails_each_time_until_the_file_is_mended(self):
        pids = self.start_agent()
        self.break_services()
        for _ in range(2):
            self.assert_reload_fails(AGENT, "the reload was refused: .*x.json")
        self.machine.run(f"rm /etc/muster/services/x.json; systemctl reload {AGENT}")
        self.assertEqual(self.pids(), pids)

    def test_a_reload_refuses_changed_options_and_a_restart_applies_them(self):
        pids = self.start_agent()
        self.set_options(OPTIONS + " --meta rack=7")
        self.assert_reload_fails(AGENT, "OPTIONS has changed")
        self.assertEqual(self.pids(), pids)
        self.machine.run(f"systemctl restart {AGENT}; systemctl reload {AGENT}")
        self.assertIn('"rack":"7"', self.machine.run("curl -sS 127.0.0.1:8500/v1/agent/self"))

    def test_a_reload_is_not_refused_after_the_options_of_a_recovery_are_removed(self):
        self.start_agent()
        self.set_options(OPTIONS + " --force")
        self.assert_reload_fails(AGENT, "OPTIONS has changed")
        self.machine.run(f"systemctl restart {AGENT}")
        self.set_options(OPTIONS)
        self.machine.run(f"systemctl reload {AGENT}")

    def test_programs_outlive_failed_starts_and_are_adopted_once_the_file_is_mended(self):
        _, programs = self.start_agent()
        self.break_services()
        self.crash(AGENT, failed_starts=5)  # systemd's default would give up here
        self.machine.run("rm /etc/muster/services/x.json")
        wait_until(lambda: self.machine.run("muster servers list").count(" active ") == 2, "the agent has them again")
        self.assertEqual(self.programs(), programs)

    def test_a_stop_ends_the_programs_of_a_dead_agent(self):
        _, programs = self.start_agent()
        self.break_services()
        self.crash(AGENT)
        self.assertEqual(self.programs(), programs)
        self.machine.run(f"systemctl stop {AGENT}")
        self.wait_until_nothing_runs()

    def test_a_node_reports_its_reloads_and_a_stop_ends_its_servers_when_it_is_dead(self):
        pids = self.start_node()
        self.machine.run(f"systemctl reload {NODE}; echo IceGrid.Node.WaitTime=soon >>/etc/muster/node.conf")
        self.assert_reload_fails(NODE, "the reload was refused: .*IceGrid.Node.WaitTime")
        self.assertEqual(self.pids(NODE), pids)
        self.crash(NODE)
        self.assertEqual(self.programs(), pids[1])
        self.machine.run(f"systemctl stop {NODE} muster-registry@master")
        self.wait_until_nothing_runs()

    def test_an_agent_without_options_says_so_and_starts_once_it_has_them(self):
        for _ in range(6):  # more than systemd's default allows
            self.assertNotEqual(self.machine.attempt(f"systemctl restart {AGENT}").returncode, 0)
        wait_until(lambda: "--server to create a grid" in self.machine.run(f"journalctl -n 20 -u {AGENT}"),
                   "the journal says what is missing")
        self.start_agent()


@needs_root
class PackageTest(UnitTests, MachineTest):
    @classmethod
    def setUpClass(cls):
        folder = cls.make_folder()
        dependencies = set()
        for name, build in {"new": BUILD, "released": pathlib.Path(os.environ["MUSTER_RELEASED"]).parents[1]}.items():
            run("cpack", "--config", build / "CPackConfig.cmake", "-B", folder / name,
                "-D", "CPACK_COMPONENTS_ALL=runtime")
            [package] = (folder / name).glob("*.deb")
            dependencies |= {entry.split()[0] for entry in run("dpkg-deb", "-f", package, "Depends").split(",")}
            package.rename(folder / f"{name}.deb")
        copy_debian(12, cls.root, (*BOOT_PACKAGES, "curl", "needrestart", *dependencies))
        for package in folder.glob("*.deb"):
            shutil.copy(package, cls.root / "root")
        in_tree(cls.root, "sh", "-ec", "cd /root; apt-get update; apt-get download libssl3")
        cls.machine = cls.enterClassContext(BootedMachine(cls.root))

    def setUp(self):
        self.machine.run("dpkg --install /root/new.deb")
        self.addCleanup(self.machine.run, "dpkg --purge muster")

    def install_unattended(self, package):
        return self.machine.run("DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=a "
                                f"apt-get install -y --reinstall {package}")

    def test_the_package_brings_a_file_for_the_options_whose_first_example_works(self):
        self.machine.run(f"sed -i '0,/^#OPTIONS/s//OPTIONS/' /etc/default/{AGENT}; systemctl start {AGENT}")

    def test_an_automatic_update_of_libssl_restarts_no_program(self):
        for unit, start in ((AGENT, self.start_agent), (NODE, self.start_node)):
            pids = start()
            self.machine.run("dpkg --install /root/libssl3_*.deb")
            report = self.machine.run("DEBIAN_FRONTEND=noninteractive needrestart -r a")
            self.assertRegex(report, f"(?s)restarts being deferred:.*systemctl restart {unit}")
            self.assertEqual(self.pids(unit), pids)
            self.machine.run(f"systemctl stop {unit}")

    def test_an_upgrade_from_0_9_0_keeps_all_pids(self):
        self.machine.run("dpkg --purge muster; dpkg --install /root/released.deb")
        pids = self.start_agent()
        self.assertIn("0.9.0", self.machine.run("muster nodes list"))
        self.install_unattended("/root/new.deb")
        self.machine.run(f"systemctl reload {AGENT}")
        self.assertEqual(self.machine.run(f"/proc/{pids[0]}/exe --version"), run(MUSTER, "--version").strip())
        wait_until(lambda: self.machine.run("muster servers list").count(" active ") == 2, "the agent has them again")
        self.assertEqual(self.pids(), pids)
        self.assertEqual(self.machine.run(f"cat /etc/default/{AGENT}"), f"OPTIONS={OPTIONS}")

    def test_a_purge_ends_the_programs_of_a_dead_agent(self):
        self.start_agent()
        self.break_services()
        self.crash(AGENT)
        self.machine.run("dpkg --purge muster")
        self.assertEqual(self.programs(), set())

    def test_a_removal_keeps_the_units_enabled_and_a_purge_leaves_no_link(self):
        self.machine.run(f"systemctl enable {AGENT} {NODE} muster-registry@master; dpkg --remove muster")
        traces = "find /etc -name 'muster*'"
        self.assertEqual(self.machine.run(traces).count("multi-user.target.wants"), 3)
        self.machine.run("dpkg --purge muster")
        self.assertEqual(self.machine.run(traces), "")


@needs_root
class TarballTest(UnitTests, MachineTest):
    @classmethod
    def setUpClass(cls):
        cls.make_folder()
        copy_debian(13, cls.root, (*BOOT_PACKAGES, "curl"))
        run(SOURCES / "packaging/make-tarball", BUILD, cls.root / "root")
        cls.machine = cls.enterClassContext(BootedMachine(cls.root))
        cls.machine.run("tar -xf /root/muster-*.tar.gz -C /usr/local --strip-components=1 --no-overwrite-dir; "
                        "systemctl daemon-reload")


if __name__ == "__main__":
    unittest.main()
