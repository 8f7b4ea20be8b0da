"""Builds users' programs against the installed library."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[3]
CFLAGS = "$(pkg-config --cflags muster-actors)"
LIBS = "$(pkg-config --libs --static muster-actors)"


class InstalledTest(unittest.TestCase):
    """The tests of a class share `folder`, which has the library in `prefix`."""

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-user-")))
        cls.shell('cmake --install "$MUSTER_BUILD" --prefix prefix --component dev')

    @classmethod
    def shell(cls, line):
        modules = ":".join(map(str, cls.folder.glob("prefix/**/pkgconfig")))
        result = subprocess.run(line, shell=True, cwd=cls.folder, capture_output=True, text=True, timeout=800,
                                env={**os.environ, "PKG_CONFIG_PATH": modules, "SOURCES": str(SOURCES)}, check=False)
        assert result.returncode == 0, f"{line}\n{result.stdout[-4000:]}{result.stderr[:4000]}"
        return result.stdout

    @classmethod
    def write(cls, name, text):
        (cls.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (cls.folder / name).write_text(text)
