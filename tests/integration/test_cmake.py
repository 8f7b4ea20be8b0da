"""What plain CMake configures: flags, tests and messages. `./dev test plain-cmake` also builds it."""

import json
import os
import re
import shlex
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from support.commands import run
from support.compilers import CLANG_LIBRARY
from support.small_project import SOURCES

DEFAULT_TESTS = re.findall(r"(?m)^[a-z].*", (SOURCES / "tests/default.txt").read_text("utf-8"))


class CMakeTest(unittest.TestCase):
    def configure(self, *options, status=0, sources=SOURCES, cxxflags="", ldflags=""):
        """Returns the errors and warnings, in one line."""
        self.build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        result = run("env", "-u", "CMAKE_BUILD_TYPE", f"CXX={os.environ['MUSTER_CXX']}", f"CXXFLAGS={cxxflags}",
                     f"LDFLAGS={ldflags}", "cmake", "-G", "Ninja", "-S", sources, "-B", self.build, *options)
        self.assertEqual(result.returncode, status, result.stderr)
        return " ".join(result.stderr.split())

    def commands(self, target):
        return run("ninja", "-C", self.build, "-t", "commands", target).stdout.splitlines()

    def compiler_flags(self, target, pattern):
        command = next(line for line in self.commands(target) if f"/{target}.dir/" in line and " -c " in line)
        return [word for word in shlex.split(command) if re.search(pattern, word)]

    def linker_flags(self, target):
        return re.findall(r"-z,\w+|-fuse-ld=\w+", self.commands(target)[-1])

    def test_a_plain_build_is_hardened_and_stops_at_no_warning(self):
        self.configure()
        self.assertEqual(self.compiler_flags("muster_cluster", "^-O|^-Werror|stack-protector|^-D_FORTIFY"),
                         ["-O2", "-fstack-protector-strong", "-D_FORTIFY_SOURCE=3"])
        self.assertLessEqual({"-z,relro", "-z,now"}, set(self.linker_flags("muster")))

    def test_a_plain_build_has_few_units_and_only_the_default_tests(self):
        self.configure()
        self.assertLess(sum(" -c " in line for line in self.commands("all")), 200)
        tests = json.loads(run("ctest", "--test-dir", self.build, "--show-only=json-v1").stdout)["tests"]
        names = {test["name"].removesuffix("_test_NOT_BUILT") for test in tests}
        self.assertCountEqual({name for name in names if name.partition(".")[0] not in names - {name}}, DEFAULT_TESTS)

    def test_the_users_flags_are_not_overridden(self):
        self.configure("-DBUILD_TESTING=OFF", cxxflags="-Os -fno-stack-protector -D_FORTIFY_SOURCE=2",
                       ldflags="-fuse-ld=bfd -Wl,-z,relro -Wl,-z,lazy")
        self.assertEqual(self.compiler_flags("muster_apps", "^-O|stack-protector|FORTIFY"),
                         ["-Os", "-fno-stack-protector", "-D_FORTIFY_SOURCE=2"])
        self.assertEqual(self.linker_flags("muster"), ["-fuse-ld=bfd", "-z,relro", "-z,lazy"])

    def test_a_parent_project_gets_none_of_our_flags(self):
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (parent / "shop.cpp").touch()
        (parent / "CMakeLists.txt").write_text(
            f'cmake_minimum_required(VERSION 4.4)\nproject(shop CXX)\nadd_subdirectory("{SOURCES}" muster)\n'
            "add_executable(shop shop.cpp)\ntarget_link_libraries(shop muster::actors)\n")
        self.configure("-DCMAKE_BUILD_TYPE=Release", sources=parent)
        for target in ("shop", "muster_config"):
            self.assertEqual(self.compiler_flags(target, "^-O|^-Werror|stack-protector|FORTIFY"), ["-O3"])
        self.assertEqual(self.linker_flags("shop"), [])

    def test_one_message_names_the_packages_of_all_missing_dependencies(self):
        hidden = [f"-DCMAKE_FIND_ROOT_PATH_MODE_{kind}=ONLY" for kind in ("INCLUDE", "LIBRARY", "PACKAGE")]
        errors = self.configure("-DCMAKE_FIND_ROOT_PATH=/nonexistent", *hidden, "-DPKG_CONFIG_EXECUTABLE=false",
                                status=1)
        self.assertEqual(errors.count("CMake Error"), 1, errors)
        named = set(re.search(r"apt install (.*?) If ", errors)[1].split())
        installed_by_dev = set(run(SOURCES / "tools/packages", "list", "build").stdout.split())
        # Boost's names depend on the distribution, and libsystemd is optional.
        libraries = {name for name in installed_by_dev if re.match("lib(?!boost|c6|systemd|prometheus)", name)}
        self.assertLessEqual(libraries, named)
        self.assertLessEqual({name for name in named if "boost" not in name}, installed_by_dev)

    def test_the_users_token_does_not_reach_the_unit_tests(self):
        self.configure()
        with open(self.build / "CTestTestfile.cmake", "a", encoding="utf-8") as tests:
            tests.write("add_test(print_variables /usr/bin/env)\n")
        output = run("env", "CONSUL_HTTP_TOKEN=secret", "OTHER=kept", "ctest", "--test-dir", self.build, "-V", "-R",
                     "print_variables").stdout
        self.assertIn("OTHER=kept", output)
        self.assertNotIn("CONSUL_HTTP_TOKEN", output)

    def test_build_testing_is_not_ignored_after_the_first_configuration(self):
        self.configure("-DBUILD_TESTING=OFF")
        for value in ("ON", "OFF"):
            self.assertEqual(run("cmake", f"-DBUILD_TESTING={value}", self.build).returncode, 0)
            self.assertEqual("integration.roles" in run("ctest", "--test-dir", self.build, "-N").stdout, value == "ON")

    def test_an_absolute_library_directory_does_not_break_pkg_config(self):
        self.configure("-DBUILD_TESTING=OFF", "-DCMAKE_INSTALL_PREFIX=/opt/m", "-DCMAKE_INSTALL_LIBDIR=/opt/lib")
        flags = run("pkg-config", "--cflags", "--libs", self.build / "packaging/muster-actors.pc").stdout.split()
        self.assertLessEqual({"-I/opt/m/include", "-L/opt/lib"}, set(flags))

    def test_a_plain_build_does_not_write_into_the_directory_of_a_preset(self):
        self.configure()
        presets = json.loads((SOURCES / "CMakePresets.json").read_text("utf-8"))["configurePresets"]
        self.assertEqual([preset["name"] for preset in presets if (self.build / preset["name"]).exists()], [])

    def test_an_older_compiler_gets_one_sentence(self):
        errors = self.configure(cxxflags="-U__GNUC__ -D__GNUC__=12", status=1)
        self.assertRegex(errors, r"^CMake Error at \S+ \(message\): Muster needs GCC 16 or later, .* is GNU 12\S*\.$")

    def test_clang_is_accepted_with_the_standard_library_of_gcc(self):
        self.configure(f"-DCMAKE_TOOLCHAIN_FILE={SOURCES}/cmake/clang_toolchain.cmake", "-DBUILD_TESTING=OFF")
        self.assertEqual(self.compiler_flags("muster_base", "--gcc-install-dir"), [CLANG_LIBRARY])

    def test_an_older_node_js_gets_one_sentence_and_a_build_without_the_console_calls_none(self):
        programs = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (programs / "node").write_text("#!/bin/sh\necho v18.19.0\n")
        (programs / "node").chmod(0o755)
        self.enterContext(mock.patch.dict(os.environ, PATH=f"{programs}:{os.environ['PATH']}"))
        self.assertRegex(self.configure(status=1), "needs Node.js 26 or later.* -DMUSTER_CONSOLE=OFF")
        self.configure("-DMUSTER_CONSOLE=OFF")
        self.assertEqual([line for line in self.commands("all") if re.search("npm|node_modules", line)], [])
        self.assertEqual(run("ninja", "-C", self.build, "muster_console_files").returncode, 0)

    def test_another_operating_system_is_refused(self):
        self.assertIn("Linux only", self.configure("-DCMAKE_SYSTEM_NAME=FreeBSD", status=1))


