"""A copy of ./dev outside any git repository, with a project that needs no packages and no compiler."""

import shutil
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[3]


def write_small_project(directory, commands):
    """Returns the path of its ./dev. The default tests are `receptionist.*` and `integration.sample`."""
    root = Path(directory)
    for name in ("dev", "CMakePresets.json"):
        shutil.copy(SOURCES / name, root)
    shutil.copytree(SOURCES / "tools", root / "tools")
    (root / "tools/packages.txt").write_text("")
    with (root / "tools/setup/verb.sh").open("a") as setup:
        setup.write("need_test_servers() { :; }\n")  # otherwise each test would download six packages
    (root / "tests").mkdir()
    (root / "tests/default.txt").write_text("receptionist\nintegration.sample\n")
    (root / "CMakeLists.txt").write_text(
        "cmake_minimum_required(VERSION 4.4)\nproject(small NONE)\nenable_testing()\n"
        f"file(TOUCH ${{PROJECT_BINARY_DIR}}/test-targets.tsv)\nadd_custom_target(receptionist_test)\n"
        f"add_custom_target(actor_test)\n{commands}\n")
    return str(root / "dev")
