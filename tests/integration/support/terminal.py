"""An interactive program in a pseudo-terminal."""

import contextlib
import os
import select
import subprocess
import termios

from support.grid import WAIT_MAX_S


class Terminal(contextlib.AbstractContextManager):
    def __init__(self, *command: str, cwd: str) -> None:
        self._fd, device = os.openpty()
        termios.tcsetwinsize(device, (50, 500))
        self.process = subprocess.Popen(["setsid", "--ctty", *command], stdin=device, stdout=device, stderr=device,
                                        cwd=cwd, env={**os.environ, "TERM": "dumb"})
        os.close(device)
        self._unread = ""

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        os.close(self._fd)

    def type(self, keys: str) -> None:
        os.write(self._fd, keys.encode())

    def shows(self, text: str, within_s: float = WAIT_MAX_S) -> bool:
        """Waits for the text without consuming any output. Returns False if the program is silent for `within_s`."""
        while text not in self._unread and select.select([self._fd], [], [], within_s)[0]:
            self._unread += os.read(self._fd, 65536).decode(errors="replace").replace("\r", "")
        return text in self._unread

    def read_until(self, text: str) -> str:
        """Waits for the text, consumes the output up to the end of the text, and returns the part before the text."""
        assert self.shows(text), f"the terminal does not show {text!r}, but {self._unread!r}"
        before, _, self._unread = self._unread.partition(text)
        return before
