"""Runs each command that icegridadmin's help lists, against Muster and against stock IceGrid, and compares the answers.

docs/guide/from-icegrid.md must name exactly the commands whose answers differ.
"""

import re
import unittest
from pathlib import Path

from support.grid import WAIT_MAX_S, wait_until
from support.nodes import NodeGrid
from support.terminal import Terminal

HERE = Path(__file__).resolve().parent
PAGE = HERE.parent.parent / "docs/guide/from-icegrid.md"
# The two ways in which an answer may differ, in the words of `PAGE`.
OTHER_LOG = "The log has Muster's events"
OTHER_REASON = "An error may give its reason in other words"
PROMPT = ">>> "

# The commands, in the order in which they run. A command that begins with `!` must fail. Nothing is named `zz`.
SCRIPT = """
application add commands.xml; !application add commands.xml; application list; application describe app
!application describe zz; application diff commands.xml colour=blue; application diff -s commands.xml colour=blue
application update -n commands.xml colour=blue; application patch app; !application patch zz
server template describe app Hello; service template describe app Service; !server template describe app zz
server template instantiate app node1 Hello id=b; server list; server remove b; !server remove b; server describe a
server patch a; server disable a; server state a; !server start a; server enable a; !server enable zz
!server properties a; !server stdout a early; !server show a log; !server pid a; !service start box One
server start a; !server start zz; server state a; !server state zz; server pid a; server signal a SIGHUP
!server signal a zz; server properties a; server property a Colour; !server property zz Colour
server stdout a one; server stdout a two; server stderr a three; server show a stdout; server show -t 1 a stdout
server show -h 1 a stdout; server show a notes.log; server show -t 2 a ./notes.log; server show a log
!server show a node.conf; !server show zz stdout
server start box; server stderr box four; server show box stderr; service list box; service describe box One
service properties box One; service property box One Shape; !service property box zz Shape; service stop box One
!service stop box One; service start box One; !service start box One; !service start box zz; !service start a One
adapter list; adapter endpoints a.Hello; !adapter endpoints zz; adapter remove dynamic; !adapter remove a.Hello
object add x@a.Hello ::X; !object add x@a.Hello ::X; !object add y@zz; object find ::X
object describe hello*; object list hello*; object remove x; !object remove x
node list; node describe node1; node ping node1; !node ping zz; node load node1; node sockets; node sockets node1
node show node1 stdout; node show node1 log; !node show node1 stderr; !node show zz log
registry list; registry describe slave1; registry ping slave1; !registry ping zz; registry show Master stdout
registry show -t 1 slave1 stdout; registry show slave1 log; !registry show slave1 stderr; !registry show zz log
server stop a; !server stop a; application remove app; !application remove app
node shutdown node1; !node shutdown zz; registry shutdown slave1; !registry shutdown zz
"""

# Patterns for the parts of the output that differ from run to run: ports, UUIDs, process ids, loads and times.
VOLATILE = [r"(?<=-p )\d+", r"[0-9A-Fa-f]{8}-[-0-9A-Fa-f]{27}", r"(?<=pid = )\d+", r"\A\d+$", r"(?<=\(1/5/15\): ).*",
            r"\d\d/\d\d/\d\d \d\d:\d\d:[\d.]+"]


