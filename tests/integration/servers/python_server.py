"""A server with the stock Python run time. An `Ice::PropertiesAdmin` serves every identity of its adapter `Hello`."""

import sys

import Ice


class Properties(Ice.PropertiesAdmin):
    def getProperty(self, name: str, current: Ice.Current) -> str:
        return current.adapter.getCommunicator().getProperties().getProperty(name)


with Ice.initialize(sys.argv) as communicator:
    adapter = communicator.createObjectAdapter("Hello")
    adapter.addDefaultServant(Properties(), "")
    adapter.activate()
    communicator.waitForShutdown()
