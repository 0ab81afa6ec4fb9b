"""Applications that must keep their sessions while their key is replaced. Their settings come from the manual."""

import re
import shutil
import signal
import subprocess
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from string import Template

from ensemble import HERE, NAMES, Ensemble, Process, T, run, shown, wait_until


class KeyOwner(ABC):
    """Has a copy of the folder of `app`, and holds ephemeral znodes."""

    user = "root"
    held: tuple[str, ...]

    def __init__(self, ensemble: Ensemble) -> None:
        self.ensemble, self.folder = ensemble, ensemble.folder
        self.processes: list[Process] = []
        self.folder.chmod(0o711)
        self.copy_folder()

    @abstractmethod
    def await_work(self) -> None:
        """Waits until the application has written to the ensemble again."""

    def identity(self) -> list[str]:
        """Returns all that must stay the same while the application runs."""
        stats = [self.ensemble.ask("admin", "stat", path) for path in self.held]
        sessions = [re.findall(r"ephemeralOwner = (0x\w{2,})", stat.stdout) for stat in stats]
        assert all(sessions), f"the application has lost a znode: {stats}"
        return [session for [session] in sessions]

    def replace_certificate(self) -> None:
        self.copy_folder()

    def copy_folder(self) -> None:
        copy = shutil.copytree(self.folder / "prod/clients/app", self.folder / "app", dirs_exist_ok=True)
        run("chown", "-R", self.user, copy)

    def setting(self, heading: str, language: str) -> str:
        [block] = shown("program/other-clients.md", heading, language, NAMES)
        return block.replace("/etc/app", str(self.folder / "app"))

    def start(self, name: str, *command: object, **options: object) -> Process:
        log = self.ensemble.logs / f"{name}.log"
        self.processes.append(Process(self.ensemble.cleanup, log, command, user=self.user, cwd="/", **options))
        return self.processes[-1]

    def check(self) -> None:
        for each in self.processes:
            assert not each.has_exited(), f"{each.name} has exited"

    def wait_until(self, what: str, condition: Callable[[], T | None]) -> T:
        return wait_until(what, lambda: self.check() or condition())

    def read(self, path: str) -> str:
        return self.ensemble.ask("admin", "get", path).stdout


class Patroni(KeyOwner):
    """A primary and a replica of PostgreSQL. A writer uses one connection, and exits at its first error."""

    user = "postgres"
    members = {"first": "127.0.0.11", "second": "127.0.0.12"}
    held = ("/app/patroni/db/leader", "/app/patroni/db/members/second")

    def __init__(self, ensemble: Ensemble) -> None:
        super().__init__(ensemble)
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin/postgres")).parent
        for name in self.members:
            self.start_member(name)
            self.wait_until(f"PostgreSQL runs on {name}", lambda name=name: self.position_of(name))
        self.query("first", "CREATE TABLE writes (id serial)")
        script = self.folder / "first/writer.sql"
        script.write_text("INSERT INTO writes DEFAULT VALUES \\watch 0.2\n")
        script.chmod(0o644)
        self.start("writer", *self.psql("first"), "--file", script)

    def start_member(self, name: str) -> None:
        home = self.folder / name
        home.mkdir()
        own = Template((HERE / "patroni.yaml").read_text())
        text = own.substitute(name=name, host=self.members[name], home=home, programs=self.programs)
        (home / "patroni.yaml").write_text(self.setting("Patroni", "yaml") + text)
        run("chown", "-R", self.user, home)
        self.ensemble.cleanup.callback(self.stop_postgres, home / "data")
        self.start(f"patroni-{name}", "/usr/bin/patroni", home / "patroni.yaml")

    def stop_postgres(self, data: Path) -> None:
        """PostgreSQL outlives a Patroni that is killed."""
        if (data / "postmaster.pid").exists():
            run(self.programs / "pg_ctl", "stop", "--mode=immediate", "--pgdata", data, user=self.user, cwd="/")

    def psql(self, name: str) -> list[object]:
        return [self.programs / "psql", "-XAt", "-v", "ON_ERROR_STOP=1", "-U", "postgres", "-h", self.members[name]]

    def query(self, name: str, statement: str) -> str:
        return run(*self.psql(name), "--command", statement).strip()

    def position_of(self, name: str) -> int:
        """Returns the position in PostgreSQL's log that a member has last written to the ensemble."""
        found = re.search(r'"xlog_location":(\d+)', self.read(f"/app/patroni/db/members/{name}"))
        return int(found[1]) if found else 0

    def await_work(self) -> None:
        now = self.query("first", "SELECT count(*), pg_current_wal_lsn() - '0/0' FROM writes")
        rows, position = map(int, now.split("|"))
        for name in self.members:
            self.wait_until(f"{name} reports new writes", lambda name=name: self.position_of(name) > position)
        count = "SELECT count(*) FROM writes"
        self.wait_until("the replica has new rows", lambda: int(self.query("second", count)) > rows)

    def identity(self) -> list[str]:
        assert self.read(self.held[0]).strip() == "first", "another member is the leader"
        roles = [self.query(name, "SELECT pg_is_in_recovery()") for name in self.members]
        assert roles == ["f", "t"], "the primary or the replica has changed its role"
        timeline = self.query("first", "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")
        started = self.query("first", "SELECT pg_postmaster_start_time()")
        return [*super().identity(), f"timeline {int(timeline, 16)}", f"started at {started}"]

    def check(self) -> None:
        for each in self.processes:
            assert not (line := re.search(r"(?im)^.*\bdemot.*", each.output())), f"{each.name} has logged: {line[0]}"
        super().check()


class Tunnel(KeyOwner):
    """The shell of Debian's C library, which has no TLS, behind stunnel."""

    held = ("/app/held",)

    def __init__(self, ensemble: Ensemble) -> None:
        super().__init__(ensemble)
        self.writes = 0
        configuration = self.setting("A client without TLS", "ini")
        (self.folder / "stunnel.conf").write_text(configuration)
        self.stunnel = self.start("stunnel", "/usr/bin/stunnel4", self.folder / "stunnel.conf")
        self.await_configuration(1)
        servers = ",".join(re.findall(r"accept = (\S+)", configuration))
        self.shell = self.start("shell", "/usr/lib/zookeeper/bin/cli_mt", f"{servers}/app", stdin=subprocess.PIPE)
        self.wait_until("the shell is connected", lambda: "state = CONNECTED_STATE" in self.shell.output())
        self.send("create +e /held")

    def await_configuration(self, count: int) -> None:
        line = "Configuration successful"
        self.wait_until("stunnel has read its files", lambda: self.stunnel.output().count(line) == count)

    def replace_certificate(self) -> None:
        super().replace_certificate()
        before = self.stunnel.output().count("Configuration successful")
        self.stunnel.process.send_signal(signal.SIGHUP)
        self.await_configuration(before + 1)

    def send(self, command: str) -> None:
        self.shell.process.stdin.write(f"{command}\n".encode())
        self.shell.process.stdin.flush()

    def await_work(self) -> None:
        self.writes += 1

        # A request fails if its connection is lost, so the application repeats it.
        def has_written() -> bool:
            self.send(f"set /held {self.writes}")
            return self.read("/app/held").strip() == str(self.writes)

        self.wait_until("the shell has written again", has_written)
