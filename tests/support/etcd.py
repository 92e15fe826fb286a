"""A real etcd with one member, with or without TLS, and a proxy whose connections can be cut."""
import shutil
import socket
import subprocess
import threading

from support.cluster import free_port, wait_until

ETCD = shutil.which("etcd") or "/usr/bin/etcd"


class Etcd:
    """An etcd server. With an authority, it uses TLS and requires certificates of its clients."""

    def __init__(self, directory, ip, authority=None, *flags):
        self.directory, self.ip, self.authority = directory, ip, authority
        self.port, peer = free_port(ip), free_port(ip)
        self.url, self.peer = f"http{'s' if authority else ''}://{ip}:{self.port}", f"http://{ip}:{peer}"
        self.flags, self.client = list(flags), []
        if authority:
            cert, key = authority.sign("etcd", ip, subject="/CN=etcd")
            self.flags += ["--cert-file", cert, "--key-file", key, "--client-cert-auth", "--trusted-ca-file", authority.file]
            cert, key = authority.sign("etcdctl", ip)
            self.client = ["--cacert", authority.file, "--cert", cert, "--key", key]
        self.process = None

    def start(self):
        with open(self.directory / "etcd.log", "ab") as log:
            self.process = subprocess.Popen(
                [ETCD, "--name", "e1", "--data-dir", self.directory / "etcd", "--listen-client-urls", self.url,
                 "--advertise-client-urls", self.url, "--listen-peer-urls", self.peer,
                 "--initial-advertise-peer-urls", self.peer, "--initial-cluster", f"e1={self.peer}", "--unsafe-no-fsync",
                 *self.flags],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        wait_until("etcd answers", lambda: self.ctl("endpoint", "health").returncode == 0, 30)
        return self

    def command(self, *words):
        return ["etcdctl", "--endpoints", self.url, *map(str, self.client), *map(str, words)]

    def ctl(self, *words):
        return subprocess.run(self.command(*words), capture_output=True, text=True, timeout=20,
                              env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"})

    def add_users(self, **rights):
        """Adds users, each with the prefix of the keys that it may read and write. Their passwords are their names.
        From now on, etcd requires a login."""
        for words in (["user", "add", "root:root"], ["user", "grant-role", "root", "root"]):
            self.ctl(*words).check_returncode()
        for name, prefix in rights.items():
            for words in (["user", "add", f"{name}:{name}"], ["role", "add", name], ["user", "grant-role", name, name],
                          ["role", "grant-permission", "--prefix=true", name, "readwrite", prefix]):
                self.ctl(*words).check_returncode()
        self.ctl("auth", "enable").check_returncode()
        self.client += ["--user", "root:root"]

    def stop(self):
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.wait()


class Way:
    """Forwards connections to a server. While it is cut, it accepts connections and stays silent."""

    def __init__(self, ip, port):
        self.there = (ip, port)
        self.listener = socket.create_server((ip, 0))
        self.url = f"http://{ip}:{self.listener.getsockname()[1]}"
        self.is_cut = False
        self.held = []
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:
                return
            if self.is_cut:
                self.held.append(near)
                continue
            try:
                far = socket.create_connection(self.there)
            except OSError:
                near.close()
                continue
            for source, to in (near, far), (far, near):
                threading.Thread(target=self._carry, args=(source, to), daemon=True).start()

    def _carry(self, source, to):
        try:
            while data := source.recv(65536):
                if self.is_cut:
                    self.held += [source, to]
                    return
                to.sendall(data)
            to.shutdown(socket.SHUT_WR)
        except OSError:
            to.close()

    def close(self):
        self.listener.close()
        for held in self.held:
            held.close()
