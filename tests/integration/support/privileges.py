"""Decorators for tests that need some of root's privileges. An ordinary user gets them in a user namespace.

Such a test runs in a process of its own, so the other tests of its module still run as the ordinary user. If the
machine refuses, the test is skipped with the reason, and run_module.py reports it.
"""

import functools
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

IS_ROOT = os.geteuid() == 0

# The process is root, and no other user exists, as in a rootless container.
ONE_USER = ("unshare", "--map-root-user")
# The other users come from /etc/subuid and /etc/subgid, through the package uidmap.
_MANY_USERS = (*ONE_USER, "--map-auto")
# `ip netns` writes to /run. `bridge` is in /usr/sbin, which is not on an ordinary user's PATH.
_OWN_NETWORK = ("--net", "--mount", "sh", "-c",
                'PATH=$PATH:/usr/sbin:/sbin && mount -t tmpfs -o mode=755 none /run && ip link set lo up && exec "$@"',
                "sh")
_TRY_NETWORK = ("sh", "-c", "ip link add name switch type bridge && ip link add type veth && "
                            "ip netns add machine && ip netns exec machine true")
_TRY_OTHER_USER = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "true")
# This variable tells a new process which needs its parents have already met.
_GRANTED = "MUSTER_TEST_GRANTED"


@functools.cache
def refusal_of(*command):
    """The error of this command in one line, or None if it succeeds."""
    # If the kernel refuses `unshare --map-auto` of util-linux 2.38, its helper process never ends. So ask without it.
    if "--map-auto" in command and (refusal := refusal_of(*ONE_USER, "true")):
        return refusal
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
    return (" ".join(result.stderr.split()) or f"exit status {result.returncode}") if result.returncode else None


def _choose_prefix(need, prefixes, trial):
    """The first prefix under which the command `trial` succeeds. Skips the test if there is none."""
    for prefix in prefixes:
        if not (refusal := refusal_of(*prefix, *trial)):
            return prefix
    raise unittest.SkipTest(f"it needs {need} ({refusal})")


def _run_again(test, prefix, grant):
    """Runs this test in a new process under the prefix. Fails or skips if that process does."""
    module = Path(sys.modules[type(test).__module__].__file__)
    name = module.stem + test.id().removeprefix(type(test).__module__)
    folder = Path(__file__).resolve().parents[1]
    # With a pipe, a process that a failed test leaves behind would block the reader.
    with tempfile.TemporaryFile("w+", errors="replace") as file:
        status = subprocess.call([*prefix, sys.executable, folder / "run_module.py", name], stdout=file, stderr=file,
                                 env={**os.environ, _GRANTED: f"{os.environ.get(_GRANTED, '')} {grant}",
                                      "PYTHONPATH": str(module.parent)})
        file.seek(0)
        output = file.read()
    if status != 0:
        test.fail(f"it failed in its namespaces:\n{output}")
    if skipped := re.search(r"^Left out: .*?: (.*)", output, re.MULTILINE):
        test.skipTest(skipped[1])


def _is_granted(grant):
    return grant in os.environ.get(_GRANTED, "").split()


def needs_namespaces(target):
    """Runs a test, or each test of a class, as root of a network that has only loopback. It may use `ip netns`."""
    if _is_granted("network"):
        return target
    if isinstance(target, type):
        for name in unittest.defaultTestLoader.getTestCaseNames(target):
            setattr(target, name, needs_namespaces(getattr(target, name)))
        target.setUp = unittest.TestCase.setUp  # only the new process can set up
        return target

    @functools.wraps(target)
    def run(test):
        prefixes = [(*users, *_OWN_NETWORK) for users in (("unshare",), _MANY_USERS, ONE_USER)]
        _run_again(test, _choose_prefix("network namespaces", prefixes, _TRY_NETWORK), "network")
    return run


def needs_users(method):
    """Runs a test as a root who can switch to other users."""
    if _is_granted("users"):
        return method

    @functools.wraps(method)
    def run(test):
        need = "root, or a user namespace with the ranges of /etc/subuid and /etc/subgid"
        if prefix := _choose_prefix(need, [(), _MANY_USERS], _TRY_OTHER_USER):
            _run_again(test, prefix, "users")
        else:
            method(test)
    return run


def also_as_root(method):
    """For a test that checks other things if IS_ROOT is true. An ordinary user runs it both ways."""
    @functools.wraps(method)
    def run(test):
        if not IS_ROOT:
            method(test)
        needs_users(method)(test)
    return run


def needs_prefix(*prefix):
    """For a test that starts a program under this `unshare` command. Skips the test if the machine refuses it."""
    refusal = refusal_of(*prefix, "true")
    return unittest.skipIf(refusal, f"it needs `{' '.join(prefix)}` ({refusal})")
