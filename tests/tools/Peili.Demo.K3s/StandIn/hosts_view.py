"""Gives a stock containerd the `server` rule of k3s' containerd: hosts_view.py DIRECTORY.

Mounts a pass-through file system over the directory. containerd and ctr read each hosts.toml in a translation that
yields the list of hosts that k3s would use. All other programs see the real files. Translating in open() leaves no
moment in which containerd reads an outdated copy.
"""
import json
import os
import sys
import tomllib

from fusepy import FUSE, Operations, fuse_get_context

STAT_FIELDS = ("st_atime", "st_ctime", "st_mtime", "st_uid", "st_gid", "st_mode", "st_nlink", "st_size")


def to_toml(value):
    return "{ " + ", ".join(assignments(value)) + " }" if isinstance(value, dict) else json.dumps(value, ensure_ascii=False)


def assignments(table):
    return [f"{json.dumps(key)} = {to_toml(value)}" for key, value in table.items()]


def translate(text):
    """Without a `server` key, k3s asks only the listed hosts. Stock containerd does the same if the last one is the server."""
    try:
        document = tomllib.loads(text.decode())
    except ValueError:
        return text  # containerd reports it
    if "server" in document or not document.get("host"):
        return text
    *mirrors, (server, settings) = document["host"].items()
    lines = [*assignments({"server": server, **settings}), "[host]"]
    for address, settings in mirrors:
        lines += [f"[host.{json.dumps(address)}]", *assignments(settings)]
    return "\n".join([*lines, ""]).encode()


def caller_is_containerd():
    _, _, thread = fuse_get_context()
    return os.path.basename(os.readlink(f"/proc/{thread}/exe")) in ("containerd", "ctr")


class HostsView(Operations):
    """Paths are relative to the working directory, which is the directory below the mount."""

    def __call__(self, operation, path, *arguments):
        return super().__call__(operation, f".{path}", *arguments)

    chmod = staticmethod(os.chmod)
    chown = staticmethod(os.chown)
    mkdir = staticmethod(os.mkdir)
    readlink = staticmethod(os.readlink)
    rmdir = staticmethod(os.rmdir)
    unlink = staticmethod(os.unlink)
    utimens = staticmethod(os.utime)

    def getattr(self, path, handle=None):
        status = os.lstat(path)
        return {field: getattr(status, field) for field in STAT_FIELDS}

    def readdir(self, path, handle):
        return [".", "..", *os.listdir(path)]

    def open(self, path, flags):
        if os.path.basename(path) != "hosts.toml" or not caller_is_containerd():
            return os.open(path, flags)
        handle = os.memfd_create("hosts.toml")
        with open(path, "rb") as file:
            os.write(handle, translate(file.read()))
        return handle

    def create(self, path, mode):
        return os.open(path, os.O_RDWR | os.O_CREAT, mode)

    def read(self, path, size, offset, handle):
        return os.pread(handle, size, offset)

    def write(self, path, data, offset, handle):
        return os.pwrite(handle, data, offset)

    def truncate(self, path, length, handle=None):
        os.truncate(path, length)

    def release(self, path, handle):
        os.close(handle)

    def rename(self, path, target):
        os.rename(path, f".{target}")

    def link(self, path, source):
        os.link(f".{source}", path)

    def symlink(self, path, target):
        os.symlink(target, path)


os.chdir(sys.argv[1])
FUSE(HostsView(), sys.argv[1], foreground=True, nonempty=True, allow_other=True, direct_io=True, attr_timeout=0, entry_timeout=0)
