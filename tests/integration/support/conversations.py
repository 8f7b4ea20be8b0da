"""Sends messages to the listed actors of `muster receptionist` nodes, and tracks their delivery."""

import collections
import threading

from support.grid import wait_until

KEY = "work"


class Talker:
    """A node that registers an actor under KEY, and sends messages to all actors that are listed under KEY.

    It sends whenever the listing changes, and continuously while `busy` is set. No two messages of a test are equal.
    """

    def __init__(self, node):
        self.node = node
        self.lock = threading.Lock()
        self.busy = threading.Event()
        self.is_over = threading.Event()
        self.texts = {}  # maps the line number of each `send` command to its text
        node.on_event = self._on_event
        node.tell(f"register {KEY} of-{node.name}", f"subscribe {KEY}")
        self.thread = threading.Thread(target=self._keep_sending, daemon=True)
        self.thread.start()

    def _on_event(self, event):
        if event["event"] == "listing" and event["answers"] == "subscribe" and event["refs"]:
            self.send_to_all()

    def send_to_all(self):
        with self.lock:
            if self.is_over.is_set():
                return
            line = self.node.lines_sent + 1
            self.texts[line] = f"{self.node.name}-{id(self)}-{line}"
            self.node.tell(f"send {KEY} {self.texts[line]}")

    def _keep_sending(self):
        while not self.is_over.is_set():
            if self.busy.wait(0.1):
                self.send_to_all()
                self.is_over.wait(0.005)  # limits the message rate

    def end(self):
        """Stops sending. Afterwards the test may end the node."""
        self.is_over.set()
        self.thread.join()
        with self.lock:
            pass

    def sent_counts(self):
        """Maps each text to the number of actors that it was sent to."""
        return {self.texts[event["line"]]: event["count"] for event in self.node.events("sent")}


def lost(talkers):
    """The number of lost messages for each text. A negative number means duplicates."""
    missed = collections.Counter()
    for talker in talkers:
        missed.update(talker.sent_counts())
    for talker in talkers:
        missed.subtract(event["text"] for event in talker.node.events("received"))
    return {text: count for text, count in missed.items() if count}


def wait_all_arrived(talkers, timeout_s):
    """Waits until the nodes have run all `send` commands, and all messages have arrived."""
    def everything():
        return (all(len(talker.sent_counts()) == len(talker.texts) for talker in talkers if talker.node.process)
                and not lost(talkers))

    try:
        wait_until(everything, "all messages have arrived", timeout_s)
    except AssertionError as late:
        raise AssertionError(f"{len(lost(talkers))} messages are lost, "
                             f"of {sum(len(talker.texts) for talker in talkers)}: "
                             f"{dict(list(lost(talkers).items())[:20])}; dead letters: "
                             f"{[talker.node.events('dead_letter')[:3] for talker in talkers]}") from late
