"""A server that uses Ice for Python. Its adapter `Hello` serves every identity with one `Ice::PropertiesAdmin`."""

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
