"""Programs that were written against a release build unchanged against today's installation, and run."""

import os
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.agents import AgentGrid
from support.grid import wait_until
from support.ports import free_port
from support.program import Program

SOURCES = Path(__file__).resolve().parents[2]
RELEASED = SOURCES / "tests/released"
# The pages of the manual may move, although the list of 0.4.0 has them.
MANUAL = "share/doc/muster/docs/"
# Only the package's own configuration included this file, to find tl::expected.
WITHDRAWN = "LIBDIR/cmake/muster/muster_expected.cmake"

PROJECT = """cmake_minimum_required(VERSION 3.25)
project(users LANGUAGES CXX)
function(check_targets release)
  file(STRINGS ${RELEASED}/${release}/targets.txt targets)
  foreach(target IN LISTS targets)
    if(NOT TARGET ${target})
      message(SEND_ERROR "the target ${target} of ${release} is missing")
    endif()
  endforeach()
endfunction()
find_package(muster 0.1 REQUIRED COMPONENTS registry)
check_targets(0.1.0)
find_package(muster 0.2 REQUIRED COMPONENTS arbiter registry)
check_targets(0.2.0)
find_package(muster 0.3 REQUIRED COMPONENTS arbiter registry)
check_targets(0.3.0)
find_package(muster 0.4 REQUIRED COMPONENTS arbiter registry)
check_targets(0.4.0)
find_package(muster 0.5 REQUIRED COMPONENTS arbiter client registry)
check_targets(0.5.0)
find_package(muster 0.6 REQUIRED COMPONENTS arbiter client registry)
check_targets(0.6.0)
find_package(muster 0.7 REQUIRED COMPONENTS arbiter client registry)
check_targets(0.7.0)
find_package(muster 0.8 REQUIRED COMPONENTS arbiter client registry)
check_targets(0.8.0)
add_executable(first ${RELEASED}/d0d1d53/program.cpp)
add_executable(second ${RELEASED}/0.1.0/program.cpp)
add_executable(chat ${RELEASED}/0.2.0/chat.cpp)
foreach(program first second chat)
  target_link_libraries(${program} PRIVATE muster::runtime)
endforeach()
add_executable(third ${RELEASED}/0.2.0/program.cpp)
target_link_libraries(third PRIVATE muster::actors muster::arbiter muster::testing)
add_executable(fourth ${RELEASED}/0.3.0/program.cpp)
target_link_libraries(fourth PRIVATE muster::actors muster::testing)
add_executable(greeter ${RELEASED}/0.3.0/greeter.cpp)
add_executable(fifth ${RELEASED}/0.4.0/program.cpp)
add_executable(watching_greeter ${RELEASED}/0.4.0/greeter.cpp)
foreach(program greeter fifth watching_greeter)
  target_link_libraries(${program} PRIVATE muster::actors)
endforeach()
add_executable(sixth ${RELEASED}/0.5.0/program.cpp)
target_link_libraries(sixth PRIVATE muster::actors muster::client)
add_executable(seventh ${RELEASED}/0.6.0/program.cpp)
target_link_libraries(seventh PRIVATE muster::actors muster::client muster::testing)
add_executable(eighth ${RELEASED}/0.7.0/program.cpp)
target_link_libraries(eighth PRIVATE muster::actors)
add_executable(ninth ${RELEASED}/0.8.0/program.cpp)
target_link_libraries(ninth PRIVATE muster::actors)
find_package(muster 0.9 REQUIRED COMPONENTS arbiter client registry)
file(GLOB sources ${RELEASED}/0.9.0/*.cpp)
foreach(source IN LISTS sources)
  cmake_path(GET source STEM name)
  add_executable(0.9.0-${name} ${source})
  target_link_libraries(0.9.0-${name} PRIVATE muster::actors)
endforeach()
"""


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, timeout=600, check=False)
    assert result.returncode == 0, f"{command}: {result.stdout[-4000:]}{result.stderr[-4000:]}"
    return result.stdout


class ReleasedProgramsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-released-")))
        cls.prefix = folder / "prefix"
        cls.build = folder / "build"
        run("cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", cls.prefix, "--component", "dev")
        (folder / "CMakeLists.txt").write_text(PROJECT)
        run("cmake", "-S", folder, "-B", cls.build, "-G", "Ninja", f"-DRELEASED={RELEASED}",
            f"-DCMAKE_PREFIX_PATH={cls.prefix}", f"-DCMAKE_CXX_COMPILER={os.environ['MUSTER_CXX']}")

    def built(self, program):
        run("ninja", "-C", self.build, program)
        return str(self.build / program)

    def linked_by_pkg_config(self, program, module):
        linked = self.built(program) + "_by_pkg_config"
        [compiled] = self.build.glob(f"CMakeFiles/{program}.dir/**/program.cpp.o")
        [folder] = self.prefix.glob("**/pkgconfig")
        flags = shlex.split(run("env", f"PKG_CONFIG_PATH={folder}", "pkg-config", "--libs", module))
        run(os.environ["MUSTER_CXX"], compiled, *flags, "-o", linked)
        return linked

    def run_beside_an_agent(self, program):
        agent = self.enterContext(AgentGrid()).add_server("a").start()
        return run("env", f"MUSTER_ADDR={agent.address}", program, f"127.0.0.1:{free_port()}")

    def test_the_program_of_d0d1d53_runs(self):
        self.assertEqual(run(self.built("first")), "done\n")

    def test_the_program_of_0_1_0_runs(self):
        self.assertEqual(run(self.built("second")), "done\n")

    def test_the_program_of_0_2_0_runs(self):
        self.assertEqual(run(self.built("third")), "done\n")

    def test_the_program_of_0_3_0_runs(self):
        self.assertEqual(run(self.built("fourth")), "done\n")

    def test_the_program_of_0_4_0_runs(self):
        self.assertEqual(run(self.built("fifth")), "done\n")

    def test_the_program_of_0_5_0_runs(self):
        self.assertEqual(self.run_beside_an_agent(self.built("sixth")), "done\n")

    def test_the_program_of_0_6_0_runs(self):
        program, grid = self.built("seventh"), self.enterContext(AgentGrid())
        server = grid.add_server("a").start()
        server.consul.register("far", Port=0, Ports=[{"Name": "http", "Port": 80, "Default": True}])
        agent = grid.add_agent("n", server).start()
        self.assertEqual(run("env", f"MUSTER_ADDR={agent.address}", program), "done\n")

    def test_the_program_of_0_7_0_runs(self):
        self.assertEqual(run(self.built("eighth")), "done\n")

    def test_the_program_of_0_8_0_runs(self):
        self.assertEqual(run(self.built("ninth")), "done\n")

    def test_the_program_of_0_9_0_runs(self):
        self.assertEqual(run(self.built("0.9.0-program")), "done\n")

    def test_the_programs_in_the_guide_to_actors_of_0_9_0_print_what_the_guide_shows(self):
        self.assertEqual(run(self.built("0.9.0-actors-1")), "30 cents are left\nthere are only 30 cents\n")
        self.assertEqual(run(self.built("0.9.0-actors-2")), "6\n")

    def test_the_program_in_the_readme_of_0_9_0_lists_its_own_node(self):
        self.enterContext(Program(self.built("0.9.0-readme-1"), "--name", "anna")).wait_line("^anna can greet$")

    def test_a_guest_of_0_9_0_calls_the_greeter_of_the_guide(self):
        guest, greeter = self.built("0.9.0-clusters-1"), self.built("0.9.0-receptionist-1")
        address = f"127.0.0.1:{free_port()}"
        self.enterContext(Program(greeter, "--listen", address)).wait_line("^Hello, world$")
        self.assertEqual(run(guest, "--seed", address), "Hello, guest\n")

    def test_the_batch_job_of_0_9_0_delivers_its_input_to_the_printer_of_the_guide(self):
        batch_job, program = self.built("0.9.0-clusters-2"), self.built("0.9.0-receptionist-2")
        address = f"127.0.0.1:{free_port()}"
        printer = self.enterContext(Program(program, "--listen", address))
        printer.wait_line("^a test page$")
        job = self.enterContext(Program(batch_job, "--seed", address))
        job.write_line("a letter")
        job.end_input()
        self.assertEqual(job.wait_end(), 0, job.errors)
        printer.wait_line("^a letter$")

    def test_the_clerk_of_0_9_0_finds_its_printer(self):
        self.enterContext(Program(self.built("0.9.0-receptionist-3"))).wait_line("^/user/laser prints an invoice$")

    def test_the_program_of_0_2_0_links_with_the_pkg_config_module_muster_arbiter(self):
        """test_packages.py links the other modules: muster-actors, muster and muster-registry."""
        self.assertEqual(run(self.linked_by_pkg_config("third", "muster-arbiter")), "done\n")

    def test_the_program_of_0_5_0_links_with_the_pkg_config_module_muster_client(self):
        self.assertEqual(self.run_beside_an_agent(self.linked_by_pkg_config("sixth", "muster-client")), "done\n")

    def test_every_include_path_of_every_release_leads_to_a_header(self):
        headers = {header for file in RELEASED.glob("*/headers.txt") for header in file.read_text().split()}
        source = self.build / "headers.cpp"
        source.write_text("".join(f"#include <{header}>\n" for header in sorted(headers)))
        run(os.environ["MUSTER_CXX"], "-std=c++23", "-M", "-DICE_CPP11_MAPPING", f"-I{self.prefix}/include",
            f"-I{self.prefix}/include/muster/slice", source)

    def test_every_other_released_path_outside_the_manual_is_installed(self):
        run("cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", self.prefix, "--component", "runtime")
        [modules] = self.prefix.glob("**/pkgconfig")
        libraries = str(modules.parent.relative_to(self.prefix))
        paths = {path.replace("LIBDIR", libraries) for file in RELEASED.glob("*/paths.txt")
                 for path in file.read_text().split() if not path.startswith((MANUAL, WITHDRAWN))}
        self.assertEqual([path for path in sorted(paths) if not (self.prefix / path).is_file()], [])

    def test_the_program_in_the_readme_of_0_2_0_finds_the_actor_of_another_node(self):
        chat = self.built("chat")
        anna = self.enterContext(Program(chat, "anna"))
        bert = self.enterContext(Program(chat, "bert", anna.wait_line("Join me at (.*)")[1]))
        wait_until(lambda: bert.write_line("hello") or "hello" in anna.lines, "anna prints the line of bert")

    def test_the_program_in_the_readme_of_0_3_0_greets_alone_and_with_a_seed(self):
        greeter, address = self.built("greeter"), f"127.0.0.1:{free_port()}"
        for option in ("--listen", "--seed"):
            self.enterContext(Program(greeter, option, address)).wait_line("^Hello, world$")

    def test_the_program_in_the_readme_of_0_4_0_sees_another_node_come_and_go(self):
        greeter, address = self.built("watching_greeter"), f"127.0.0.1:{free_port()}"
        anna = self.enterContext(Program(greeter, "--name", "anna", "--listen", address))
        bert = self.enterContext(Program(greeter, "--name", "bert", "--seed", address))
        wait_until(lambda: bert.lines[-1] == "anna bert can greet", "bert lists both nodes")
        anna.kill()
        wait_until(lambda: bert.lines[-1] == "bert can greet", "bert lists only itself")


if __name__ == "__main__":
    unittest.main()
