"""Passes each line of standard input through one queue, under one lock, and then prints it."""

import sys

from steps import connect, say

zk = connect(sys.argv[1], timeout=30.0)
queue, lock = zk.Queue("/kazoo/queue"), zk.Lock("/kazoo/lock")
for line in sys.stdin:
    with lock:
        queue.put(line.strip().encode())
        item = queue.get()
    say(item.decode())
