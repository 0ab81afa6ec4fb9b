"""Slows the links between servers, until standard input ends. It runs on the router that conditions.sh sets up.

The router sends the IP packets of these links to a TUN device, and this program returns them later. All connections
between two servers therefore share one queue, and TCP behaves as on a real link. Not every kernel has netem.
"""

import fcntl
import heapq
import itertools
import os
import select
import struct
import subprocess
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
QUEUE_SECONDS = 0.1


def divert(pairs: list[str]) -> int:
    """Returns the device that receives the packets between pairs of servers, such as 1-3."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"slow", IFF_TUN | IFF_NO_PI))
    commands = ["link set slow up mtu 9000 txqueuelen 10000", "route add default dev slow table 100"]
    for pair in pairs:
        for source, target in itertools.permutations(pair.split("-")):
            commands.append(f"rule add iif server{source} to 10.0.{target}.2 table 100")
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
    return device


def forward(device: int, delay: float, bytes_per_second: float) -> None:
    in_flight: list[tuple[float, bytes]] = []
    busy_until: dict[bytes, float] = {}
    while True:
        wait = max(0, in_flight[0][0] - time.monotonic()) if in_flight else None
        readable, _, _ = select.select([device, sys.stdin], [], [], wait)
        if sys.stdin in readable:
            return
        now = time.monotonic()
        if readable:
            packet = os.read(device, 65536)
            addresses = packet[12:20]
            sent = max(now, busy_until.get(addresses, 0)) + len(packet) / bytes_per_second
            if sent - now <= QUEUE_SECONDS:
                busy_until[addresses] = sent
                heapq.heappush(in_flight, (sent + delay, packet))
        while in_flight and in_flight[0][0] <= now:
            os.write(device, heapq.heappop(in_flight)[1])


def main(round_trip_ms: str, megabits: str, *pairs: str) -> None:
    device = divert(list(pairs))
    print("ready", flush=True)
    forward(device, float(round_trip_ms) / 2000, float(megabits) * 1e6 / 8)


if __name__ == "__main__":
    main(*sys.argv[1:])
