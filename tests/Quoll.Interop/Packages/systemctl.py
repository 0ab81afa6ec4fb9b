#!/usr/bin/python3
"""Stands for systemd in a test: starts and stops the commands of units as their users, and waits for READY=1 of Type=notify.

The real program, renamed to systemctl.real, does what needs no systemd, such as enabling units.
"""
import glob
import os
import select
import signal
import socket
import subprocess
import sys


def pairs_in(path):
    with open(path, encoding="utf-8") as file:
        return [line.strip().split("=", 1) for line in file if "=" in line and not line.startswith("#")]


def settings_of(unit):
    paths = [f"/usr/lib/systemd/system/{unit}", *sorted(glob.glob(f"/etc/systemd/system/{unit}.d/*.conf"))]
    return [pair for path in paths for pair in pairs_in(path)]


def process_of(unit):
    try:
        with open(f"/run/{unit}.pid", encoding="utf-8") as file:
            pid = int(file.read())
        os.kill(pid, 0)
        return pid
    except OSError:
        return None


def start(unit):
    settings = settings_of(unit)
    values = dict(settings)
    if "ExecStart" not in values:
        return
    environment = dict(os.environ)
    for key, value in settings:
        if key == "Environment":
            environment.update(pair.split("=", 1) for pair in value.split())
        if key == "EnvironmentFile" and os.path.exists(value.lstrip("-")):
            environment.update(pairs_in(value.lstrip("-")))
    os.environ.update(environment)
    command = ["setpriv", "--reuid", values["User"], "--regid", values["User"], "--init-groups", "--"]
    command += os.path.expandvars(values["ExecStart"]).split()
    manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    manager.bind(f"\0{unit}")
    environment["NOTIFY_SOCKET"] = f"@{unit}"
    directory = values.get("WorkingDirectory", "/")
    with open(f"/tmp/{unit}.log", "ab") as log:
        process = subprocess.Popen(
            command, env=environment, cwd=directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    if values["Type"] == "oneshot":
        sys.exit(process.wait())
    with open(f"/run/{unit}.pid", "w", encoding="utf-8") as file:
        file.write(str(process.pid))
    if values["Type"] == "simple":
        return
    ended = os.pidfd_open(process.pid)
    while manager in select.select([manager, ended], [], [], 30)[0]:
        if manager.recv(4096) == b"READY=1":
            return
    sys.exit(f"{unit} did not start; its exit code is {process.poll()}")


def stop(unit):
    if pid := process_of(unit):
        ended = os.pidfd_open(pid)
        os.kill(pid, signal.SIGTERM)
        select.select([ended], [], [])
        while process_of(unit):
            pass


verb, *units = [word for word in sys.argv[1:] if not word.startswith("-")]
if verb not in ("start", "stop", "restart", "is-active", "daemon-reload"):
    arguments = [word for word in sys.argv[1:] if word not in ("--now", "--system")]
    code = subprocess.run(["systemctl.real", "--root=/", *arguments], check=False).returncode
    if code != 0 or "--now" not in sys.argv:
        sys.exit(code)
    verb = "start" if verb == "enable" else "stop"
units = [unit if "." in unit else f"{unit}.service" for unit in units]
for each in units:
    if verb == "is-active" and process_of(each) is None:
        sys.exit(3)
    if verb in ("stop", "restart"):
        stop(each)
    if verb in ("start", "restart"):
        start(each)
