"""Starts the machine in QEMU, and runs scripts in it as root."""

import base64
import functools
import os
import platform
import secrets
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.support.processes import Process, wait_until
from tests.system.server import disks

QEMU = "qemu-system-x86_64"
DIRECTORY = "https://localhost:14000/dir"
PATIENCE_S = 3600  # emulation is about twenty times slower, and may get less than half a core
KVM_PROBE_S = 15
# Isolated page tables and random addresses make an emulator redo work that it has cached.
KERNEL_OPTIONS = "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps"


def missing_requirement() -> str | None:
    if os.geteuid() != 0:
        return "root"
    if platform.machine() != "x86_64":
        return "x86_64"  # to download the machine's wheels
    programs = (QEMU, "debootstrap", "mkfs.ext4", "micromamba")
    return next((name for name in programs if not shutil.which(name)), None)


class VirtualMachine:
    """The machine that runs in a folder."""

    def __init__(self, folder: Path) -> None:
        self.console = folder / "console.log"
        self.shell = folder / "shell"

    def attempt(self, script: str) -> tuple[int, str]:
        """Run a Bash script until its first error. Print its output; return the status and it."""
        marker, output = secrets.token_hex(8), ""
        with socket.socket(socket.AF_UNIX) as shell, shell.makefile(errors="replace") as lines:
            shell.settimeout(PATIENCE_S)
            shell.connect(str(self.shell))
            shell.sendall(b"%s %s\n" % (marker.encode(), base64.b64encode(script.encode())))
            for line in lines:
                text, has_ended, status = line.partition(marker)
                print(text, end="", flush=True)  # noqa: T201 - shows the progress
                output += text
                if has_ended:
                    return int(status), output.strip()
        raise AssertionError(f"the machine has stopped; see {self.console}")

    def run(self, script: str) -> str:
        status, output = self.attempt(script)
        assert status == 0, f"{script}\n{output}\n{self._journal()}"
        return output

    def wait_for(self, script: str) -> None:
        wait_until(
            lambda: self.attempt(script)[0] == 0,
            script,
            state=self._journal,
            within_s=PATIENCE_S,
            every_s=3,
        )

    def reboot(self) -> None:
        boots = self._boots()
        self.run("systemd-run --on-active=2 --timer-property=AccuracySec=1 systemctl reboot")
        wait_until(
            lambda: self._boots() > boots,
            "the reboot",
            state=self.console.read_bytes,
            within_s=PATIENCE_S,
            every_s=1,
        )

    def _boots(self) -> int:
        return self.console.read_bytes().count(b"shell ready")

    def _journal(self) -> str:
        return self.attempt("journalctl --lines 60 --unit 'zmqchat*'")[1]


@contextmanager
def start_machine(folder: Path, old_source: Path | None = None) -> Iterator[VirtualMachine]:
    """Start an empty server. All changes to its disk are discarded at the end."""
    machine, image, supplies = VirtualMachine(folder), disks.system_image(), folder / "supplies"
    disks.write_supplies(supplies, old_source)
    argv = (
        *_qemu(image, "kvm" if _kvm_works(image) else "tcg"),
        *("-initrd", f"{image}/initrd", "-append", KERNEL_OPTIONS),
        *("-drive", f"file={image}/disk,format=raw,if=virtio,snapshot=on"),
        *("-drive", f"file={supplies},format=raw,if=virtio,readonly=on"),
        *("-serial", f"unix:{machine.shell},server=on,wait=off"),
    )
    with Process(machine.console, argv) as qemu:
        qemu.expect(r"shell ready\s*", PATIENCE_S)
        yield machine


def _qemu(image: Path, accelerator: str) -> tuple[str, ...]:
    hardware = f"-accel {accelerator} -m 2G -nodefaults -nic none -display none -serial stdio"
    return (QEMU, *hardware.split(), "-cpu", "Westmere", "-kernel", f"{image}/kernel")


@functools.cache
def _kvm_works(image: Path) -> bool:
    """Boot a kernel without a disk. Inside another virtual machine, KVM may start and then hang."""
    argv = (*_qemu(image, "kvm"), "-no-reboot", "-append", "console=ttyS0 quiet panic=-1")
    try:
        done = subprocess.run(argv, input=b"", capture_output=True, timeout=KVM_PROBE_S)
    except subprocess.TimeoutExpired:
        return False
    return b"Unable to mount root" in done.stdout
