"""How ./dev builds and tests a small project: beside another ./dev, with the user's flags, and without apt."""

import fcntl
import os
import re
import tempfile
import unittest
from pathlib import Path

from support.commands import run
from support.grid import MUSTER, wait_until
from support.nodes import is_alive
from support.ports import free_ports
from support.program import Program
from support.small_project import SOURCES, write_small_project

# The step notes its pid, and then waits until the test opens the gate.
SLOW_STEP = """add_custom_command(OUTPUT object COMMAND sh -c "echo $$ >>../../begun; exec flock ../../gate true"
    COMMAND touch object VERBATIM)
add_custom_target(slow ALL DEPENDS object)
"""
COMPILED_PROGRAM = f"""enable_language(CXX)
include("{SOURCES}/cmake/toolchain.cmake")
add_executable(program main.cpp)
target_link_libraries(program muster_warnings)
add_test(unit program)
"""


class ProjectTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster project ")))

    def dev(self, *words, status=0, **variables):
        variables = {"MUSTER_FAIL_ON_WARNINGS": "", **variables}
        result = run("env", *(f"{name}={value}" for name, value in variables.items()), self.root / "dev", *words)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def start_dev(self, *words):
        return self.enterContext(Program(str(self.root / "dev"), *words))

    def close_gate(self):
        gate = self.enterContext((self.root / "gate").open("w"))
        fcntl.flock(gate, fcntl.LOCK_EX)
        return gate

    def wait_step(self):
        return wait_until(lambda: int((self.root / "begun").read_text()), "the slow step has begun")


class SecondTerminalTest(ProjectTest):
    def test_two_commands_do_not_build_the_same_file_at_once(self):
        write_small_project(self.root, SLOW_STEP + "add_test(unit true)")
        with self.close_gate():
            first = self.start_dev("test", "release")
            pid = self.wait_step()
            second = self.start_dev("test", "release")
            second.wait_line("Waiting for the build step of another ./dev", in_errors=True)
        self.assertEqual((first.wait_end(), second.wait_end()), (0, 0))
        self.assertEqual((self.root / "begun").read_text(), f"{pid}\n")

    def test_a_terminated_command_leaves_no_build_running(self):
        write_small_project(self.root, SLOW_STEP + "add_test(unit true)")
        with self.close_gate():
            first = self.start_dev("test", "release")
            pid = self.wait_step()
            first.process.terminate()
            wait_until(lambda: not is_alive(pid), "the step has ended")
        self.dev("test", "release")

    def test_a_running_demonstration_blocks_no_build(self):
        targets = "".join(f"add_custom_target({name})\n" for name in ("greeter", "installable"))
        write_small_project(self.root, targets + "add_test(unit true)")
        (self.root / "build/release/bin").mkdir(parents=True)
        (self.root / "build/release/bin/muster").symlink_to(MUSTER)
        (self.root / "examples").symlink_to(SOURCES / "examples")
        demo = self.start_dev("run", "--port", str(free_ports(32)))
        self.addCleanup(demo.wait_end)
        self.addCleanup(demo.process.terminate)
        demo.wait_line("things to try")
        self.assertNotIn("Waiting", self.dev("test", "release"))


class DefaultTestsTest(ProjectTest):
    def test_the_default_and_the_extended_tests_together_are_those_of_the_preset(self):
        names = ["integration.sample", "receptionist.a.b", "integration.sample_2", "other.receptionist.b"]
        write_small_project(self.root, "".join(f"add_test({name} true)\n" for name in [*names, "integration.arm"]))
        for words, expected in (([], names[:2]), (["extended"], names[2:]), (["release"], names),
                                (["--filter", "sample"], names[::2])):
            self.assertCountEqual(re.findall(r"(\S+) \.+ +Passed", self.dev("test", *words)), expected)

    def test_the_receptionists_results_come_before_the_rest_is_built_and_one_summary_has_all(self):
        write_small_project(self.root, SLOW_STEP + "add_test(receptionist.a false)\nadd_test(integration.sample true)\n"
                            'file(WRITE build/release/test-targets.tsv "integration.sample\\tslow\\t\\n")')
        with self.close_gate():
            dev = self.start_dev("test")
            dev.wait_line(r"receptionist\.a .*Failed")
            self.wait_step()
        self.assertNotEqual(dev.wait_end(), 0)
        self.assertEqual([line for line in dev.lines if "tests passed" in line],
                         ["50% tests passed, 1 tests failed out of 2"])
        self.assertIn("./dev test extended", dev.lines[-1])

    def test_the_receptionists_tests_do_not_run_twice(self):
        write_small_project(self.root, "add_test(receptionist.a true)\nadd_test(integration.sample true)\n")
        self.assertEqual(re.findall(r"(\S+) \.+ +Passed", self.dev("test")), ["receptionist.a", "integration.sample"])


class CompilerTest(ProjectTest):
    def write_program(self, text):
        write_small_project(self.root, f'set(CMAKE_MODULE_PATH "{SOURCES}/cmake")\n{COMPILED_PROGRAM}')
        (self.root / "main.cpp").write_text(text)

    def test_a_warning_fails_only_the_checks_and_those_compile_nothing_again(self):
        self.write_program("int main() { int unused; }\n")
        self.dev("test", "release")
        self.assertIn("-Wunused-variable", self.dev("test", "release", status=1, MUSTER_FAIL_ON_WARNINGS=1))
        self.assertIn("no work to do", (self.root / "build/log/build-release.log").read_text())
        (self.root / "main.cpp").write_text("int main() {}\n")
        self.dev("test", "release", MUSTER_FAIL_ON_WARNINGS=1)

    def test_changed_flags_are_not_ignored(self):
        self.write_program("int main() { return STATUS; }\n")
        self.dev("test", "release", status=8, CXXFLAGS="-DSTATUS=1")
        self.dev("test", "release", CXXFLAGS="-DSTATUS=0")


class WithoutAptTest(ProjectTest):
    def test_it_lists_what_is_missing_and_goes_on_once_nothing_is(self):
        write_small_project(self.root, "add_test(integration.sample true)\nif(NOT EXISTS ${PROJECT_SOURCE_DIR}/lib)\n"
                                       '  message(FATAL_ERROR "libsmall is missing")\nendif()')
        (self.root / "tools/packages.txt").write_text(
            "[build]\ncmake : cmake\n[default-test]\nsmall-tools : small-tool\npython3-small : import small\n")
        programs = self.root / "bin"
        programs.mkdir()
        for directory in filter(os.path.isdir, os.environ["PATH"].split(":")):
            for path in Path(directory).glob("*"):
                if not path.name.startswith(("apt", "dpkg")) and not (programs / path.name).is_symlink():
                    (programs / path.name).symlink_to(path)
        output = self.dev("test", status=1, PATH=programs)
        self.assertEqual(re.findall(r"the (?:program|module) (\S+)", output), ["small-tool", "small"])
        self.assertIn("libsmall is missing", output)

        for name in ("bin/small-tool", "small.py", "lib"):
            (self.root / name).touch(0o755)
        self.assertIn("100% tests passed", self.dev("test", PATH=programs, PYTHONPATH=self.root))


if __name__ == "__main__":
    unittest.main()
