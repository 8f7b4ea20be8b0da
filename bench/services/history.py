"""What happened in a storm, and the rules that it must obey. All times are those of time.monotonic()."""

import bisect
import math
from collections import Counter, defaultdict
from dataclasses import dataclass, field

SERVERS = ("server1", "server2", "server3")
MACHINES = (*SERVERS, "agent1", "agent2", "agent3")
# The first instance is never deregistered. So an answer without any instance of a machine has lost the whole machine.
IDS = ("anchor", "a", "b", "c")
# The grid has this long to adapt to a change of the routes.
SETTLE_S = 10
RULES = {1: "no answer shows a version that was never sent", 2: "no acknowledged edit is lost",
         3: "no watcher goes back in time", 4: "no request fails because of a reload",
         5: "what can be heard passes, and an agent that is alone is stale", 6: "no agent ends by itself"}

Instance = tuple[str, str]  # The machine and the id.


@dataclass(frozen=True)
class Weather:
    """The faults that are in force. A cut drops the packets from its first machine to its second."""
    killed: frozenset[str] = frozenset()
    paused: frozenset[str] = frozenset()
    cuts: frozenset[tuple[str, str]] = frozenset()

    def linked(self, one: str, other: str) -> bool:
        """Both machines run and hear each other. A machine that runs is linked with itself."""
        return not ({one, other} & (self.killed | self.paused) or {(one, other), (other, one)} & self.cuts)

    def hears(self, agent: str, owner: str) -> bool:
        return any(self.linked(agent, server) and self.linked(server, owner) for server in SERVERS)

    def is_alone(self, agent: str) -> bool:
        peers = MACHINES if agent in SERVERS else SERVERS
        return not any(self.linked(agent, peer) for peer in peers if peer != agent)


@dataclass
class Edit:
    """The version is also the port. It is None in a deregistration."""
    version: int | None
    sent: float
    acknowledged: float = math.inf
    # If the first attempt failed, the agent may have shown the edit and then been killed before it stored it.
    was_repeated: bool = False


@dataclass
class Request:
    agent: str
    kind: str  # It is "HTTP" or "DNS" for a read, and "edit" otherwise.
    asked: float
    answered: float = math.inf
    process: int | None = None  # The number of kills before it, or None if the agent was killed meanwhile.
    error: str = ""
    is_stale: bool = False
    versions: dict[Instance, int] = field(default_factory=dict)
    critical: set[str] = field(default_factory=set)  # The machines with an instance that does not pass.

    def lists(self, machine: str) -> bool:
        return any((machine, name) in self.versions for name in IDS)


@dataclass(frozen=True, order=True)
class Violation:
    time: float
    rule: int
    agent: str
    text: str


