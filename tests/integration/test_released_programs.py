"""The programs of release 0.9.0 and the examples build unchanged in each way that the manual shows."""

import os
import shlex
import shutil
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.ports import free_port
from support.program import Program

SOURCES = Path(__file__).resolve().parents[2]
RELEASED = SOURCES / "tests/released/0.9.0"
COMPILER = os.environ["MUSTER_CXX"]

PROJECT = """cmake_minimum_required(VERSION 3.25)
project(users LANGUAGES CXX)
if(MUSTER_SOURCES)
  include(FetchContent)
  FetchContent_Declare(muster SOURCE_DIR ${MUSTER_SOURCES})
  FetchContent_MakeAvailable(muster)
else()
  find_package(muster 0.9 REQUIRED COMPONENTS arbiter client)
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_SOURCE_DIR})
file(GLOB sources ${RELEASED}/*.cpp)
foreach(source IN LISTS sources)
  cmake_path(GET source STEM name)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE muster::actors)
endforeach()
add_subdirectory(examples)
"""
# The sources of each example, below examples/.
EXAMPLES = {**{f"example-{path.stem}": [path.name] for path in (SOURCES / "examples").glob("*.cpp")},
            "example-gateway": ["gateway/gateway_main.cpp", "gateway/http_server.cpp"],
            "example-gateway-worker": ["gateway/worker_main.cpp"],
            "example-gateway-test": ["gateway/service.test.cpp"]}
# The pkg-config modules of the programs that need more than muster-actors.
MODULES = {"example-carts": ["muster-actors", "sqlite3"], "example-gateway-test": ["muster-actors", "gtest_main"],
           "example-leader": ["muster-arbiter"],
           **dict.fromkeys(("example-follow", "example-offer", "example-shop"), ["muster-client"])}


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, timeout=1500, check=False)
    assert result.returncode == 0, f"{command}: {result.stdout[-4000:]}{result.stderr[-4000:]}"
    return result.stdout


class EachWay:
    """A subclass supplies `build`, which puts all programs into `folder`."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-released-")))
        # In their own place, the examples would find the headers of the source tree.
        shutil.copytree(SOURCES / "examples", cls.folder / "examples")
        cls.build()

    @classmethod
    def install(cls):
        run("cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", cls.folder / "prefix", "--component", "dev")
        return cls.folder / "prefix"

    @classmethod
    def build_with_cmake(cls, option):
        (cls.folder / "CMakeLists.txt").write_text(PROJECT)
        run("cmake", "-S", cls.folder, "-B", cls.folder / "build", "-G", "Ninja", option, f"-DRELEASED={RELEASED}",
            f"-DCMAKE_CXX_COMPILER={COMPILER}")
        run("ninja", "-C", cls.folder / "build")

    def built(self, program):
        return str(self.folder / program)

    def test_all_examples_are_built(self):
        """test_examples.py and test_gateway.py run them."""
        self.assertCountEqual([path.name for path in self.folder.glob("example-*")], EXAMPLES)

    def test_the_program_of_0_9_0_runs(self):
        self.assertEqual(run(self.built("program")), "done\n")

    def test_the_programs_in_the_guide_to_actors_of_0_9_0_print_what_the_guide_shows(self):
        self.assertEqual(run(self.built("actors-1")), "30 cents are left\nthere are only 30 cents\n")
        self.assertEqual(run(self.built("actors-2")), "6\n")

    def test_the_program_in_the_readme_of_0_9_0_lists_its_own_node(self):
        self.enterContext(Program(self.built("readme-1"), "--name", "anna")).wait_line("^anna can greet$")

    def test_a_guest_of_0_9_0_calls_the_greeter_of_the_guide(self):
        guest, greeter = self.built("clusters-1"), self.built("receptionist-1")
        address = f"127.0.0.1:{free_port()}"
        self.enterContext(Program(greeter, "--listen", address)).wait_line("^Hello, world$")
        self.assertEqual(run(guest, "--seed", address), "Hello, guest\n")

    def test_the_batch_job_of_0_9_0_delivers_its_input_to_the_printer_of_the_guide(self):
        batch_job, program = self.built("clusters-2"), self.built("receptionist-2")
        address = f"127.0.0.1:{free_port()}"
        printer = self.enterContext(Program(program, "--listen", address))
        printer.wait_line("^a test page$")
        job = self.enterContext(Program(batch_job, "--seed", address))
        job.write_line("a letter")
        job.end_input()
        self.assertEqual(job.wait_end(), 0, job.errors)
        printer.wait_line("^a letter$")

    def test_the_clerk_of_0_9_0_finds_its_printer(self):
        self.enterContext(Program(self.built("receptionist-3"))).wait_line("^/user/laser prints an invoice$")


class FindPackageTest(EachWay, unittest.TestCase):
    @classmethod
    def build(cls):
        cls.build_with_cmake(f"-DCMAKE_PREFIX_PATH={cls.install()}")


class FetchContentTest(EachWay, unittest.TestCase):
    @classmethod
    def build(cls):
        cls.build_with_cmake(f"-DMUSTER_SOURCES={SOURCES}")


class PkgConfigTest(EachWay, unittest.TestCase):
    @classmethod
    def build(cls):
        [modules] = cls.install().glob("**/pkgconfig")
        programs = {path.stem: [path] for path in RELEASED.glob("*.cpp")}
        programs |= {name: [cls.folder / "examples" / file for file in files] for name, files in EXAMPLES.items()}

        def build_program(name):
            flags = run("env", f"PKG_CONFIG_PATH={modules}", "pkg-config", "--cflags", "--libs",
                        *MODULES.get(name, ["muster-actors"]))
            run(COMPILER, *programs[name], f"-I{cls.folder}", "-o", cls.folder / name, *shlex.split(flags))

        with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            list(pool.map(build_program, programs))


if __name__ == "__main__":
    unittest.main()
