"""What `./dev package` makes from a release build: the files, dependencies and licences, and a program that is built
with the packages. These tests only unpack them; test_bare_debian.py and test_systemd.py install them."""

import glob
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import unittest

SOURCES = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.environ["MUSTER_BUILD"]
CPACK = ["cpack", "--config", os.path.join(BUILD, "CPackConfig.cmake")]
TARBALL = f"muster-0.10.0-linux-{os.uname().machine}"
# The tests build this program against the package libmuster-dev. It is small, so it compiles quickly. It still needs a
# static library and headers from the package, and every header that these headers include.
CONSUMER = """#include <muster/base/error.hpp>
int main() { return to_string(muster::errc::timed_out).empty(); }
"""
CONSUMER_BUILD = """cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)
find_package(muster 0.1 REQUIRED)
add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE muster::runtime)
"""
WITHOUT_REGISTRY_DEPENDENCIES = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
                                 for name in ("spdlog", "EXPAT")]


def run(*command, **options):
    """Runs a command and returns its standard output. If the command fails, raises an AssertionError."""
    result = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False, **options)
    if result.returncode != 0:
        raise AssertionError(
            f"{command} ended with {result.returncode}: {result.stdout[-3000:]}{result.stderr[-3000:]}")
    return result.stdout


class BuildTest(unittest.TestCase):
    def test_the_registry_guides_cmake_command_configures_a_build_without_tests(self):
        with tempfile.TemporaryDirectory(prefix="muster-build-") as folder:
            run("cmake", "--preset", "release", "-B", folder, "-DMUSTER_TESTS=OFF", cwd=SOURCES)
            self.assertIn("bin/muster:", run("ninja", "-C", folder, "-t", "targets", "all"))


class PackagesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-packages-")) + "/packages"
        run(os.path.join(SOURCES, "packaging/make-all"), BUILD, cls.folder)
        cls.products = set(os.listdir(cls.folder))
        run("tar", "-xf", TARBALL + ".tar.gz", cwd=cls.folder)
        cls.tarball = pathlib.Path(cls.folder, TARBALL)
        cls.root = os.path.join(cls.folder, "root")
        cls.packages = {}
        for package in glob.glob(os.path.join(cls.folder, "*.deb")):
            cls.packages[run("dpkg-deb", "-f", package, "Package").strip()] = package
            run("dpkg-deb", "-x", package, cls.root)

    def files(self, package):
        """The paths of the package's files, each with its mode as `ls -l` prints it."""
        rows = [line.split(None, 5) for line in run("dpkg-deb", "-c", self.packages[package]).splitlines()]
        return {fields[5].removeprefix("."): fields[0] for fields in rows if not fields[5].endswith("/")}

    def dependencies(self, package: str, relation: str = "Depends") -> set[str]:
        """The names of the packages that `package` depends on, including all alternatives."""
        field = run("dpkg-deb", "-f", self.packages[package], relation)
        return {re.match(r"[a-z0-9.+-]+", name.strip())[0] for name in re.split(r"[,|]", field)}

    def assert_depends(self, package, *patterns):
        names = self.dependencies(package)
        for pattern in patterns:
            self.assertTrue(any(re.fullmatch(pattern, name) for name in names), f"{pattern} is not in {names}")

    def read(self, path):
        with open(self.root + path, encoding="utf-8") as file:
            return file.read()

    def test_muster_has_a_manual_page_for_each_command(self):
        pages = {os.path.basename(path).partition(".")[0] for path in self.files("muster") if "/man1/" in path}
        built = os.listdir(os.path.join(BUILD, "man"))
        self.assertEqual(pages, {name.removesuffix(".1") for name in built})
        self.assertIn("muster-servers-logs", pages)

    def test_there_are_two_packages_of_one_version(self):
        architecture = run("dpkg", "--print-architecture").strip()
        self.assertEqual({name: os.path.basename(package) for name, package in self.packages.items()},
                         {name: f"{name}_0.10.0_{architecture}.deb" for name in ("muster", "libmuster-dev")})

    def test_muster_has_the_program_a_man_page_systemd_units_and_examples(self):
        files = {path: mode for path, mode in self.files("muster").items()
                 if not re.search("/muster/(docs|licences)/|^/usr/lib/muster/", path)}
        self.assertEqual(files, {
            "/etc/needrestart/conf.d/muster.conf": "-rw-r--r--",
            "/usr/bin/muster": "-rwxr-xr-x",
            "/usr/sbin/muster-systemd": "-rwxr-xr-x",
            "/usr/lib/systemd/system/muster-agent.service": "-rw-r--r--",
            "/usr/lib/systemd/system/muster-cleanup@.service": "-rw-r--r--",
            "/usr/lib/systemd/system/muster-node@.service": "-rw-r--r--",
            "/usr/lib/systemd/system/muster-registry@.service": "-rw-r--r--",
            "/usr/share/doc/muster/CHANGELOG.md": "-rw-r--r--",
            "/usr/share/doc/muster/README.md": "-rw-r--r--",
            "/usr/share/doc/muster/SECURITY.md": "-rw-r--r--",
            "/usr/share/doc/muster/changelog.gz": "-rw-r--r--",
            "/usr/share/doc/muster/copyright": "-rw-r--r--",
            "/usr/share/doc/muster/examples/grid/Hello.ice": "-rw-r--r--",
            "/usr/share/doc/muster/examples/grid/client.py": "-rwxr-xr-x",
            "/usr/share/doc/muster/examples/grid/hello.xml": "-rw-r--r--",
            "/usr/share/doc/muster/examples/grid/machines.xml": "-rw-r--r--",
            "/usr/share/doc/muster/examples/grid/server.py": "-rwxr-xr-x",
            "/usr/share/doc/muster/examples/master.conf": "-rw-r--r--",
            "/usr/share/doc/muster/examples/node.conf": "-rw-r--r--",
            "/usr/share/doc/muster/examples/proxies/haproxy.cfg": "-rw-r--r--",
            "/usr/share/doc/muster/examples/proxies/nginx.conf": "-rw-r--r--",
            "/usr/share/doc/muster/examples/proxies/tls.yml": "-rw-r--r--",
            "/usr/share/doc/muster/examples/proxies/traefik.yml": "-rw-r--r--",
            "/usr/share/doc/muster/examples/slave.conf": "-rw-r--r--",
            "/usr/share/doc/muster/examples/web": "-rwxr-xr-x",
            "/usr/share/doc/muster/openapi.yaml": "-rw-r--r--",
            "/usr/share/man/man1/muster.1.gz": "-rw-r--r--",
            "/usr/share/muster/alerts.yml": "-rw-r--r--",
            "/usr/share/muster/muster-agent.default": "-rw-r--r--",
            "/usr/share/muster/needrestart.conf": "-rw-r--r--",
            "/usr/share/bash-completion/completions/muster": "-rw-r--r--",
            "/usr/share/zsh/vendor-completions/_muster": "-rw-r--r--",
            **{path: "-rw-r--r--" for path in self.files("muster") if "/man1/muster-" in path},
        })
        self.assertIn("muster 0.10.0", run(self.root + "/usr/bin/muster", "--version"))

    def test_muster_has_the_whole_manual(self):
        run("diff", "--recursive", "--exclude=Doxyfile", SOURCES + "/docs", self.root + "/usr/share/doc/muster/docs")

    def test_the_checksums_cover_both_packages_and_the_tarball(self):
        expected = {*map(os.path.basename, self.packages.values()), TARBALL + ".tar.gz"}
        self.assertEqual(self.products, expected | {"SHA256SUMS"})
        self.assertEqual(set(run("sha256sum", "--check", "SHA256SUMS", cwd=self.folder).splitlines()),
                         {f"{name}: OK" for name in expected})

    def test_lintian_finds_no_error_but_the_maintainers_missing_address(self):
        report = run("lintian", "--fail-on", "none", *self.packages.values())
        self.assertEqual(set(re.findall(r"(?m)^E: \S+ (\S+)", report)), {"malformed-contact"}, report)

    def test_the_tarball_has_all_that_the_package_has_below_usr(self):
        paths = {re.sub(r"^/usr/|\.gz$", "", path) for path in self.files("muster") if path.startswith("/usr/")}
        self.assertEqual({path for path in paths if not (self.tarball / path).exists()}, {"share/doc/muster/changelog"})

    def test_the_tarball_has_the_licence_and_names_the_source_of_each_library(self):
        licences = self.tarball / "share/doc/muster/licences"
        summary = (licences / "README.md").read_text("utf-8")
        self.assertIn("So the program as a whole is under\n[the GPL, version 2]", summary)
        packages = dict(re.findall(r"(?m)^\| \[(\S+)\]\S+ \| `(\S+=\S+)` \|$", summary))
        self.assertLessEqual({"libcli11-dev", "libssl3"}, set(packages))
        self.assertIn("GCC RUNTIME LIBRARY EXCEPTION", (licences / "gcc").read_text("utf-8"))
        self.assertNotIn("libc6", packages)
        licensed = {os.path.basename(path) for path in run("dpkg-query", "--listfiles", *packages).splitlines()}
        self.assertEqual(set(os.listdir(self.tarball / "lib/muster")) - licensed, {"libstdc++.so.6", "libgcc_s.so.1"})
        for package in packages:
            for name in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", (licences / package).read_text("utf-8")):
                self.assertTrue((licences / "common-licenses" / name).is_file(), f"{package} names {name}")

    def test_an_upgrade_reloads_systemd_and_a_removal_stops_the_units(self):
        folder = tempfile.mkdtemp(dir=self.folder)
        run("dpkg-deb", "--control", self.packages["muster"], folder + "/control")
        os.makedirs(folder + "/run/systemd/system")
        os.symlink(self.root + "/usr", folder + "/usr")
        with open(folder + "/systemctl", "w", encoding="utf-8") as file:
            file.write('#!/bin/sh\necho "$2 $3"\n')
        os.chmod(folder + "/systemctl", 0o755)

        def calls(script, action, root=folder):
            output = run(f"{folder}/control/{script}", action, env={"PATH": f"{folder}:/usr/bin", "DPKG_ROOT": root})
            return [line.strip() for line in output.splitlines()]

        self.assertEqual(calls("prerm", "upgrade") + calls("postrm", "upgrade"), [])
        self.assertEqual(calls("postinst", "configure"), ["daemon-reload"])
        self.assertEqual(calls("prerm", "remove") + calls("postrm", "remove"),
                         ["stop muster-node@*.service", "stop muster-agent.service", "stop muster-cleanup@*.service",
                          "stop muster-registry@*.service", "daemon-reload"])
        self.assertEqual(calls("prerm", "remove", root=folder + "/without-systemd"), [])

    def test_the_examples_do_not_open_the_internal_endpoints_to_all_interfaces(self):
        for name in ("master", "slave"):
            self.assertRegex(self.read(f"/usr/share/doc/muster/examples/{name}.conf"),
                             r"(?m)^IceGrid.Registry.Internal.Endpoints=tcp -h \S+ ")

    def test_the_unit_lets_the_program_find_the_addresses_of_its_machine(self):
        with open(self.root + "/usr/lib/systemd/system/muster-registry@.service", encoding="utf-8") as file:
            families = next(line for line in file if line.startswith("RestrictAddressFamilies="))
        # getifaddrs(3) needs netlink. Without it, the program cannot open an endpoint that names no host, and the
        # example configurations have such endpoints.
        self.assertIn("AF_NETLINK", families.split("=")[1].split())

    def test_the_example_node_runs_as_icegridnode_and_notifies_systemd_that_it_is_ready(self) -> None:
        folder = tempfile.mkdtemp(dir=self.folder)
        os.symlink(self.root + "/usr/bin/muster", folder + "/icegridnode")
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind(folder + "/notify")
        systemd.settimeout(60)
        absent_registry = self.enterContext(socket.socket())
        absent_registry.bind(("127.0.0.1", 0))
        command = ["./icegridnode", f"--Ice.Config={self.root}/usr/share/doc/muster/examples/node.conf",
                   f"--Ice.Default.Locator=MusterGrid/Locator:tcp -h 127.0.0.1 -p {absent_registry.getsockname()[1]}"]
        node = self.enterContext(subprocess.Popen(command, cwd=folder, env={"NOTIFY_SOCKET": folder + "/notify"}))
        self.addCleanup(node.kill)
        self.assertIn(b"READY=1", systemd.recv(1024))
        self.assertTrue(os.path.isdir(folder + "/data/servers"))
        node.terminate()
        self.assertEqual(node.wait(60), 0)

    def test_libmuster_dev_has_the_library_its_headers_and_its_cmake_and_pkg_config_files(self):
        files = self.files("libmuster-dev")
        libdir = os.path.dirname(next(path for path in files if path.endswith("/libmuster_ice_runtime.a")))
        for path in ("/usr/include/muster/muster.hpp", "/usr/include/muster/actor/test_system.hpp",
                     "/usr/share/doc/libmuster-dev/copyright", f"{libdir}/libmuster_receptionist.a",
                     f"{libdir}/cmake/muster/musterConfig.cmake", f"{libdir}/cmake/muster/musterConfigVersion.cmake",
                     f"{libdir}/pkgconfig/muster.pc"):
            self.assertIn(path, files)
        self.assertFalse([path for path in files if "/muster/grid/" in path or path.endswith("/libmuster_registry.a")])
        self.assertFalse([path for path in files if path.startswith(("/usr/bin", "/usr/share/doc/muster/"))])

    def test_the_copyright_file_names_the_licence_that_linking_ice_requires(self):
        for package in ("muster", "libmuster-dev"):
            text = self.read(f"/usr/share/doc/{package}/copyright")
            self.assertIn("Permission is hereby granted, free of charge", text)
            self.assertIn("GNU General Public License, version 2", text)
            self.assertIn("/usr/share/common-licenses/GPL-2", text)

    def test_muster_depends_on_every_library_that_it_loads_and_does_not_bring(self):
        self.assert_depends("muster", "libc6", r"libzeroc-ice3\.7.*", "libssl3.*", "liblmdb0.*", "libsystemd0")
        needed = re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "-d", self.root + "/usr/bin/muster"))
        libraries = set(needed) - set(os.listdir(self.root + "/usr/lib/muster"))
        self.assertIn("liblmdb.so.0", libraries)
        self.assertEqual([name for name in self.dependencies("muster") if re.search("stdc|fmt|boost", name)], [])
        names = self.dependencies("muster")
        owners = [line.split(": ")
                  for line in run("dpkg", "-S", *(f"*/{library}" for library in libraries)).splitlines()]
        for library in libraries:
            providers = {owner.split(":")[0] for owner, path in owners if os.path.basename(path) == library}
            provides_field = run("dpkg-query", "-W", "-f", "${Provides},", *providers)
            providers |= {re.sub(r"\(.*", "", name).strip() for name in provides_field.split(",")}
            self.assertTrue(providers & names, f"{library} belongs to {providers}")

    def test_libmuster_dev_depends_on_the_packages_that_its_pkg_config_and_cmake_files_require(self):
        self.assert_depends("libmuster-dev", "pkg-config", "libssl-dev", r"libboost1\.\d+-dev")
        self.assertLessEqual({"libzeroc-ice-dev", "libcurl4-openssl-dev"},
                             self.dependencies("libmuster-dev", "Recommends"))
        self.assertNotIn("liblmdb-dev", self.dependencies("libmuster-dev"))
        required = self.pkg_config("--print-requires", "muster-actors")
        self.assertIn("fmt", required)
        for module in required:
            pc_file = os.path.join(*self.pkg_config("--variable=pcfiledir", module), module + ".pc")
            owner = run("dpkg", "-S", pc_file).split(":")[0]
            self.assertIn(owner, self.dependencies("libmuster-dev"), f"{module}.pc belongs to {owner}")

    def test_libmuster_dev_names_its_compiler_and_refuses_an_older_one(self):
        self.assertIn("need GCC 16", run("dpkg-deb", "-f", self.packages["libmuster-dev"], "Description"))
        with self.assertRaisesRegex(AssertionError, "Muster needs GCC 16 or later"):
            self.build_with_cmake(CONSUMER_BUILD, "-DCMAKE_CXX_FLAGS=-U__GNUC__ -D__GNUC__=12")

    def pkg_config(self, *arguments: str) -> list[str]:
        folder, = glob.glob(self.root + "/usr/lib/**/pkgconfig", recursive=True)
        return run("pkg-config", *arguments, env={**os.environ, "PKG_CONFIG_PATH": folder}).split()

    def write_consumer(self, build_file: str = CONSUMER_BUILD) -> str:
        """Writes the CONSUMER program and its CMakeLists.txt into a new folder, and returns that folder."""
        folder = tempfile.mkdtemp(dir=self.folder)
        for name, text in (("main.cpp", CONSUMER), ("CMakeLists.txt", build_file)):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        return folder

    def build_with_cmake(self, build_file: str, *options: str) -> None:
        folder = self.write_consumer(build_file)
        build = os.path.join(folder, "build")
        run("cmake", "-S", folder, "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={self.root}/usr",
            f"-DCMAKE_CXX_COMPILER={os.environ['MUSTER_CXX']}", *options)
        run("ninja", "-C", build)
        run(os.path.join(build, "consumer"))

    def test_a_program_with_actors_is_built_without_the_registrys_dependencies(self) -> None:
        self.build_with_cmake(CONSUMER_BUILD, *WITHOUT_REGISTRY_DEPENDENCIES)

    def test_the_component_registry_needs_none_of_the_registrys_dependencies(self) -> None:
        self.build_with_cmake(CONSUMER_BUILD.replace("REQUIRED", "REQUIRED COMPONENTS registry"),
                              *WITHOUT_REGISTRY_DEPENDENCIES)

    def test_without_dpkg_shlibdeps_packaging_fails_with_an_explanation(self):
        packages = os.path.join(self.folder, "none")
        no_search_paths = ["-D", "CMAKE_FIND_USE_CMAKE_SYSTEM_PATH=0", "-D", "CMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH=0"]
        result = subprocess.run([*CPACK, "-B", packages, *no_search_paths], capture_output=True, text=True,
                                timeout=120, check=False)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("dpkg-shlibdeps and file are needed to find the package's dependencies. "
                      "Run: apt-get install dpkg-dev file", " ".join(result.stderr.split()))
        self.assertEqual(glob.glob(packages + "/*.deb"), [])


if __name__ == "__main__":
    unittest.main()
