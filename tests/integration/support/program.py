"""A program that a test controls through its standard input and observes through its standard output."""

import re
import subprocess
import threading

from support.grid import WAIT_MAX_S


class Program:
    """A running program. A test can wait for any line of its output. The end of the `with` block kills the program."""

    def __init__(self, *command, stdin=subprocess.PIPE, **options):
        self.process = subprocess.Popen(
            command, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, bufsize=1, **options
        )
        self.command = " ".join(command)
        self._lines = []
        self._errors = []
        self._changed = threading.Condition()
        self._readers = [
            threading.Thread(target=self._read, args=(stream, lines))
            for stream, lines in ((self.process.stdout, self._lines), (self.process.stderr, self._errors))
        ]
        for reader in self._readers:
            reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        for reader in self._readers:
            reader.join()
        self.process.stdin.close()
        self.process.stdout.close()
        self.process.stderr.close()

    def _read(self, stream, lines):
        for line in stream:
            with self._changed:
                lines.append(line.rstrip("\n"))
                self._changed.notify_all()
        with self._changed:
            self._changed.notify_all()

    @property
    def lines(self):
        with self._changed:
            return list(self._lines)

    def wait_line(self, pattern, after=0, in_errors=False):
        """Waits for a line that matches the pattern, and returns the match. The first `after` lines are ignored."""
        regex = re.compile(pattern)
        lines = self._errors if in_errors else self._lines

        def first_match():
            return next((match for line in lines[after:] if (match := regex.search(line))), None)

        with self._changed:
            self._changed.wait_for(lambda: first_match() or self.process.poll() is not None, WAIT_MAX_S)
            # The last lines may arrive shortly after the program has ended.
            match = first_match() or (self._changed.wait_for(first_match, 1) and first_match())
            if not match:
                code = self.process.poll()
                raise AssertionError(
                    f"no line of {self.command} matches {pattern!r} "
                    f"(it {'still runs' if code is None else f'has ended with {code}'}); "
                    f"its lines: {self._lines[after:]}; its errors: {self._errors[-20:]}"
                )
            return match

    @property
    def errors(self):
        with self._changed:
            return list(self._errors)

    def write_line(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def end_input(self):
        self.process.stdin.close()

    def wait_end(self):
        """Waits for the end of the program and of its output. Returns the exit code."""
        code = self.process.wait(WAIT_MAX_S)
        for reader in self._readers:
            reader.join()
        return code

    def kill(self):
        self.process.kill()
        self.process.wait()
