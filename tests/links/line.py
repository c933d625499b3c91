"""A line between two sites: a TCP proxy with a bandwidth and a delay, which can be cut and counts its bytes."""
import asyncio
import itertools
import socket
import struct
import threading
import time

PIECE = 16 * 1024
PIECES_UNDER_WAY_MAX = 256  # of one connection in one direction
BURST_S = 0.02  # a timer that is late costs the line no bandwidth


class Direction:
    """All connections share its bandwidth. A byte counts when it enters the line, whether or not it arrives."""

    def __init__(self, bytes_per_second):
        self.rate, self.bytes, self.free_at = bytes_per_second, 0, 0.0

    async def enter(self, size):
        if self.rate:
            now = time.monotonic()
            self.free_at = max(self.free_at, now - BURST_S) + size / self.rate
            await asyncio.sleep(self.free_at - now)
        self.bytes += size


class Line:
    """Leads to the first of `ports` that listens, beginning with another one each time, as a load balancer does."""

    def __init__(self, ports, mbit=0, round_trip_ms=0, host="127.0.0.1"):
        self.ports, self.turns, self.delay = list(ports), itertools.count(), round_trip_ms / 2000
        self.out, self.back = Direction(mbit * 125_000), Direction(mbit * 125_000)
        self.is_cut, self.cut_at, self.damage_at = False, None, None
        self.connections, self.tasks = 0, set()
        self.listener = socket.create_server((host, 0), backlog=512)
        self.listener.setblocking(False)
        self.port = self.listener.getsockname()[1]
        self.url = f"http://{host}:{self.port}"
        self.loop = asyncio.new_event_loop()
        self.accepting = self.loop.create_task(self.accept())
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def cut(self):
        """Resets every connection, and every new one until mend(). What was under way is lost."""
        self.is_cut = True
        asyncio.run_coroutine_threadsafe(self.end(self.tasks), self.loop).result()

    def cut_after(self, more_bytes):
        self.cut_at = self.out.bytes + more_bytes

    def damage_after(self, more_bytes):
        """Changes one byte on its way out."""
        self.damage_at = self.out.bytes + more_bytes

    def mend(self):
        self.is_cut = False

    def close(self):
        self.cut()
        asyncio.run_coroutine_threadsafe(self.end([self.accepting]), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()
        self.listener.close()

    async def end(self, tasks):
        tasks = list(tasks)
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def accept(self):
        while True:
            near, _ = await self.loop.sock_accept(self.listener)
            task = self.loop.create_task(self.serve(near))
            self.tasks.add(task)
            task.add_done_callback(self.tasks.discard)

    async def connect(self):
        first = next(self.turns) % len(self.ports)
        for port in self.ports[first:] + self.ports[:first]:
            far = socket.socket()
            far.setblocking(False)
            try:
                await self.loop.sock_connect(far, ("127.0.0.1", port))
                return far
            except OSError:
                far.close()
        raise ConnectionRefusedError

    async def serve(self, near):
        ends, pumps = [near], []
        try:
            if self.is_cut:
                raise ConnectionResetError
            self.connections += 1
            await asyncio.sleep(2 * self.delay)  # the handshake of TCP
            ends.append(far := await self.connect())
            for source, target, direction in ((near, far, self.out), (far, near, self.back)):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                queue = asyncio.Queue(PIECES_UNDER_WAY_MAX)
                pumps += [self.loop.create_task(self.take(source, queue, direction)), self.loop.create_task(self.give(queue, target))]
            await asyncio.gather(*pumps)
        except (OSError, asyncio.CancelledError):
            for end in ends:
                end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        finally:
            await self.end(pumps)
            for end in ends:
                end.close()

    async def take(self, source, queue, direction):
        while piece := await self.loop.sock_recv(source, PIECE):
            await direction.enter(len(piece))
            if direction is self.out and self.damage_at is not None and self.out.bytes >= self.damage_at and len(piece) == PIECE:
                self.damage_at, piece = None, piece[:-1] + bytes([piece[-1] ^ 1])
            if self.cut_at is not None and self.out.bytes >= self.cut_at:
                self.cut_at, self.is_cut = None, True
                for task in self.tasks:
                    task.cancel()
            await queue.put((time.monotonic() + self.delay, piece))
        await queue.put((time.monotonic() + self.delay, b""))

    async def give(self, queue, target):
        while True:
            due, piece = await queue.get()
            await asyncio.sleep(due - time.monotonic())
            if not piece:
                target.shutdown(socket.SHUT_WR)
                return
            await self.loop.sock_sendall(target, piece)
