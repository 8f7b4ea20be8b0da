"""Real arbiters on loopback: etcd, and Kubernetes's API server. Each runs from the start to the end of a `with` block.

Both have `endpoints`, `settings` (what a client needs beside them), and `get`, `put` and `delete` for a record.
"""

import abc
import base64
import contextlib
import http.client
import json
import os
import shutil
import signal
import ssl
import subprocess
import tempfile

from support.certificates import Authority
from support.grid import WAIT_MAX_S, suspend, wait_until
from support.ports import free_port


def write_file(path, text):
    """Replaces the file atomically, and returns its path."""
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        file.write(text)
    os.replace(f"{path}.new", path)
    return path


def cluster_properties(arbiter):
    """The settings of a node of actors, with a short lease."""
    settings = {**arbiter.settings, "endpoints": ",".join(arbiter.endpoints), "lease": "3s"}
    return {f"cluster.arbiter.{name}": value for name, value in settings.items()}


def _base64(text):
    return base64.b64encode(text.encode()).decode()


class Server:
    """One process of an arbiter."""

    def __init__(self, directory, name, tls, host="127.0.0.1"):
        self.name = name
        self.host, self.port = host, free_port()
        self.url = f"{'https' if tls else 'http'}://{host}:{self.port}"
        self.command = []
        self.process = None
        self.is_paused = False
        self._log_file = os.path.join(directory, f"{name}.log")
        self._tls = tls

    def start(self):
        """Starts the process unless it runs. Does not wait until it answers."""
        if self.process is None:
            with open(self._log_file, "ab") as log:
                # The environment could name a proxy or another cluster.
                self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                env={"PATH": os.environ["PATH"]})

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        self.process, self.is_paused = None, False

    def pause(self):
        if self.process is not None and not self.is_paused:
            suspend(self.process)
            self.is_paused = True

    def resume(self):
        if self.is_paused:
            self.process.send_signal(signal.SIGCONT)
            self.is_paused = False

    def log(self):
        with open(self._log_file, encoding="utf-8", errors="replace") as file:
            return file.read()

    def request(self, method, path, body=None, headers=None):
        """Returns the status and the body of the response."""
        connection = (http.client.HTTPSConnection(self.host, self.port, timeout=WAIT_MAX_S, context=self._tls)
                      if self._tls else http.client.HTTPConnection(self.host, self.port, timeout=WAIT_MAX_S))
        with contextlib.closing(connection):
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Content-Type": "application/json", **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read()


class _Arbiter(abc.ABC):
    """`start`, `kill`, `pause` and `resume` act on all `members`, each of which has these methods too."""

    def __init__(self, kind):
        self._cleanup = contextlib.ExitStack()
        self.directory = self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix=f"muster-{kind}-"))
        self.members = []
        self.settings = {"kind": kind}

    def __enter__(self):
        with self._cleanup as cleanup:
            cleanup.callback(self.kill)
            self._set_up()
            self._cleanup = cleanup.pop_all()
        return self

    def __exit__(self, *_):
        self._cleanup.close()

    @abc.abstractmethod
    def _set_up(self):
        """Starts the members, and creates the account of `settings`."""

    @abc.abstractmethod
    def _is_ready(self, member):
        """Whether the member serves. It may raise instead."""

    def path(self, name):
        return os.path.join(self.directory, name)

    @property
    def endpoints(self):
        return [member.url for member in self.members]

    def start(self):
        """Starts the members that do not run, and waits until all serve."""
        for member in self.members:
            member.start()
        for member in self.members:
            wait_until(lambda: member.process.poll() is not None or self._is_ready(member), f"{member.name} serves")
            assert member.process.poll() is None, f"{member.name} has ended:\n{member.log()[-4000:]}"

    def kill(self):
        for member in self.members:
            member.kill()

    def pause(self):
        for member in self.members:
            member.pause()

    def resume(self):
        for member in self.members:
            member.resume()

    def restart(self):
        self.kill()
        self.start()


