"""Runs the load of bench/clients.sh with kazoo, to compare the .NET client with it.

  kazooload.py HOST:PORT reads PATH OUTSTANDING SECONDS
  kazooload.py HOST:PORT locks PATH OUTSTANDING SECONDS

Prints fields "name=value" as the other programs do.
"""
import resource
import sys
import threading
import time

from kazoo.client import KazooClient


def connect(address):
    client = KazooClient(hosts=address, timeout=30)
    client.start()
    return client


def cpu():
    usage = resource.getrusage(resource.RUSAGE_SELF)
    return usage.ru_utime + usage.ru_stime


def measure(seconds, callers, one):
    """Counts how often the callers, one thread each, do one operation within some seconds, after a second of warm-up."""
    for length in (1.0, seconds):
        counts = [0] * callers
        used, began = cpu(), time.monotonic()

        def repeat(caller):
            while time.monotonic() - began < length:
                one(caller)
                counts[caller] += 1

        threads = [threading.Thread(target=repeat, args=(caller,)) for caller in range(callers)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    print(f"ops={sum(counts)} seconds={time.monotonic() - began:.3f} cpu={cpu() - used:.3f}")


def reads(client, path, outstanding, seconds):
    under_way = [client.get_async(path) for _ in range(int(outstanding))]

    def one(_):
        under_way.pop(0).get()
        under_way.append(client.get_async(path))

    measure(float(seconds), 1, one)


def locks(client, path, outstanding, seconds):
    def one(caller):
        with client.Lock(f"{path}/{caller}"):
            pass

    measure(float(seconds), int(outstanding), one)


def main():
    address, what, *rest = sys.argv[1:]
    client = connect(address)
    {"reads": reads, "locks": locks}[what](client, *rest)
    client.stop()


main()
