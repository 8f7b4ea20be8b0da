"""Plain reads of an agent beside nginx that serves the same bytes, and near answers beside plain ones."""

import contextlib
import statistics
import tempfile
from collections.abc import Iterator
from pathlib import Path

from agents import started_agent
from sides import Figures, Side, free_ports, running

NGINX = """daemon off; master_process off; pid nginx.pid; error_log stderr; events {{}}
http {{
  access_log off; keepalive_requests 100000000; open_file_cache max=1000; etag off; default_type application/json;
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  server {{ listen 127.0.0.1:{port}; root .; }}
}}
"""
PLAIN, BASELINE, NEAR = "health/service, 1/s", "the same bytes from nginx, 1/s", "with near=_agent, 1/s"
DNS, NEAR_DNS = "NAME.service.consul, 1/s", "NAME.near.consul, 1/s"
RATIOS = {"plain to nginx (target 0.9)": (PLAIN, BASELINE), "near to plain (target 0.8)": (NEAR, PLAIN),
          "the same in DNS (target 0.8)": (NEAR_DNS, DNS)}


@contextlib.contextmanager
def started_nginx(source: Side) -> Iterator[Side]:
    """One process that serves the source's answers from files."""
    [port] = free_ports(1)
    with tempfile.TemporaryDirectory(dir="build") as name:
        folder = Path(name).resolve()
        for target in ("status/leader", *(f"health/service/s{number}" for number in range(200))):
            file = folder / "v1" / target
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(source.call("GET", target)[0])
        (folder / "nginx.conf").write_text(NGINX.format(port=port))
        with running(["nginx", "-e", "stderr", "-p", str(folder), "-c", "nginx.conf"], port, dns=0) as side:
            yield side


def measure_reads(muster: str, round_count: int) -> Figures:
    with started_agent(muster) as (_, join_port), started_agent(muster, join_port) as (agent, _):
        agent.register(2000)
        with started_nginx(agent) as nginx:
            rounds = [{PLAIN: agent.reads(), BASELINE: nginx.reads(), NEAR: agent.reads("near=_agent"),
                       DNS: agent.dns_answers(), NEAR_DNS: agent.dns_answers("near")} for _ in range(round_count)]
    for figures in rounds:
        figures |= {name: figures[ours] / figures[base] for name, (ours, base) in RATIOS.items()}
    return {name: statistics.median(figures[name] for figures in rounds) for name in rounds[0]}
