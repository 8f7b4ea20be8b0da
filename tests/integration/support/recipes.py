"""What the tests of the manual's recipes for resolvers and proxies share."""

import re
import shutil
from pathlib import Path

from support.run_test import PLAIN_WEB, RunTest

SOURCES = Path(__file__).resolve().parents[3]
PAGE = SOURCES / "docs/guide/services.md"
SECTION = PAGE.read_text("utf-8").split("\n## Resolvers and proxies\n")[1].split("\n## ")[0]
BLOCKS = re.findall(r"^```\w+\n(.*?)^```", SECTION, re.DOTALL | re.MULTILINE)


def replaced(block, replacements):
    """Each text that is to be replaced must be in the block."""
    for old, new in replacements.items():
        assert old in block, f"the block lacks {old!r}:\n{block}"
        block = block.replace(old, new)
    return block


def recipe(start, replacements=None):
    """The section's only block that starts with this text."""
    [block] = [block for block in BLOCKS if block.startswith(start)]
    return replaced(block, replacements or {})


def proxy_example(name, replacements):
    """A file of examples/proxies."""
    return replaced((SOURCES / "examples/proxies" / name).read_text("utf-8"), replacements)


class RecipeTest(RunTest):
    """`./web` is servers/echo_web.py."""

    def setUp(self):
        super().setUp()
        shutil.copyfile(PLAIN_WEB.with_name("echo_web.py"), self.web)
