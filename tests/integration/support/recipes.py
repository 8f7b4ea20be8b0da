"""What the tests of the manual's recipes for resolvers and proxies share."""

import re
import shutil
from pathlib import Path

from support.run_test import PLAIN_WEB, RunTest

PAGE = Path(__file__).resolve().parents[3] / "docs/guide/services.md"
SECTION = PAGE.read_text("utf-8").split("\n## Resolvers and proxies\n")[1].split("\n## ")[0]
BLOCKS = re.findall(r"^```\w+\n(.*?)^```", SECTION, re.DOTALL | re.MULTILINE)


def recipe(start, replacements=None):
    """The section's only block that starts with this text. Each text that is to be replaced must be in it."""
    [block] = [block for block in BLOCKS if block.startswith(start)]
    for old, new in (replacements or {}).items():
        assert old in block, f"the block lacks {old!r}:\n{block}"
        block = block.replace(old, new)
    return block


class RecipeTest(RunTest):
    """`./web` is servers/echo_web.py."""

    def setUp(self):
        super().setUp()
        shutil.copyfile(PLAIN_WEB.with_name("echo_web.py"), self.web)
