"""Delays the packets that are routed into the device "delay", and hands them back to the kernel.

Not every kernel has netem. Usage: delay.py MILLISECONDS
"""
import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454ca, 0x1, 0x1000

device = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"delay", IFF_TUN | IFF_NO_PI))
print("up", flush=True)
waiting = collections.deque()
while True:
    if select.select([device], [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else None)[0]:
        waiting.append((time.monotonic() + int(sys.argv[1]) / 1000, os.read(device, 65536)))
    while waiting and waiting[0][0] <= time.monotonic():
        os.write(device, waiting.popleft()[1])