class DefaultTestsTest(unittest.TestCase):
    def is_default(self, name, folders=()):
        """The name is as the manual has it: a module, a file in one of the folders, or a single test."""
        if name.endswith(".test.cpp"):
            files = [file for folder in folders for file in (SOURCES / "muster" / folder).rglob(name)]
            libraries = [next(one for one in file.parents if (one / "CMakeLists.txt").exists()) for file in files]
            return any(library.name in DEFAULT_TESTS for library in libraries)
        return re.sub("^test_", "integration.", name.partition(".")[0]) in DEFAULT_TESTS

    def rows(self, page, heading):
        """For each row of the section's table that names tests, the quoted names of each cell."""
        section = (SOURCES / "docs" / page).read_text("utf-8").split(f"## {heading}\n")[1].split("\n## ")[0]
        rows = [[re.findall("`(.*?)`", cell) for cell in line.split("|")[1:-1]] for line in section.splitlines()]
        rows = [row for row in rows if row and row[-1]]
        self.assertGreater(len(rows), 10)
        return rows

    def test_they_include_all_that_the_two_main_guides_name(self):
        for guide in ("receptionist", "replication"):
            for *_, names in self.rows(f"guide/{guide}.md", "Check each behaviour"):
                self.assertEqual([name for name in names if not self.is_default(name)], [])

    def test_they_include_one_for_each_capability(self):
        for _, folders, names in self.rows("../muster/README.md", "Where to find what"):
            self.assertTrue(any(self.is_default(name, folders) for name in names if "." in name), names)


if __name__ == "__main__":
    unittest.main()
