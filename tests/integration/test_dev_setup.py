"""`./dev setup` with the real apt, on an archive and a list of installed packages that the test makes up."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from support.grid import WAIT_MAX_S

SOURCES = pathlib.Path(__file__).resolve().parents[2]


def control(name, relations="", version="1"):
    return f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: none\nDescription: none\n{relations}"


class SetupTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="muster-setup-")))
        shutil.copy(SOURCES / "dev", self.root)
        shutil.copytree(SOURCES / "tools", self.root / "tools")
        for folder in ("archive", "var/lib/apt/lists/partial", "var/cache/apt/archives/partial"):
            (self.root / folder).mkdir(parents=True)
        self.write("etc/apt/sources.list", f"deb [trusted=yes] copy:{self.root}/archive ./\n")
        self.write("apt.conf", f'Dir "{self.root}"; Dir::State::status "{self.root}/dpkg/status";\n')
        # An installation only prints what it would do, so it needs no root.
        self.write("bin/apt-get", '#!/bin/sh\ncase " $* " in *" install -y "*) set -- --simulate "$@" ;; esac\n'
                                  f'exec {shutil.which("apt-get")} "$@"\n').chmod(0o755)
        self.write("bin/sudo", '#!/bin/sh\nexec "$@"\n').chmod(0o755)
        self.environment = {**os.environ, "APT_CONFIG": f"{self.root}/apt.conf", "DPKG_ADMINDIR": f"{self.root}/dpkg",
                            "PATH": f"{self.root}/bin:{os.environ['PATH']}"}

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")
        return path

    def shell(self, line, check=True):
        return subprocess.run(line, shell=True, cwd=self.root, env=self.environment, capture_output=True, text=True,
                              timeout=WAIT_MAX_S, check=check)

    def offer(self, name, relations="", version="1"):
        self.write(f"{name}/DEBIAN/control", control(name, relations, version)).parent.chmod(0o755)
        self.write(f"{name}/usr/lib/{name}.txt", version)
        self.shell(f"dpkg-deb --root-owner-group --build {name} archive")

    def set_up(self, wanted, installed, version="1"):
        self.write("tools/packages.txt", f"[build]\n{wanted}\n")
        self.write("dpkg/status", control(installed, "Status: install ok installed\n", version))
        self.shell("cd archive && dpkg-scanpackages --multiversion . >Packages && apt-get update")
        return self.shell("./dev setup build", check=False)

    def actions(self):
        return self.shell("grep -oE '^(Inst|Remv) [^ ]+' build/log/setup.log", check=False).stdout.splitlines()

    def test_the_users_boost_is_not_removed_and_ours_is_unpacked_instead(self):
        self.offer("libboost1.81-dev", "Conflicts: libboost1.74-dev\n")
        self.offer("libboost-json1.81.0")
        self.offer("libboost-json1.81-dev", "Depends: libboost1.81-dev, libboost-json1.81.0\n")
        result = self.set_up("libboost-json1.81-dev", installed="libboost1.74-dev")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("would remove libboost1.74-dev", result.stderr)
        self.assertEqual(self.actions(), ["Inst libboost-json1.81.0"])
        self.assertCountEqual(os.listdir(self.root / "build/boost/usr/lib"),
                              ["libboost1.81-dev.txt", "libboost-json1.81-dev.txt"])
        self.assertEqual(self.shell("./dev setup build").stderr, "All packages are installed for: build\n")

    def test_an_older_tool_gets_one_sentence_before_anything_is_installed(self):
        self.offer("libfmt-dev")
        self.environment.pop("CXX", None)
        for program, output, sentence in (
                ("c++", "12.2.0", "GCC 16 or later, but c++ is version 12.2.0"),
                ("c++", "clang version 19.1.7", "clang 22 or later, but c++ is version 19.1.7"),
                ("cmake", "cmake version 3.25.1", "CMake 4.4 or later, but cmake is version 3.25.1"),
                ("node", "v18.19.0", "Node.js 26 or later, but node is version 18.19.0"),
                ("node", "", "Node.js 26 or later, but node was not found")):
            tool = self.write(f"bin/{program}", f"#!/bin/sh\necho {output}\n")
            tool.chmod(0o755)
            result = self.set_up("libfmt-dev", installed="other")
            self.assertEqual((result.returncode, self.actions()), (1, []))
            self.assertRegex(result.stderr, f"^dev: Muster needs {re.escape(sentence)}; .*\n$")
            tool.unlink()

    def test_cmake_4_10_is_not_older_than_4_4(self):
        self.write("bin/cmake", "#!/bin/sh\necho cmake version 4.10.0\n").chmod(0o755)
        self.assertEqual(self.set_up("", installed="other").returncode, 0)

    def test_a_later_boost_is_accepted(self):
        for version in ("1.74", "1.88", "1.92"):
            self.offer(f"libboost{version}-dev")
            self.offer(f"libboost-json{version}-dev")
        for installed, expected in (("libboost1.88-dev", "1.88"), ("other", "1.92")):
            self.set_up("libboost-json1.81-dev", installed)
            self.assertEqual(self.actions(), [f"Inst libboost-json{expected}-dev"])

    def test_ice_3_8_stays_and_3_7_is_unpacked_beside_it(self):
        self.offer("libzeroc-ice3.7")
        self.offer("libzeroc-ice-dev", "Depends: libzeroc-ice3.7\n", "3.7.8")
        self.offer("libzeroc-ice-dev", version="3.8.3")
        result = self.set_up("libzeroc-ice-dev", "libzeroc-ice-dev", "3.8.3")
        self.assertEqual((result.returncode, self.actions()), (0, ["Inst libzeroc-ice3.7"]), result.stderr)
        self.assertEqual((self.root / "build/ice/usr/lib/libzeroc-ice-dev.txt").read_text(), "3.7.8")
        self.assertEqual(self.shell("./dev setup build").stderr, "All packages are installed for: build\n")

    def test_without_ice_3_7_it_names_the_alternatives_before_it_installs_anything(self):
        self.offer("ccache")
        self.offer("libzeroc-ice-dev", version="3.8.3")
        for installed in ("libzeroc-ice-dev", "other"):
            result = self.set_up("ccache\nlibzeroc-ice-dev", installed, "3.8.3")
            self.assertEqual((result.returncode, self.actions()), (1, []))
            self.assertRegex(result.stderr, "tarball.*only the library")

    def test_a_group_whose_comment_names_another_group_is_not_unknown(self):
        self.write("tools/packages.txt", "[build] # includes [library]\n")
        self.assertEqual(self.shell("./dev setup build", check=False).returncode, 0)

    def test_any_other_conflict_is_named_and_nothing_is_installed(self):
        self.offer("libcurl4-openssl-dev", "Conflicts: libcurl4-gnutls-dev\n")
        result = self.set_up("libcurl4-openssl-dev", installed="libcurl4-gnutls-dev")
        self.assertEqual((result.returncode, self.actions()), (1, []))
        self.assertRegex(result.stderr, "remove libcurl4-gnutls-dev, .* apt-get install .* libcurl4-openssl-dev\n")

    def test_ubuntus_stub_of_chromium_is_not_installed(self):
        self.offer("chromium-browser", "Provides: chromium\n")
        self.offer("libzeroc-icestorm3.7t64")
        lines = (SOURCES / "tools/packages.txt").read_text("utf-8").splitlines(keepends=True)
        result = self.set_up("".join(line for line in lines if line.startswith(("chromium", "libzeroc-icestorm"))), "a")
        self.assertEqual((result.returncode, self.actions()), (0, ["Inst libzeroc-icestorm3.7t64"]), result.stderr)


if __name__ == "__main__":
    unittest.main()
