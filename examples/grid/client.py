#!/usr/bin/python3
"""An ordinary Ice client. It knows only `Ice.Default.Locator` and the name of the object."""

import sys
from pathlib import Path

import Ice

SLICE_FILES = [str(Path(__file__).with_name("Hello.ice"))]
if Ice.intVersion() >= 30800:
    Ice.loadSlice(SLICE_FILES)
else:
    Ice.loadSlice("", SLICE_FILES)
import Demo  # noqa: E402

with Ice.initialize(sys.argv) as communicator:
    if not communicator.getDefaultLocator():
        sys.exit("client.py: set Ice.Default.Locator, for example with --Ice.Config=var/locator.conf")
    try:
        print(Demo.HelloPrx.uncheckedCast(communicator.stringToProxy("hello")).greet("world"))
    except Ice.LocalException as failure:
        sys.exit(f"client.py: the object hello does not answer: {type(failure).__name__}")
