"""A real application: replicated IceStorm on three nodes, with a stock publisher and a stock subscriber."""

import unittest

import Ice
import IceStorm
from support.grid import wait_until
from support.node_test import NodeTest
from support.nodes import SERVERS


class Subscriber(Ice.Blobject):
    def __init__(self) -> None:
        self.events: set[str] = set()

    def ice_invoke(self, parameters: bytes, current: Ice.Current) -> tuple[bool, bytes]:
        self.events.add(current.operation)
        return True, b""


class IceStormTest(NodeTest):
    def test_events_are_delivered_without_the_master_and_one_node(self) -> None:
        master, _ = self.grid.add("Master").start(), self.grid.add("slave1").start()
        nodes = [self.grid.add_node(f"node{number}").start() for number in (1, 2, 3)]
        self.grid.icegridadmin(f"application add '{SERVERS / 'icestorm.xml'}'")

        client = self.grid.client()
        manager = IceStorm.TopicManagerPrx.uncheckedCast(client.stringToProxy("Storm/TopicManager"))
        topic = wait_until(lambda: manager.retrieveAll().get("news") or manager.create("news"), "the topic exists")
        subscriber = Subscriber()
        adapter = client.createObjectAdapterWithEndpoints("Subscriber", "tcp -h 127.0.0.1")
        adapter.activate()
        topic.subscribeAndGetPublisher({}, adapter.addWithUUID(subscriber))
        publisher = topic.getPublisher()

        def publish(event: str, proxy: Ice.ObjectPrx) -> None:
            proxy.ice_invoke(event, Ice.OperationMode.Idempotent, b"")
            wait_until(lambda: event in subscriber.events, f"the subscriber has {event}")

        publish("before", publisher)
        master.kill()
        nodes[2].kill_with_servers()  # this kills IceStorm's coordinator, the replica with the highest number
        publish("meanwhile", publisher)
        nodes[2].start()
        self.wait_new_process("Storm-3")
        publish("after", publisher.ice_adapterId("Storm3.Publish"))


if __name__ == "__main__":
    unittest.main()
