"""The library, cross-compiled for aarch64, under qemu-user. MUSTER_ARM_ROOT has Debian's libraries for arm64."""

import os
import subprocess
import unittest
from pathlib import Path

from support.grid import wait_until
from support.installed import SOURCES
from support.ports import free_port
from support.program import Program
from support.proxies import fetch

ROOT = os.environ["MUSTER_ARM_ROOT"]
COMPILER = os.environ["MUSTER_ARM_COMPILER"]
[RUN_TIME] = Path(COMPILER).glob("lib/gcc/aarch64-*/15.*")
BUILD = Path(os.environ["MUSTER_BUILD"]) / "arm"
QEMU = ("qemu-aarch64", "-L", f"{COMPILER}/aarch64-conda-linux-gnu/sysroot",
        "-E", f"LD_LIBRARY_PATH={RUN_TIME}:{ROOT}/usr/lib/aarch64-linux-gnu")
GREETER, GUEST = "sample-receptionist-1", "sample-clusters-1"
SETTINGS = {
    "CMAKE_SYSTEM_NAME": "Linux", "CMAKE_SYSTEM_PROCESSOR": "aarch64",
    "CMAKE_CXX_COMPILER": f"{COMPILER}/bin/aarch64-conda-linux-gnu-g++", "MUSTER_GCC_MIN": "15",
    "CMAKE_LIBRARY_ARCHITECTURE": "aarch64-linux-gnu",
    "CMAKE_CROSSCOMPILING_EMULATOR": ";".join(QEMU), "CMAKE_FIND_ROOT_PATH": ROOT,
    **{f"CMAKE_FIND_ROOT_PATH_MODE_{kind}": "ONLY" for kind in ("INCLUDE", "LIBRARY", "PACKAGE")},
    "CMAKE_CXX_FLAGS": f'-isystem "{ROOT}/usr/include/aarch64-linux-gnu"', "CMAKE_CXX_FLAGS_RELEASE": "-O1",
    "MUSTER_REGISTRY": "OFF", "MUSTER_WERROR": "ON",
}


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, timeout=1700, check=False)
    assert result.returncode == 0, f"{command}: {result.stdout[-4000:]}{result.stderr[-4000:]}"
    return result.stdout


def on_arm(name, *arguments):
    return Program(*QEMU, str(BUILD / "bin" / name), *arguments)


def on_x86(name, *arguments):
    return Program(os.path.join(os.environ["MUSTER_CLIENTS"], name), *arguments)


class ArmTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        run("cmake", "-G", "Ninja", "-S", SOURCES, "-B", BUILD,
            *(f"-D{key}={value}" for key, value in SETTINGS.items()))
        jobs = run(SOURCES / "tools/jobs", "compilers").strip()
        run("ninja", "-C", BUILD, "-j", jobs, "receptionist_test", GREETER, GUEST)

    def test_the_tests_of_the_receptionist_pass(self):
        self.assertRegex(run(*QEMU, BUILD / "tests/receptionist_test", "--gtest_brief=1"), r"PASSED +\] \d{3,} tests")

    def test_it_calls_and_joins_a_node_on_x86_and_the_other_way_round(self):
        for server, caller in ((on_arm, on_x86), (on_x86, on_arm)):
            pages = f"127.0.0.1:{free_port()}"
            seed = self.enterContext(server(GREETER, f"--cluster.http={pages}"))
            address = seed.wait_line("listens: (.+)$", in_errors=True)[1]
            self.enterContext(caller(GUEST, "--seed", address)).wait_line("^Hello, guest$")
            self.enterContext(caller(GREETER, "--seed", address))
            wait_until(lambda: 'registrations{origin="others"} 1' in fetch(f"http://{pages}/metrics"), "it has joined")


if __name__ == "__main__":
    unittest.main()
