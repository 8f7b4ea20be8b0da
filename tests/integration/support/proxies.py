"""What the tests with Debian's proxy and Prometheus share with those with the peers from conda-forge."""

import json
import os
import signal
import urllib.request

import Ice
from support.descriptors import group, member
from support.grid import WAIT_MAX_S
from support.ice_client import communicator
from support.ports import free_port
from support.program import Program
from support.services import wait_equal


def fetch(url):
    with urllib.request.urlopen(url, timeout=WAIT_MAX_S) as response:
        return response.read().decode()


def start_prometheus(test, program, **discovery):
    """Returns a function that gives the labels of the discovered targets. None is scraped."""
    address, file = f"127.0.0.1:{free_port()}", test.grid.scratch / "prometheus.yml"
    file.write_text(json.dumps({"scrape_configs": [
        {"job_name": "all", "relabel_configs": [{"action": "drop", "source_labels": ["job"]}], **discovery}]}))
    test.enterContext(Program(program, f"--config.file={file}", f"--web.listen-address={address}",
                              f"--storage.tsdb.path={test.grid.scratch}/tsdb"))
    return lambda: [target["discoveredLabels"]
                    for target in json.loads(fetch(f"http://{address}/api/v1/targets"))["data"]["droppedTargets"]]


def tell_story(test, start_proxy, ice_tags=""):
    """Two programs of each kind are reached through a proxy. One of each is killed, and the master too.

    `start_proxy(slave, http_port, ice_port)` must lead the first port to the service web, and the second to group. It
    must neither check nor retry, so that only Muster can take a dead program out.
    """
    slave = test.start_replicas("slave1", joins=True)
    test.start_node()
    test.deploy(*(member(name, {"Muster.Service.Tags": ice_tags}) for name in ("ice1", "ice2")), groups=[group()])
    test.muster("servers", "start", "*")
    programs = {name: test.start_example("offer", name, "web") for name in ("actor1", "actor2")}
    for name in ("python1", "python2"):
        port, folder = free_port(), test.grid.scratch / name
        folder.mkdir()
        (folder / "index.html").write_text(name)
        programs[name] = test.enterContext(
            Program("/usr/bin/python3", "-m", "http.server", "-b", "127.0.0.1", "-d", str(folder), str(port)))
        slave.agent.register(name, Port=port, Check={"HTTP": f"http://localhost:{port}/", "Interval": "300ms"})
    http_port, ice_port = free_port(), free_port()
    start_proxy(slave, http_port, ice_port)

    def reached():
        names = set()
        with communicator(test.grid.locator) as client:
            for number in range(8):
                proxy = client.stringToProxy(f"any:tcp -h 127.0.0.1 -p {ice_port} -t 3000")
                proxy = proxy.ice_connectionId(str(number))
                names.add(Ice.PropertiesAdminPrx.uncheckedCast(proxy).getProperty("Ice.ProgramName"))
                names.add(fetch(f"http://127.0.0.1:{http_port}/"))
        return names
    wait_equal(reached, {"ice1", "ice2", *programs})
    programs["python1"].kill()
    wait_equal(reached, {"ice1", "ice2", "actor1", "actor2", "python2"})
    pid = test.admin.getServerPid("ice1")
    test.master.kill()
    programs["actor1"].kill()
    os.kill(pid, signal.SIGKILL)
    slave.agent.wait_health({"ice2.Hello": "passing"}, "group")
    wait_equal(reached, {"ice2", "actor2", "python2"})
