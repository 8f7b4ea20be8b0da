"""Sends messages between nodes of `muster receptionist` by their listings, and tracks their delivery."""

import collections
import threading

from support.grid import wait_until

KEY = "work"


class Talker:
    """A node with an actor under KEY. It tells all whom its listing shows something: whenever the listing changes, and,
    while it is `busy`, all the time. No two messages of a test are equal."""

    def __init__(self, node):
        self.node = node
        self.lock = threading.Lock()
        self.busy = threading.Event()
        self.is_over = threading.Event()
        self.texts = {}  # by the line of the command
        node.on_event = self._on_event
        node.tell(f"register {KEY} of-{node.name}", f"subscribe {KEY}")
        self.thread = threading.Thread(target=self._keep_telling, daemon=True)
        self.thread.start()

    def _on_event(self, event):
        if event["event"] == "listing" and event["answers"] == "subscribe" and event["refs"]:
            self.tell_all()

    def tell_all(self):
        with self.lock:
            if self.is_over.is_set():
                return
            line = self.node.lines_told + 1
            self.texts[line] = f"{self.node.name}-{id(self)}-{line}"
            self.node.tell(f"send {KEY} {self.texts[line]}")

    def _keep_telling(self):
        while not self.is_over.is_set():
            if self.busy.wait(0.1):
                self.tell_all()
                self.is_over.wait(0.005)  # the load of the test

    def end(self):
        """Tells nothing from now on; its node may end."""
        self.is_over.set()
        self.thread.join()
        with self.lock:
            pass

    def told(self):
        """How many were told each text."""
        return {self.texts[event["line"]]: event["count"] for event in self.node.events("sent")}


def lost(talkers):
    """The number of lost messages for each text. A negative number means duplicates."""
    missed = collections.Counter()
    for talker in talkers:
        missed.update(talker.told())
    for talker in talkers:
        missed.subtract(event["text"] for event in talker.node.events("received"))
    return {text: count for text, count in missed.items() if count}


def wait_all_arrived(talkers, timeout_s):
    """Waits until each command has been carried out, and each message has arrived that a listing has sent."""
    def everything():
        return all(len(one.told()) == len(one.texts) for one in talkers if one.node.process) and not lost(talkers)

    try:
        wait_until(everything, "all messages have arrived", timeout_s)
    except AssertionError as late:
        raise AssertionError(f"{len(lost(talkers))} messages are lost, of {sum(len(one.texts) for one in talkers)}: "
                             f"{dict(list(lost(talkers).items())[:20])}; dead letters: "
                             f"{[one.node.events('dead_letter')[:3] for one in talkers]}") from late
