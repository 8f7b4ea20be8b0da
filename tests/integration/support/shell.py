"""A user's shell, in which tests type the terminals of the README and of the manual."""

import contextlib
import itertools
import os
import re
import signal

from support.grid import MUSTER, wait_until
from support.program import Program

# A page's pause may be too short on a busy machine, so a command that begins with one is repeated. Every other command
# must work at its first attempt, as when a block is pasted whole.
PAUSE = re.compile(r"sleep \d+; ")
# The folder of each machine is named after its address.
SCP = 'scp() { cp -r "${@: -2:1}" "../$(tr : / <<<"${@: -1}")"; }'


def steps_of(page):
    """The machine, the command and the lines of output for each prompt in the page's terminals."""
    terminals = "".join(re.findall(r"```console\n(.*?)```", page, re.DOTALL))
    prompts = re.findall(r"^([abc]?)\$ (.*)\n((?:(?![abc]?\$ ).*\n)*)", terminals, re.MULTILINE)
    return [(machine or "a", command, output.splitlines()) for machine, command, output in prompts]


def pattern_of(lines):
    """Matches these lines in order, with other lines between them. Ports may differ, and … stands for any text."""
    escaped = (re.sub(r"(\\ )+", " +", re.escape(line)).replace("…", ".*") for line in lines)
    return "(?ms)" + ".*".join("^" + re.sub(r"\b2\d{4}\b", r"\\d+", line) + "$" for line in escaped)


class Shell(Program):
    """A user's bash on a machine."""

    def __init__(self, machine, home, path=None):
        path = path or f"{os.path.dirname(MUSTER)}:{os.environ['PATH']}"
        super().__init__(*machine.prefix, "bash", cwd=home, start_new_session=True,
                         env={**os.environ, "HOME": str(home), "PATH": path, "MUSTER_ADDR": ""})
        self._numbers = itertools.count()
        self.run(f"exec 2>&1; {SCP}")

    def run(self, command):
        """Returns the exit status and the output."""
        start, mark = len(self.lines), f"done-{next(self._numbers)}"
        self.write_line(f"{{ {command}\n}} </dev/null; printf '\\n{mark} %s\\n' $?")
        status = int(self.wait_line(f"^{mark} (\\d+)$", start)[1])
        return status, "\n".join(self.lines[start:])

    def __exit__(self, *exception):
        with contextlib.suppress(AssertionError):
            self.run("jobs -p | xargs -r kill; wait")
        os.killpg(self.process.pid, signal.SIGKILL)
        super().__exit__(*exception)


def check_step(test, shell, command, lines):
    if pause := PAUSE.match(command):
        command = command[pause.end():]
        with contextlib.suppress(AssertionError):
            wait_until(lambda: re.search(pattern_of(lines), shell.run(command)[1]), command)
    status, output = shell.run(command)
    test.assertRegex(output, pattern_of(lines), command)
    test.assertEqual(status, 1 if lines and lines[0].startswith("muster run:") else 0, f"{command}\n{output}")