class Etcd(_Arbiter):
    """With `tls`, clients need a certificate. With `auth`, they need a password, and may only use /muster/."""

    USER, PASSWORD = "muster", "open sesame"

    def __init__(self, members=1, tls=False, auth=False, host="127.0.0.1"):
        super().__init__("etcd")
        self._needs_login = False
        options, context = [], None
        if tls:
            authority = Authority(self.directory, "etcd")
            ca_file = authority.path("ca.pem")
            certificate, key = authority.issue_for_hosts("server", "IP:127.0.0.1")
            options = [f"--cert-file={certificate}", f"--key-file={key}", f"--trusted-ca-file={ca_file}",
                       "--client-cert-auth"]
            certificate, key = authority.issue_for_hosts("client", "IP:127.0.0.1")
            self.settings.update({"ca-file": ca_file, "cert-file": certificate, "key-file": key})
            context = ssl.create_default_context(cafile=ca_file)
            context.load_cert_chain(certificate, key)
        if auth:
            self.settings.update({"user": self.USER,
                                  "password-file": write_file(self.path("password"), self.PASSWORD + "\n")})
        self.members = [Server(self.directory, f"etcd{number}", context, host) for number in range(members)]
        peers = {member.name: f"http://127.0.0.1:{free_port()}" for member in self.members}
        for member in self.members:
            member.command = [
                "etcd", f"--name={member.name}", f"--data-dir={self.path(member.name)}",
                f"--listen-client-urls={member.url}", f"--advertise-client-urls={member.url}",
                f"--listen-peer-urls={peers[member.name]}", f"--initial-advertise-peer-urls={peers[member.name]}",
                "--initial-cluster=" + ",".join(f"{name}={url}" for name, url in peers.items()),
                "--heartbeat-interval=50", "--election-timeout=500", "--bcrypt-cost=4", *options]

    def _set_up(self):
        self._needs_login = False
        self.start()
        if "user" not in self.settings:
            return
        for name in ("root", self.USER):
            self.call("auth/user/add", name=name, password=self.PASSWORD)
            self.call("auth/role/add", name=name)
            self.call("auth/user/grant", user=name, role=name)
        self.call("auth/role/grant", name=self.USER,
                  perm={"permType": "READWRITE", "key": _base64("/muster/"), "range_end": _base64("/muster0")})
        self.call("auth/enable")
        self._needs_login = True

    def _is_ready(self, member):
        return self._call_at(member, "kv/range", {"key": _base64("/")})

    def _call_at(self, member, operation, fields):
        headers = {"Grpc-Metadata-Hasleader": "true"}
        if self._needs_login and operation != "auth/authenticate":
            login = self._call_at(member, "auth/authenticate", {"name": "root", "password": self.PASSWORD})
            headers["Authorization"] = login["token"]
        status, body = member.request("POST", f"/v3/{operation}", fields, headers)
        assert status == 200, f"{operation} at {member.name}: {status} {body}"
        return json.loads(body)

    def call(self, operation, **fields):
        """Calls the JSON gateway of a running member, as root."""
        running = next(member for member in self.members if member.process and not member.is_paused)
        return self._call_at(running, operation, fields)

    def wipe(self):
        """Replaces the cluster with an empty one at the same endpoints."""
        self.kill()
        for member in self.members:
            shutil.rmtree(self.path(member.name))
        self._set_up()

    def get(self, key):
        """The value of /muster/<key>, or None."""
        found = self.call("kv/range", key=_base64(f"/muster/{key}")).get("kvs")
        return base64.b64decode(found[0].get("value", "")).decode() if found else None

    def put(self, key, value):
        self.call("kv/put", key=_base64(f"/muster/{key}"), value=_base64(value))

    def delete(self, key):
        self.call("kv/deleterange", key=_base64(f"/muster/{key}"))


