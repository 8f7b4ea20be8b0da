"""On a bare Debian 12 or 13, an ordinary user runs the tarball or the package, and ./dev finds its packages."""

import json
import pathlib
import re
import shutil
import tempfile
import types
import unittest

from support.certificates import Authority
from support.debian import BUILD, copy_debian, in_tree, run, write_files
from support.grid import wait_until
from support.privileges import IS_ROOT
from support.shell import Shell, check_step, steps_of

SOURCES = pathlib.Path(__file__).resolve().parents[2]
HOME = "/home/user"
UNPACKED = f"{HOME}/any folder"
# The shell is process 1 of the machine, so all that it has started ends with it.
ENTER = 'ip link set lo up; mount -t proc proc "$0/proc"; mount --rbind /dev "$0/dev"; exec "$@"'
# What the tests themselves call: the README's example and `dig`, and a server and a client for checks with TLS.
TOOLS = ("python3", "bind9-dnsutils", "ca-certificates", "curl")


@unittest.skipUnless(IS_ROOT, "only root can make the machine")
class BareDebianTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-packages-")), "packages")
        run(SOURCES / "packaging/make-all", BUILD, folder)
        [cls.tarball] = folder.glob("*.tar.gz")
        [cls.package] = folder.glob("muster_*.deb")

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-debian-")), "root")
        self.home = self.root / HOME[1:]

    def log_in(self, packages=(), release=13):
        """Makes the machine, and unpacks the tarball in a user's shell."""
        copy_debian(release, self.root, packages)
        self.open_shell()
        shutil.copy(self.tarball, self.home)
        self.type(f"tar -xf muster-*.tar.gz && mv muster-*/ '{UNPACKED}'")

    def install_package(self, release):
        """Makes the machine, installs the package, and opens a user's shell."""
        copy_debian(release, self.root, TOOLS)
        shutil.copy(self.package, self.root / "muster.deb")
        in_tree(self.root, "apt-get", "update")
        in_tree(self.root, "apt-get", "install", "-y", "--no-install-recommends", "/muster.deb")
        self.open_shell()

    def open_shell(self):
        """In the shell, the machine has only loopback."""
        write_files(self.root / "etc", {"hosts": "127.0.0.1 localhost\n"})
        in_tree(self.root, "useradd", "--create-home", "user")
        prefix = ["unshare", "--mount", "--net", "--pid", "--fork", "sh", "-ec", ENTER, str(self.root),
                  "chroot", "--userspec=user:user", str(self.root),
                  "env", "-i", f"--chdir={HOME}", f"HOME={HOME}", f"PATH={UNPACKED}/bin:/usr/bin"]
        self.shell = self.enterContext(Shell(types.SimpleNamespace(prefix=prefix), self.home))

    def type(self, line):
        status, output = self.shell.run(line)
        self.assertEqual(status, 0, f"{line}\n{output}")
        return output.rpartition("\n")[0].strip()

    def start_agent(self, options):
        self.type(f"muster agent {options} >agent.log 2>&1 &")
        self.wait_served(times=1)

    def wait_served(self, times):
        wait_until(lambda: self.type(f"cat agent.log; test $(grep -c event=serving agent.log) = {times}"),
                   f"the agent has finished start number {times}")

    def run_the_readmes_agent(self, prefix):
        self.type(f"cp -R '{prefix}/share/doc/muster/examples' . && mkdir var")
        readme = (SOURCES / "README.md").read_text("utf-8").replace("build/release/bin/", "")
        terminal = re.search(r"(?s)```console\n\$ muster agent --dev.*?```", readme)
        for _, command, lines in steps_of(terminal[0]):
            check_step(self, self.shell, command, lines)

    def test_the_tarball_runs_the_readmes_agent_on_debian_12(self):
        self.log_in(TOOLS, release=12)
        self.run_the_readmes_agent(UNPACKED)

    def test_the_tarball_runs_the_readmes_agent_on_debian_13(self):
        self.log_in(TOOLS, release=13)
        self.run_the_readmes_agent(UNPACKED)

    def test_the_package_starts_on_debian_12_although_its_libstdcxx_is_too_old(self):
        self.install_package(12)
        self.run_the_readmes_agent("/usr")

    def test_the_package_runs_the_readmes_agent_on_debian_13(self):
        self.install_package(13)
        self.run_the_readmes_agent("/usr")

    def test_ice_and_plugins_share_the_packages_run_time_and_other_programs_keep_the_machines(self):
        self.install_package(12)
        run_time = {path for path in self.libraries_of_an_agent_with_plugins() if re.search("stdc|gcc_s", path)}
        self.assertEqual(run_time, {"/usr/lib/muster/libstdc++.so.6", "/usr/lib/muster/libgcc_s.so.1"})
        self.assertNotIn("muster", self.type("ldd /usr/bin/apt-get"))

    def libraries_of_an_agent_with_plugins(self):
        shutil.copy(BUILD / "bin/libcurrency_filter++11.so.37", self.home)
        self.type("muster tls authority ca && muster tls certificate a --server --ca ca --out tls")
        self.start_agent(f"--server --tls tls --run-programs --Ice.Plugin.Currency={HOME}/currency_filter:create "
                         "--Ice.Plugin.IceLocatorDiscovery=1 --IceLocatorDiscovery.Interface=127.0.0.1")
        self.type("muster run idle --check none -- sleep infinity")
        return set(re.findall(r"(?m) (/.*\.so[.\d]*)$", self.type("cat /proc/$!/maps")))

    def test_an_agent_with_tls_and_plugins_loads_only_glibc_from_the_machine(self):
        self.log_in()
        loaded = self.libraries_of_an_agent_with_plugins()
        own = {path for path in loaded if path.startswith(HOME)}
        self.assertLessEqual({f"{UNPACKED}/lib/muster/lib{name}++11.so.37"
                              for name in ("IceSSL", "IceLocatorDiscovery", "IceGrid")}, own)
        self.assertEqual(loaded - own - set(self.type("dpkg-query --listfiles libc6").split()), set())

    def environment_of_a_program(self):
        self.type("muster run idle --check none -- sh -c 'env >part; mv part env.txt; exec sleep infinity'")
        return wait_until((self.home / "env.txt").read_text, "the program has written its environment")

    def test_programs_get_no_variable_that_points_into_the_tarball(self):
        self.log_in()
        self.type("export LD_LIBRARY_PATH=/opt/mine")
        self.start_agent("--dev")
        found = re.findall(f"(?m)^(?:LD_|SSL_).*|^[A-Z].*{UNPACKED}.*", self.environment_of_a_program())
        self.assertCountEqual(found, ["LD_LIBRARY_PATH=/opt/mine", f"PATH={UNPACKED}/bin:/usr/bin"])

    def assert_trusts_only(self, install):
        """Checks two servers with TLS. `install` gets the certificate of the authority of one."""
        self.log_in(TOOLS)
        services = []
        for port, name in enumerate(("trusted", "stranger"), 4443):
            authority = Authority(self.root.parent, name)
            for path, suffix in zip(authority.issue_for_hosts(name, "IP:127.0.0.1"), ("pem", "key")):
                write_files(self.home, {f"{name}.{suffix}": pathlib.Path(path).read_text("utf-8")})
            if name == "trusted":
                install(pathlib.Path(authority.path("ca.pem")).read_text("utf-8"))
            self.type(f"openssl s_server -quiet -www -accept {port} -cert {name}.pem -key {name}.key >/dev/null 2>&1 &")
            services.append({"name": name, "check": {"http": f"https://127.0.0.1:{port}/", "interval": "1s"}})
        write_files(self.home / "services", {"both.json": json.dumps({"services": services})})
        self.start_agent("--server --run-programs --services services")

        def has_judged_both():
            found = json.loads(self.type("curl -sS 127.0.0.1:8500/v1/agent/checks"))
            self.assertEqual(found["service:trusted"]["Status"], "passing", found)
            self.assertIn("certificate", found["service:stranger"]["Output"])
            return found["service:stranger"]["Status"] == "critical"
        wait_until(has_judged_both, "only the trusted server passes")

    def test_checks_trust_the_machines_authorities(self):
        def install(certificate):
            write_files(self.root / "usr/local/share/ca-certificates", {"test.crt": certificate})
            in_tree(self.root, "update-ca-certificates")
        self.assert_trusts_only(install)

    def test_checks_trust_authorities_in_red_hats_place_and_programs_notice_nothing(self):
        def install(certificate):
            for folder in ("usr/lib/ssl", "etc/ssl"):
                shutil.rmtree(self.root / folder)
            write_files(self.root / "etc/pki/ca-trust/extracted/pem", {"tls-ca-bundle.pem": certificate})
        self.assert_trusts_only(install)
        self.type("kill -USR2 $!")
        self.wait_served(times=2)
        self.assertNotIn("SSL_CERT", self.environment_of_a_program())

    def test_dev_finds_each_package_under_its_name(self):
        copy_debian(13, self.root)
        shutil.copytree(SOURCES / "tools", self.root / "muster/tools")
        shutil.copy(SOURCES / "dev", self.root / "muster")
        (self.root / "muster/tools/setup/toolchain.sh").write_text("need_toolchain() { true; }\n")
        in_tree(self.root, "apt-get", "update")
        write_files(self.root / "etc/apt/apt.conf.d", {"simulate": 'APT::Get::Simulate "true";\n'})
        text = re.sub("[#:].*", "", (SOURCES / "tools/packages.txt").read_text("utf-8"))
        in_tree(self.root, "/muster/dev", "setup", *re.findall(r"\[(.*)\]", text))
        # apt also takes a name that another package provides. But ./dev would then try to install it in each run.
        chosen = re.findall(r"(?m)^Inst (\S+)", (self.root / "muster/build/log/setup.log").read_text("utf-8"))
        present = {*chosen, *in_tree(self.root, "dpkg-query", "--show", "--showformat", "${Package} ").split()}
        rows = [set(row.split()) for row in re.sub(r"\[.*\]", "", text).splitlines() if row.strip()]
        self.assertEqual([row for row in rows if row != {"-"} and not row & present], [])
        scripts = "".join(path.read_text("utf-8") for path in (SOURCES / "dev", *SOURCES.glob("tools/*/*.sh")))
        for package in set(re.findall(r"(?m)^ +need_unpacked \S+ (\S+)", scripts)):
            self.assertIn(f"Package: {package}\n", in_tree(self.root, "apt-cache", "show", package))


if __name__ == "__main__":
    unittest.main()
