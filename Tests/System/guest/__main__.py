"""Takes the package through its life cycle, its sandbox and a lone start, then under `MemoryMax`."""

import shutil
import socket
import sys

from Tests.System.guest import life_cycle, memory, readiness, sandbox, service
from Tests.System.guest.shell import run
from Tests.System.rig import program
from Tests.System.rig.resp import CheckError

# Set by `.ci/guest/boot`.
HOST_NAME = "gridcache-guest"


def check() -> list[str]:
    shutil.copytree("runtime", "/usr/local/lib", dirs_exist_ok=True)
    run("ldconfig")
    try:
        for stage in (*life_cycle.STAGES, life_cycle.install, *sandbox.STAGES, *readiness.STAGES):
            stage()
            print("ok:", stage.__name__)
        return memory.check()
    except (CheckError, OSError):
        print(service.journal())
        raise


if __name__ == "__main__":
    if socket.gethostname() != HOST_NAME:
        sys.exit("This check installs and purges packages, so it runs only in its guest: .ci/run systemd")
    program.run(check)
