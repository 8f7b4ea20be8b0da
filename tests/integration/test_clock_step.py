"""The wall clock is set back while a process waits for a timer."""

import os
import unittest

from support.agents import AgentGrid
from support.environment import preloading
from support.services import ttl


def stepped_clock():
    return {**preloading("libmuster_stepped_clock.so"),
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}


class ClockStepTest(unittest.TestCase):
    def test_the_ttl_of_an_instance_still_expires(self):
        agent = self.enterContext(AgentGrid()).add_server("a").start(env=stepped_clock())
        agent.consul.register("web-1", Check=ttl("1s"))
        agent.wait_health({"a/web-1": "critical"})
