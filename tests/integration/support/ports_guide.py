"""The samples with named ports in the guide to services."""

import re
import shlex
import shutil

from support.installed import SOURCES
from support.nodes import BINARIES

SECTIONS = [section for section in (SOURCES / "docs/guide/services.md").read_text("utf-8").split("\n## ")
            if section.startswith(("Named ports\n", "Form a cluster without listing seeds\n"))]
GUIDE = dict(re.findall(r"(?s)```(\w+)\n(.*?)```", "".join(SECTIONS)))


def run_shop(test, *options, seed="service:shop", status=0):
    """Runs the guide's command on loopback. The agent of the `RunTest` must have no MUSTER_ADDR of its own."""
    if not (test.folder / "shop").exists():
        shutil.copy(BINARIES / "example-shop", test.folder / "shop")
    words = shlex.split(GUIDE["sh"].replace("\\\n", "").replace("*:", "127.0.0.1:").replace("service:shop", seed))
    return test.muster(*words[1:3], *options, *words[3:], status=status)