class IceGridAdminTest(unittest.TestCase):
    maxDiff = None

    def open_terminal(self, is_stock: bool) -> tuple[NodeGrid, Terminal]:
        grid = self.enterContext(NodeGrid(is_stock))
        members = [grid.add("Master"), grid.add("slave1"), grid.add_node("node1", IceGrid__Node__Output=grid.scratch)]
        for member in members:
            Path(member.directory, "notes.log").write_text(f"notes\nof\n{member.name}\n")
            member.start(**{"Ice.StdOut": "notes.log"})
        client = grid.client()
        client.getDefaultLocator().getRegistry().setAdapterDirectProxy(
            "dynamic", client.stringToProxy("x:tcp -h 127.0.0.1 -p 1"))
        terminal = self.enterContext(Terminal("icegridadmin", f"--Ice.Default.Locator={grid.locator}", "-u", "test",
                                              "-p", "any", cwd=str(HERE / "descriptors")))
        terminal.read_until(PROMPT)
        return grid, terminal

    @staticmethod
    def answer(grid: NodeGrid, terminal: Terminal, command: str) -> str:
        terminal.type(command + "\n")
        text = terminal.read_until(PROMPT).rpartition(command + "\n")[2].replace(grid.directory, "")
        return re.sub("|".join(VOLATILE), "…", text)

    def commands_of_help(self, grid: NodeGrid, terminal: Terminal) -> list[str]:
        categories = re.findall(r"(?m)^  ([a-z ]+): commands", self.answer(grid, terminal, "help"))
        return [command for category in categories
                for command in re.findall(rf"(?m)^{category} \w+", self.answer(grid, terminal, f"{category} help"))]

    def difference(self, step: str, ours: str, stock: str) -> str:
        """Checks that two answers differ only in an allowed way. Describes the difference for `PAGE`."""
        if ours != stock and step.startswith("!"):
            # The beginning of an error message depends on the exception's type, and must be the same in both answers.
            # The rest gives the reason, and may differ.
            self.assertEqual(*(re.split(r"\n| [`']zz", answer.partition("error:")[2])[0] for answer in (ours, stock)))
            return OTHER_REASON
        if re.fullmatch(r"(node|registry) show \w+ log", step):
            self.assertIn("event=serving", ours)
            return OTHER_LOG
        self.assertEqual(ours, stock)
        return ""

    def test_each_command_answers_as_the_documented_table_says(self) -> None:
        ours, stock = self.open_terminal(is_stock=False), self.open_terminal(is_stock=True)
        cases: dict[str, list[str]] = {command: [] for command in self.commands_of_help(*stock)}
        for step in re.split(r"; |\n", SCRIPT.strip()):
            line = step.lstrip("!")
            answers = self.answer(*ours, line), self.answer(*stock, line)
            with self.subTest(line):
                # A step that begins with `!` must fail on both grids. Any other step must succeed on both.
                self.assertEqual(["error:" in answer for answer in answers], [step != line] * 2, answers)
                cases[next(name for name in cases if f"{line} ".startswith(f"{name} "))].append(
                    self.difference(step, *answers))
        for grid, terminal in ours, stock:
            terminal.type("exit\n")
            terminal.process.wait(WAIT_MAX_S)
            self.assertEqual((grid.nodes[0].wait_end(), grid.replicas[1].wait_end()), (0, 0))
        self.assertEqual([command for command, notes in cases.items() if not notes], [])
        self.check_page(cases)

    def check_page(self, cases: dict[str, list[str]]) -> None:
        for difference in OTHER_LOG, OTHER_REASON:
            [item] = re.findall(rf"(?m)^- {difference}:(.*(?:\n  .*)*)", PAGE.read_text("utf-8"))
            self.assertCountEqual(re.findall(r"`(.*?)`", item),
                                  [command for command, notes in cases.items() if difference in notes], difference)

    def test_logs_and_files_are_followed_until_control_c(self) -> None:
        grid, terminal = self.open_terminal(is_stock=False)
        for command in ("application add commands.xml", "server start a",
                        "application update -n commands.xml colour=blue"):
            self.assertEqual(self.answer(grid, terminal, command), "")
        for follow_command, old_text, trigger_command, new_text in [
            ("server show -f a log", "blue", f"application update -n '{HERE}/descriptors/commands.xml' colour=pink",
             "pink"),
            ("server show -f a stderr", "blue", "server stderr a news", "news"),
            ("node show -f node1 log", "event=serving", "server remove a", "event=server_data_erased"),
            ("registry show -f Master log", "event=slave_active", "registry shutdown slave1", "event=slave_"),
        ]:
            terminal.type(follow_command + "\n")
            terminal.read_until(old_text)
            grid.icegridadmin(trigger_command)
            terminal.read_until(new_text)
            # icegridadmin ignores an interrupt that arrives before it has begun to wait, so the test repeats Ctrl-C.
            # `terminal.type` returns None, so `or` always evaluates its right side.
            wait_until(lambda: terminal.type("\x03") or terminal.shows(PROMPT, 1), "the prompt is back")
            self.assertNotIn("error:", terminal.read_until(PROMPT))
