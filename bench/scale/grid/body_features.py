"""Large or malformed request bodies, which an agent must reject quickly and with little memory."""

import json
from collections.abc import Callable

from scale.grid.agent import REGISTER, start_agent
from scale.grid.feature import Feature, Setting
from scale.grid.meter import LINEAR, Meter


def _filled(start: bytes, item: bytes, end: bytes) -> Callable[[int], bytes]:
    return lambda size: start + item * (size // len(item)) + end


# None of these is a valid request.
BODIES = {"numbers": _filled(b'{"targets":[', b"1,", b"1]}"), "objects": _filled(b'{"targets":[', b"{},", b"{}]}"),
          "one string": _filled(b'{"targets":"', b"x", b'"}')}


def measure_bodies(rows: Meter, setting: Setting, size_kib: int) -> None:
    for name, make_body in BODIES.items():
        agent, body = start_agent(setting), make_body(1024 * size_kib)
        resident_mib = setting.daemons.memory_mib("VmRSS")
        rows.change(f"reject JSON of {name}", lambda _: agent.call("POST", "/api/v1/applications/sync", body, 400),
                    LINEAR, calls_max=1)
        rows.row(f"peak memory for JSON of {name}, relative to its size", "bodies",
                 lambda: (setting.daemons.memory_mib("VmHWM") - resident_mib) / (size_kib / 1024))
        setting.daemons.stop("agent")  # the next body must not find memory that this one has freed

    agent = start_agent(setting)
    too_large = json.dumps({"Name": "x" * 600 * 1024}).encode()

    def reject_syntax_error() -> None:
        if b"line 2" not in (answer := agent.call("PUT", REGISTER, b'{"Name":\n web}', 400)):
            raise ValueError(f"the answer lacks the position of the error: {answer!r}")

    rows.read("reject a registration with a syntax error", reject_syntax_error)
    rows.read("reject a registration of 600 KiB with status 413", lambda: agent.call("PUT", REGISTER, too_large, 413))


FEATURES = [Feature("bodies", 1536, "KiB in the body of a request", measure_bodies)]
