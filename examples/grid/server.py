#!/usr/bin/python3
"""An ordinary Ice server. `muster node` starts it with `--Ice.Config=FILE`, and that file configures the adapter."""

import os
import sys
from pathlib import Path

import Ice

SLICE_FILES = [str(Path(__file__).with_name("Hello.ice"))]
if Ice.intVersion() >= 30800:
    Ice.loadSlice(SLICE_FILES)
else:
    Ice.loadSlice("", SLICE_FILES)
import Demo  # noqa: E402


class Hello(Demo.Hello):
    def greet(self, name: str, current: Ice.Current) -> str:
        properties = current.adapter.getCommunicator().getProperties()
        greeting, server = properties.getProperty("Greeting"), properties.getProperty("Ice.ProgramName")
        return f"{greeting}, {name}! This is {server}, process {os.getpid()}."


with Ice.initialize(sys.argv) as communicator:
    adapter = communicator.createObjectAdapter("Hello")
    adapter.add(Hello(), Ice.stringToIdentity("hello"))
    adapter.activate()
    communicator.waitForShutdown()