class History:
    """Threads append to it during the storm. `check` runs after they have ended."""

    def __init__(self) -> None:
        # A writer repeats an edit until it is acknowledged, so the edits of an instance have only one possible order.
        self.edits = {(machine, name): [Edit(None, -math.inf, -math.inf)] for machine in MACHINES for name in IDS}
        self.requests: list[Request] = []
        self.changes = [(-math.inf, Weather())]  # A reload repeats the weather, because it breaks sessions too.
        self.violations: list[Violation] = []
        self.counts: Counter[str] = Counter()

    def check(self, calm: float) -> None:
        """At the time `calm`, the last fault and the last edit are SETTLE_S old."""
        watchers = defaultdict(list)
        for request in self.requests:
            if request.error:
                self._check_failure(request)
            elif request.kind != "edit":
                self.counts[f"{request.kind} answers checked"] += 1
                self._check_answer(request)
                if request.process is not None:
                    watchers[request.agent, request.kind, request.process].append(request)
        for answers in watchers.values():
            self._check_order(answers)
        final = {(each.agent, each.kind) for each in self.requests if each.asked >= calm and not each.error}
        self.violations += [Violation(calm, 2, agent, f"no {kind} answer after the faults have ended")
                            for agent in MACHINES for kind in ("HTTP", "DNS") if (agent, kind) not in final]
        self.counts["acknowledged edits"] = sum(math.isfinite(edit.acknowledged)
                                                for edits in self.edits.values() for edit in edits)

    def _report(self, rule: int, request: Request, text: str) -> None:
        kind = f"stale {request.kind}" if request.is_stale else request.kind
        self.violations.append(Violation(request.answered, rule, request.agent, f"{kind}: {text}"))

    def _weathers(self, request: Request, before_s: float) -> list[Weather]:
        """The weathers from so long before the request until its answer."""
        first, end = (bisect.bisect(self.changes, time, key=lambda change: change[0])
                      for time in (request.asked - before_s, request.answered))
        return [weather for _, weather in self.changes[first - 1:end]]

    def _position(self, answer: Request, instance: Instance, oldest: int) -> int | None:
        """The position of the first edit, from `oldest` on, that explains what the answer says of the instance."""
        edits, version = self.edits[instance], answer.versions.get(instance)
        return next((position for position in range(oldest, len(edits))
                     if edits[position].version == version and edits[position].sent <= answer.answered), None)

    def _contrast(self, answer: Request, instance: Instance, position: int) -> str:
        version, edits = answer.versions.get(instance), self.edits[instance]
        shown = f"has version {version}" if version else "is missing"
        if position == 0:
            known = "its absence at the start"
        elif edits[position].version:
            known = f"version {edits[position].version}"
        else:
            known = f"the deregistration of version {edits[position - 1].version}"
        return f"{'/'.join(instance)} {shown} after {known}"

    def _check_failure(self, request: Request) -> None:
        agent = request.agent
        is_excused = (any(agent in weather.killed for weather in self._weathers(request, SETTLE_S))
                      or any(agent in weather.paused or any(agent in cut for cut in weather.cuts)
                             for weather in self._weathers(request, 1)))
        if is_excused:
            self.counts["requests that failed in a kill, pause or cut"] += 1
        else:
            self._report(4, request, f"{request.error}, after {request.answered - request.asked:.1f} s")

    def _check_answer(self, answer: Request) -> None:
        for instance, version in answer.versions.items():
            if instance not in self.edits or self._position(answer, instance, 0) is None:
                self._report(1, answer, f"{'/'.join(instance)} has version {version}, which was not sent")
        self._check_owner(2, answer, answer.agent, answer.asked)
        weather, *later = self._weathers(answer, SETTLE_S)
        if later:
            return
        self.counts["answers with settled routes"] += 1
        for owner in MACHINES:
            if owner != answer.agent and weather.hears(answer.agent, owner):
                self._check_owner(2 if weather == Weather() else 5, answer, owner, answer.asked - SETTLE_S)
        if answer.kind == "HTTP" and weather.is_alone(answer.agent):
            self.counts["answers that had to be stale"] += 1
            if not answer.is_stale:
                self._report(5, answer, "the agent reaches no peer, but X-Muster-Stale is missing")

    def _check_owner(self, rule: int, answer: Request, owner: str, deadline: float) -> None:
        """The owner's instances must pass, with all edits that were acknowledged before the deadline."""
        if owner in answer.critical or not answer.lists(owner):
            state = "critical" if owner in answer.critical else "all missing"
            self._report(rule, answer, f"the instances of {owner} are {state}, although it can be heard")
            return
        for instance in ((owner, name) for name in IDS):
            due = bisect.bisect(self.edits[instance], deadline, key=lambda edit: edit.acknowledged) - 1
            if self._position(answer, instance, due) is None:
                self._report(rule, answer, f"{self._contrast(answer, instance, due)} was acknowledged")

    def _check_order(self, answers: list[Request]) -> None:
        """Checks the answers that one watcher got, one after the other, from one process and its reloads."""
        seen = dict.fromkeys(self.edits, 0)
        for previous, answer in zip([answers[0], *answers], answers):
            for instance in (instance for instance in self.edits if answer.lists(instance[0])):
                position = self._position(answer, instance, seen[instance])
                if position is None:
                    self._report(3, answer, f"{self._contrast(answer, instance, seen[instance])} was seen")
                else:
                    certain = position - 1 if self.edits[instance][position].was_repeated else position
                    seen[instance] = max(seen[instance], certain)
            # DNS leaves out critical instances, so only HTTP tells whether a machine has vanished.
            for owner in MACHINES if answer.kind == "HTTP" else ():
                if previous.lists(owner) and not answer.lists(owner) and not self._seems_gone(answer, owner):
                    self._report(3, answer, f"all instances of {owner} have vanished, although it is not gone")

    def _seems_gone(self, answer: Request, owner: str) -> bool:
        """An agent that is alone learns nothing new, so it has no reason to drop a machine that runs."""
        return any(not weather.linked(owner, owner)
                   or not (weather.hears(answer.agent, owner) or weather.is_alone(answer.agent))
                   for weather in self._weathers(answer, SETTLE_S))
