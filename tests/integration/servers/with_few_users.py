"""with_few_users.py FIRST COMMAND...: runs the command as root of a user namespace that has 100 ids from FIRST on."""

import ctypes
import os
import sys
from pathlib import Path

CLONE_NEWUSER = 0x10000000
unshared, announce = os.pipe()
mapper = os.fork()
if mapper == 0:
    os.close(announce)
    os.read(unshared, 1)
    for name in ("uid_map", "gid_map"):
        Path(f"/proc/{os.getppid()}/{name}").write_text(f"0 {sys.argv[1]} 100")
    os._exit(0)
assert ctypes.CDLL(None).unshare(CLONE_NEWUSER) == 0
os.close(announce)
os.waitpid(mapper, 0)
os.setresgid(0, 0, 0)
os.setresuid(0, 0, 0)
os.execvp(sys.argv[2], sys.argv[2:])
