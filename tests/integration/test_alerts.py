"""A real Prometheus with the shipped rules watches Muster. Each minute of the rules lasts a second here."""

import json
import re
import unittest
import urllib.parse

from support.agents import AgentGrid
from support.grid import wait_until
from support.installed import CFLAGS, LIBS, SOURCES, InstalledTest
from support.ports import free_port
from support.program import Program
from support.proxies import fetch

# As the manual says, it blocks only in run_blocking and on a thread of its own. It also answers with errors.
# Its two sleeps are the load itself: the pace of the caller, and work that is slower than cluster.slow-turn.
SHOP = """#include <muster/muster.hpp>
#include <thread>
#include <unistd.h>
using namespace std::chrono_literals;
struct order { static constexpr std::string_view message_name = "order"; using reply = int; int number; };
const muster::cluster_key<order> orders{"orders"};
int main(int argc, char** argv) {
  muster::node node{argc, argv};
  if (node.name() == "front") {
    for (int i = 0;; ++i, std::this_thread::sleep_for(100ms)) {
      node.service(orders).ask(order{i}, 10s, [](auto) {});
      if (i % 4 == 1) node.service(orders).tell(order{i});
    }
  }
  node.system().spawn<int>({.threads = muster::actor_threads::own}, [](int) { ::pause(); }).tell(0);
  node.offer(orders, {.coroutines_max = 64}, [](auto& self, order wanted) -> muster::awaitable<int> {
    if (wanted.number % 2 == 0) co_return muster::fail(muster::errc::not_found, "sold out");
    auto stored = self.run_blocking([] { std::this_thread::sleep_for(1600ms); });
    co_await stored;
    co_return wanted.number;
  });
  return node.run();
}
"""


class AlertsTest(InstalledTest):
    def start_node(self, name, *options):
        self.targets.append(f"127.0.0.1:{free_port()}")
        return self.enterContext(
            Program(str(self.folder / "shop"), "--name", name, f"--cluster.http={self.targets[-1]}", *options))

    def start_prometheus(self):
        self.address = f"127.0.0.1:{free_port()}"
        self.write("alerts.yml", re.sub(r"(\d)m\b", r"\1s", (SOURCES / "packaging/prometheus/alerts.yml").read_text()))
        self.write("prometheus.yml", json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "shop", "static_configs": [{"targets": self.targets}]}]}))
        prometheus = self.enterContext(Program("prometheus", "--config.file=prometheus.yml",
                                               f"--storage.tsdb.path={self.id()}",
                                               f"--web.listen-address={self.address}", cwd=self.folder))
        prometheus.wait_line("Server is ready", in_errors=True)

    def query(self, expression):
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        return json.loads(fetch(url))["data"]["result"]

    def alerts_so_far(self):
        return {series["metric"]["alertname"] for series in self.query('ALERTS{alertstate="firing"}[1h]')}

    def test_a_healthy_service_raises_no_alert_and_a_dead_one_does(self):
        self.write("shop.cpp", SHOP)
        self.shell(f"$MUSTER_CXX shop.cpp -o shop {CFLAGS} {LIBS}")
        self.targets = []
        back = self.start_node("back")
        self.start_node("front", "--seed", back.wait_line("^back listens: (.+)$", in_errors=True)[1])
        self.start_prometheus()
        for expression in ('muster_cluster_asks_total{outcome="answered"} > 50', "muster_cluster_slow_turns_total > 50",
                           "muster_cluster_longest_turn_seconds > 33"):
            wait_until(lambda: self.query(expression), expression)
        self.assertEqual(self.alerts_so_far(), set())

        back.process.kill()
        for alert in ("MusterNodeDown", "MusterKeyWithoutActor", "MusterAsksFail", "MusterMessagesReachNoActor"):
            wait_until(lambda: alert in self.alerts_so_far(), f"{alert} fires")

    def test_a_crash_loop_raises_the_critical_alert(self):
        grid = self.enterContext(AgentGrid())
        agent = grid.add_agent("a", "--dev").start()
        self.targets = [f"127.0.0.1:{agent.http_port}"]
        self.start_prometheus()
        # Each process lasts longer than the alert waits, and never passes its check.
        agent.muster("run", "api", "--dir", "/", "--check", "/", "--", "/bin/sh", "-c", "sleep 3; exit 1", "{port}",
                     status=1)
        firing = 'ALERTS{alertname="MusterCannotServe",alertstate="firing",severity="critical"}'
        wait_until(lambda: self.query(f"count_over_time({firing}[10s]) >= 10"), "it fires without a gap")
        self.assertNotIn("problem_ended kind=service_unavailable", agent.log())


if __name__ == "__main__":
    unittest.main()
