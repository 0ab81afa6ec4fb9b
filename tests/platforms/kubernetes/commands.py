"""Runs commands and background work, and waits for conditions."""
import os
import subprocess
import threading
import time
import traceback
from collections.abc import Callable, Mapping
from pathlib import Path

POLL_SECONDS = 0.25


def attempt(
    script: str, environment: Mapping[str, str] | None = None, folder: Path | None = None
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["bash", "-euo", "pipefail", "-c", script], env=environment, cwd=folder, text=True, timeout=1200,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run(script: str, environment: Mapping[str, str] | None = None, folder: Path | None = None) -> str:
    result = attempt(script, environment, folder)
    assert result.returncode == 0, f"exit code {result.returncode} of {script}\n{result.stdout}"
    return result.stdout.strip()


def until(description: str, condition: Callable[[], object], seconds: float = 240) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"timed out after {seconds} s: {description}"
        time.sleep(POLL_SECONDS)


def background(work: Callable[..., object], *arguments: object) -> threading.Thread:
    """An exception in the thread ends the whole trial, which could not be trusted any longer."""
    def guarded() -> None:
        try:
            work(*arguments)
        except Exception:
            traceback.print_exc()
            os._exit(1)

    thread = threading.Thread(target=guarded, daemon=True)
    thread.start()
    return thread
