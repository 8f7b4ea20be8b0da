"""Makes `muster receptionist` nodes send messages to each other's actors, and checks that the messages arrive."""

import collections
import threading

from support.grid import wait_until

KEY = "work"
# A busy sender pauses while this many of its `send` commands lack answers. At a fixed rate, a slow machine would build
# up a backlog that outlasts `cluster.drain-timeout`, and then a leaving node is allowed to miss messages.
UNANSWERED_SENDS_MAX = 4


class Sender:
    """Makes a node register an actor under KEY, and send messages to all actors that are registered under KEY.

    The node sends whenever the list of those actors changes, and continuously while `is_busy` is set. Each `send`
    command of a test has a different text.
    """

    def __init__(self, node):
        self.node = node
        self.is_busy = threading.Event()
        self.is_stopped = threading.Event()
        self.texts = {}  # the text of each `send` command, by its line number in the node's standard input
        self.unanswered = {}  # the number of missing answers for each text; None until the node has run the command
        node.on_event = self._on_event
        node.tell(f"register {KEY} of-{node.name}", f"subscribe {KEY}")
        self.thread = threading.Thread(target=self._keep_sending, daemon=True)
        self.thread.start()

    def _on_event(self, event):
        # The field "answers" names the command to which the event replies.
        if event["event"] == "listing" and event["answers"] == "subscribe" and event["refs"]:
            self.send_to_all()
        elif event["event"] == "sent":
            self._set_unanswered(self.texts[event["line"]], event["count"])
        elif event["event"] == "echoed":
            self._set_unanswered(event["text"], self.unanswered[event["text"]] - 1)

    def _set_unanswered(self, text, count):
        if count:
            self.unanswered[text] = count
        else:
            del self.unanswered[text]

    def send_to_all(self):
        with self.node.input_lock:
            if self.is_stopped.is_set():
                return
            line = self.node.lines_sent + 1
            self.texts[line] = f"{self.node.name}-{id(self)}-{line}"
            self.unanswered[self.texts[line]] = None
            self.node.tell(f"send {KEY} {self.texts[line]}")

    def _keep_sending(self):
        while not self.is_stopped.is_set():
            if self.is_busy.wait(0.1):
                if len(self.unanswered) < UNANSWERED_SENDS_MAX:
                    self.send_to_all()
                self.is_stopped.wait(0.005)  # limits the message rate

    def stop(self):
        """Stops sending. Afterwards the test may end the node."""
        self.is_stopped.set()
        self.thread.join()
        with self.node.input_lock:  # waits until `_on_event` has finished a send that is in progress
            pass

    def sent_counts(self):
        """Maps each text to the number of actors that it was sent to."""
        return {self.texts[event["line"]]: event["count"] for event in self.node.events("sent")}


def lost_counts(senders):
    """The number of lost messages for each text. A negative number means duplicates."""
    missing = collections.Counter()
    for sender in senders:
        missing.update(sender.sent_counts())
    for sender in senders:
        missing.subtract(event["text"] for event in sender.node.events("received"))
    return {text: count for text, count in missing.items() if count}


def wait_all_arrived(senders, timeout_s):
    """Waits until the nodes have run all `send` commands, and all messages have arrived."""
    def all_arrived():
        return (all(len(sender.sent_counts()) == len(sender.texts) for sender in senders if sender.node.process)
                and not lost_counts(senders))

    try:
        wait_until(all_arrived, "all messages have arrived", timeout_s)
    except AssertionError as timeout:
        raise AssertionError(f"{len(lost_counts(senders))} messages are lost, "
                             f"of {sum(len(sender.texts) for sender in senders)}: "
                             f"{dict(list(lost_counts(senders).items())[:20])}; dead letters: "
                             f"{[sender.node.events('dead_letter')[:3] for sender in senders]}") from timeout
