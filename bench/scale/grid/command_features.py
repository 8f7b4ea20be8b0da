"""The `muster` commands, and Muster's own HTTP routes. The time is that of the agent and the command together."""

import contextlib
import http.client
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from scale.grid.agent import HTTP_PORT, Connection, Instances, start_agent
from scale.grid.feature import Feature, Setting
from scale.grid.meter import CONSTANT, LINEAR, Meter

LAST_LINE = "silent-from-now-on"
DESCRIPTOR = """<icegrid><application name="large">
  <replica-group id="group"/>
  <server-template id="T"><parameter name="id"/><parameter name="value" default="0"/>
    <server id="${id}" exe="/bin/true" activation="on-demand"><property name="Value" value="${value}"/>
      <adapter name="A" endpoints="tcp" replica-group="group"><object identity="${id}" type="::T"/></adapter>
    </server>
  </server-template>
  <node name="n1"><server-instance template="T" id="first" value="%d"/>%s</node>
</application></icegrid>"""


def _run(*command: str) -> None:
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if ended.returncode != 0:
        raise RuntimeError(f"the command has exited with status {ended.returncode}: {ended.stderr or ended.stdout}")


def _measure_commands(rows: Meter, setting: Setting, growth_by_line: dict[str, int]) -> None:
    for line, growth in growth_by_line.items():
        rows.read(f"muster {line}", lambda: _run(setting.muster, *line.split()), growth)


@contextlib.contextmanager
def _open_console(agent: Connection) -> Iterator[None]:
    """Reads the stream of events like the console, until its first event."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", HTTP_PORT)) as stream:
        stream.request("GET", "/api/v1/stream", headers=agent.headers)
        with stream.getresponse() as response:
            if not any(line.startswith(b"data:") for line in response):
                raise http.client.HTTPException(f"the stream has ended with status {response.status}")
            yield


def measure_version(rows: Meter, setting: Setting, size: int) -> None:
    command = ["icegridadmin", "--version"] if setting.is_peer else [setting.muster, "version"]

    def run_all() -> None:
        for _ in range(size):
            _run(*command)

    rows.each("print the version", size, run_all)


def measure_deployed(rows: Meter, setting: Setting, size: int) -> None:
    agent = start_agent(setting)
    others = "".join(f'<server-instance template="T" id="s{number}"/>' for number in range(1, size))

    def sync(value: int) -> None:
        Path("large.xml").write_text(DESCRIPTOR % (value, others))
        _run(setting.muster, "app", "sync", "large.xml")

    rows.each("muster app sync, for each new server", size, lambda: sync(0))
    rows.change("muster app sync of one value", lambda call: sync(call + 1), LINEAR)
    _measure_commands(rows, setting, {"status": CONSTANT, "app list": CONSTANT, "app validate large.xml": LINEAR,
                                      "app describe large": LINEAR, "servers list": LINEAR,
                                      "servers describe s1": CONSTANT, "nodes list": CONSTANT, "events": CONSTANT})
    rows.change("muster backup save", lambda call: _run(setting.muster, "backup", "save", f"backup-{call}"), LINEAR,
                calls_max=3)
    for target in "/health", "/api/v1/status", "/api/v1/problems":
        rows.read(target, lambda: agent.get(target))
    rows.read("/metrics", lambda: agent.get("/metrics"), LINEAR)
    with _open_console(agent):
        setting.daemons.settle()
        rows.idle("idle, with an open console")


def measure_registered(rows: Meter, setting: Setting, size: int) -> None:
    agent = start_agent(setting)
    instances = Instances(setting, agent, per_service=10)
    instances.register_all(size)
    setting.daemons.settle()

    def status_after_change(call: int) -> None:
        instances.flip(call)
        agent.get("/api/v1/status")

    _measure_commands(rows, setting, {"status": CONSTANT, "services list": LINEAR, "services describe s1": CONSTANT})
    rows.read("/metrics", lambda: agent.get("/metrics"), LINEAR)
    rows.change("a change, then /api/v1/status", status_after_change)


def measure_logs(rows: Meter, setting: Setting, size: int) -> None:
    start_agent(setting)
    rows.each("muster run, for each copy", size,
              lambda: _run(setting.muster, "run", "web", f"--copies={size}", "--check=none", "--", "/bin/sh", "-c",
                           f"seq 1000; echo {LAST_LINE}; exec sleep 3600"))
    rows.idle()
    _measure_commands(rows, setting, {"logs web": LINEAR, "status": CONSTANT})
    setting.daemons.start("follower", setting.muster, "logs", "web", "--follow")
    setting.daemons.wait_until(lambda: Path("follower.out").read_text().count(LAST_LINE) == size)
    time.sleep(1)  # a moment after its last line, the command reads each log once more
    setting.daemons.settle()
    rows.idle("idle, with muster logs --follow")


FEATURES = [Feature("version", 10, "commands, one after another", measure_version, "IceGrid"),
            Feature("deployed", 200, "servers in one application", measure_deployed),
            Feature("registered", 1000, "instances at one agent, in services of 10", measure_registered),
            Feature("logs", 10, "copies of a program that has fallen silent", measure_logs)]
