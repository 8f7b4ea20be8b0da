"""The guide's recipe, with conda-forge's opentelemetry-cpp."""

import re
import unittest

from support.compilers import CLANG_LIBRARY
from support.installed import CFLAGS, LIBS, InstalledTest

EXAMPLE = '"$SOURCES/examples/opentelemetry/orders.cpp"'
FLAGS = f'{CFLAGS} -I"$SOURCES" -idirafter "$MUSTER_OPENTELEMETRY/include"'


class OpenTelemetryTest(InstalledTest):
    def test_spans_inside_coroutines_that_overlap_are_no_orphans(self):
        libraries = " ".join(f"-lopentelemetry_{name}"
                             for name in ("exporter_ostream_span", "trace", "resources", "common"))
        self.shell(f'$MUSTER_CXX {EXAMPLE} {FLAGS} {LIBS} {libraries} "$MUSTER_OPENTELEMETRY/lib/libstdc++.so.6" '
                   '-L"$MUSTER_OPENTELEMETRY/lib" -Wl,-rpath,"$MUSTER_OPENTELEMETRY/lib"')
        spans = re.findall(r"(?s) name +: ([\w ]+).*? span_id +: (\w+).*? parent_span_id: (\w+)", self.shell("./a.out"))
        names = {span_id: name for name, span_id, _ in spans}
        parents = {"buy": None, "order": "buy", "pack": "order", "label": "pack"}
        self.assertEqual({name: names.get(parent) for name, _, parent in spans},
                         {f"{name} {number}": parent and f"{parent} {number}"
                          for name, parent in parents.items() for number in range(50)})

    def test_the_recipe_passes_the_linter(self):
        """./dev check cannot compile it, because Debian 12 has no OpenTelemetry."""
        linter = "clang-tidy-22 --quiet --header-filter=bridge.hpp"
        self.assertEqual(self.shell(f"{linter} {EXAMPLE} -- {FLAGS} {CLANG_LIBRARY}"), "")


if __name__ == "__main__":
    unittest.main()
