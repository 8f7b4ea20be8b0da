"""Each installed header compiles as the only include of a program."""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.installed import CFLAGS, InstalledTest


class InstalledHeadersTest(InstalledTest):
    def test_each_compiles_alone(self):
        root = self.folder / "prefix/include"
        headers = sorted(str(path.relative_to(root)) for path in root.rglob("*") if path.is_file())
        self.assertIn("muster/muster.hpp", headers)
        compiler = f"$MUSTER_CXX {CFLAGS} -fsyntax-only -x c++ -"
        with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            results = [pool.submit(self.shell, f"echo '#include <{header}>' | {compiler}") for header in headers]
        for header, result in zip(headers, results):
            with self.subTest(header):
                result.result()


if __name__ == "__main__":
    unittest.main()