class Kubernetes(_Arbiter):
    """An API server with RBAC. `settings` are those of a service account that may get, create and update Leases.

    With `addresses` it listens on all interfaces, and its certificate also names these.
    """

    NAMESPACE, ACCOUNT, ANNOTATION = "arbiter", "client", "muster-record"
    LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{NAMESPACE}/leases"
    _ADMIN_TOKEN = "administrator"

    def __init__(self, addresses=()):
        super().__init__("kubernetes")
        self._programs = os.environ["MUSTER_PEERS"]
        authority = Authority(self.directory, "kubernetes")
        certificate, key = authority.issue_for_hosts("server", "IP:127.0.0.1", "DNS:localhost",
                                                     *(f"IP:{address}" for address in addresses))
        self.settings.update(
            {"namespace": self.NAMESPACE, "ca-file": authority.path("ca.pem"), "token-file": self.path("token")})
        self.server = Server(self.directory, "apiserver", ssl.create_default_context(cafile=authority.path("ca.pem")))
        self.members = [self.server]
        users = write_file(self.path("users.csv"), f"{self._ADMIN_TOKEN},admin,1,system:masters\n")
        self._storage = Etcd()
        self.server.command = [
            f"{self._programs}/kube-apiserver", f"--etcd-servers={self._storage.endpoints[0]}",
            f"--bind-address={'::' if addresses else '127.0.0.1'}", "--advertise-address=127.0.0.1",
            f"--secure-port={self.server.port}",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
            f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
            f"--token-auth-file={users}", "--authorization-mode=RBAC", f"--service-account-issuer={self.server.url}",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}"]

    def _set_up(self):
        self._cleanup.enter_context(self._storage)
        self.start()
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": self.NAMESPACE}})
        self.kubectl("-n", self.NAMESPACE, "create", "role", "leases", "--verb=get,create,update", "--resource=leases")
        self._account = self.ACCOUNT
        self._add_account()

    def _is_ready(self, member):
        return member.request("GET", "/readyz", headers={"Authorization": f"Bearer {self._ADMIN_TOKEN}"})[0] == 200

    def _wait_access(self, token, status):
        headers = {"Authorization": f"Bearer {token}"}
        wait_until(lambda: self.server.request("GET", f"{self.LEASES}/absent", headers=headers)[0] == status,
                   f"the token gives the status {status}")

    def _add_account(self):
        self.kubectl("-n", self.NAMESPACE, "create", "serviceaccount", self._account)
        self.kubectl("-n", self.NAMESPACE, "create", "rolebinding", self._account, "--role=leases",
                     f"--serviceaccount={self.NAMESPACE}:{self._account}")
        self._token = self.token(self._account)
        self._wait_access(self._token, 404)
        write_file(self.settings["token-file"], self._token)

    def rotate_token(self):
        """Replaces the token in its file, and waits until the server refuses the old one."""
        # A token lives for at least ten minutes, so the new one belongs to a new account.
        old_account, old_token = self._account, self._token
        self._account += "x"
        self._add_account()
        self.kubectl("-n", self.NAMESPACE, "delete", "rolebinding", old_account)
        self._wait_access(old_token, 403)

    def token(self, account, namespace=NAMESPACE):
        return self.kubectl("-n", namespace, "create", "token", account).strip()

    def kubectl(self, *arguments, stdin=""):
        """Runs kubectl as administrator, and returns its output."""
        done = subprocess.run(
            [f"{self._programs}/kubectl", f"--server={self.server.url}", f"--token={self._ADMIN_TOKEN}",
             f"--certificate-authority={self.settings['ca-file']}", *arguments],
            input=stdin, capture_output=True, text=True, timeout=WAIT_MAX_S, env={"HOME": self.directory}, check=False)
        assert done.returncode == 0, f"kubectl {' '.join(arguments)}: {done.stderr}"
        return done.stdout

    def call(self, method, path, body=None):
        """Calls the API as administrator. Returns None if the object does not exist."""
        status, answer = self.server.request(method, path, body, {"Authorization": f"Bearer {self._ADMIN_TOKEN}"})
        assert status < 300 or status == 404, f"{method} {path}: {status} {answer}"
        return None if status == 404 else json.loads(answer)

    def lease(self, key):
        return self.call("GET", f"{self.LEASES}/{key}")

    def get(self, key):
        lease = self.lease(key)
        return lease and lease["metadata"].get("annotations", {}).get(self.ANNOTATION, "")

    def put(self, key, value):
        lease = self.lease(key) or {"metadata": {"name": key}}
        lease["metadata"]["annotations"] = {self.ANNOTATION: value}
        self.call("PUT", f"{self.LEASES}/{key}", lease)

    def delete(self, key):
        self.call("DELETE", f"{self.LEASES}/{key}")
