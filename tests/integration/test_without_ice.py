"""On a machine without Ice, programs with muster::actors and muster::arbiter build in each way, and form a cluster."""

import glob
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from support.grid import wait_until
from support.ports import free_port
from support.privileges import ONE_USER, needs_prefix
from support.program import Program

SOURCES = Path(__file__).resolve().parents[2]
ICE_FILES = ("/usr/include/Ice*", "/usr/share/ice", "/usr/bin/slice2cpp", "/usr/lib/*/libIce*")

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(greeter LANGUAGES CXX)
if(MUSTER_SOURCES)
  include(FetchContent)
  FetchContent_Declare(muster SOURCE_DIR ${MUSTER_SOURCES})
  FetchContent_MakeAvailable(muster)
  if(TARGET muster::runtime)
    message(FATAL_ERROR "Ice is not hidden")
  endif()
else()
  find_package(muster REQUIRED COMPONENTS arbiter)
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(MODULE REQUIRED muster-actors muster-arbiter)
  add_executable(greeter_by_pkg_config greeter.cpp)
  target_compile_options(greeter_by_pkg_config PRIVATE ${MODULE_CFLAGS})
  target_link_libraries(greeter_by_pkg_config PRIVATE ${MODULE_LDFLAGS})
  find_package(GTest REQUIRED)
  add_executable(failover failover.cpp)
  target_link_libraries(failover PRIVATE muster::testing GTest::gtest_main)
endif()
add_executable(greeter greeter.cpp)
target_link_libraries(greeter PRIVATE muster::actors muster::arbiter)
add_executable(parts parts.cpp)
target_link_libraries(parts PRIVATE muster::message muster::receptionist muster::placement muster::routing)
"""

PARTS = """#include <muster/actor/test_system.hpp>
#include <muster/receptionist/receptionist.hpp>
int main() {
  muster::testing::test_system env;
  muster::receptionist::start(env.system, nullptr);
}
"""


def without_ice(*command):
    """Wraps a command, so that it runs in a mount namespace in which Ice's files and folders are empty."""
    paths = sorted({os.path.realpath(path) for pattern in ICE_FILES for path in glob.glob(pattern)})
    mounts = [f"mount {'-t tmpfs none' if os.path.isdir(path) else '--bind /dev/null'} {path}" for path in paths]
    script = " && ".join([*mounts, 'exec "$@"'])
    return [*ONE_USER, "--mount", "sh", "-c", script, "sh", *map(str, command)]


def run(*command):
    result = subprocess.run(without_ice(*command), capture_output=True, text=True, timeout=850, check=False)
    assert result.returncode == 0, f"{command}: {result.stdout[-4000:]}{result.stderr[-4000:]}"
    return result.stdout


def first_sample(text):
    return text.split("```cpp\n")[1].split("```")[0]


def last_listing(greeter):
    return next((line for line in reversed(greeter.lines) if line.endswith("can greet")), None)


@needs_prefix(*ONE_USER, "--mount")
class WithoutIceTest(unittest.TestCase):
    def setUp(self):
        # A fixed path lets ccache reuse the results of earlier runs.
        self.folder = Path(os.environ["MUSTER_BUILD"]) / "without-ice"
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir()
        self.addCleanup(shutil.rmtree, self.folder)

    def build_programs(self, option):
        (self.folder / "CMakeLists.txt").write_text(PROJECT)
        (self.folder / "greeter.cpp").write_text(first_sample((SOURCES / "README.md").read_text("utf-8")))
        (self.folder / "parts.cpp").write_text(PARTS)
        guide = (SOURCES / "docs/guide/actors.md").read_text("utf-8").split("## Test a cluster")[1]
        (self.folder / "failover.cpp").write_text(first_sample(guide))
        launcher = ["-DCMAKE_CXX_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else []
        run("cmake", "-S", self.folder, "-B", self.folder / "build", "-G", "Ninja", option, *launcher,
            f"-DCMAKE_CXX_COMPILER={os.environ['MUSTER_CXX']}")
        run("cmake", "--build", self.folder / "build")

    def assert_the_parts_link_no_ice(self):
        link_line = run("ninja", "-C", self.folder / "build", "-t", "commands", "-s", "parts")
        for part in ("message", "receptionist", "placement", "routing"):
            self.assertIn(f"libmuster_{part}.a", link_line)
        self.assertNotRegex(link_line, "libIce|-lIce|muster_ice|muster_slice")
        run(self.folder / "build/parts")

    def assert_they_meet(self, first, second):
        build, address = self.folder / "build", f"127.0.0.1:{free_port()}"
        anna = self.enterContext(Program(*without_ice(build / first, "--name", "anna", "--listen", address)))
        anna.wait_line("^Hello, anna$")
        bert = self.enterContext(Program(*without_ice(build / second, "--name", "bert", "--seed", address)))
        for program in (anna, bert):
            program.wait_line("^Hello, bert$")
        wait_until(lambda: last_listing(anna) == last_listing(bert) == "anna bert can greet", "both list both nodes")

    def test_find_package_and_pkg_config(self):
        with self.assertRaisesRegex(AssertionError, "error while loading shared libraries.*libIce"):
            run(os.environ["MUSTER_BINARY"], "--version")
        run("cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", self.folder / "prefix", "--component", "dev")
        self.build_programs(f"-DCMAKE_PREFIX_PATH={self.folder / 'prefix'}")
        self.assert_they_meet("greeter", "greeter_by_pkg_config")
        run(self.folder / "build/failover")
        self.assert_the_parts_link_no_ice()

    def test_fetch_content(self):
        self.build_programs(f"-DMUSTER_SOURCES={SOURCES}")
        self.assert_they_meet("greeter", "greeter")
        self.assert_the_parts_link_no_ice()


if __name__ == "__main__":
    unittest.main()
