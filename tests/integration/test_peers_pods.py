"""packaging/kubernetes: the image is built, a real API server takes the manifests, and their pods run."""

import base64
import itertools
import json
import os
import pathlib
import shutil
import signal
import tempfile
import unittest

from support.arbiters import Kubernetes
from support.grid import wait_until
from support.pods import Image, Pod, run, write_files

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging/kubernetes"
BUILD = pathlib.Path(os.environ["MUSTER_BUILD"])
NAMESPACE = Kubernetes.NAMESPACE
ADDRESSES = (f"127.61.{os.getpid() % 256}.{number}" for number in itertools.count(1))


class PodsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        assert os.geteuid() == 0, "only root can build the image and run its pods"
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-pods-")))
        context = cls.folder / "context"
        run("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", context, "-D", "CPACK_COMPONENTS_ALL=runtime")
        (context / "bin").symlink_to(BUILD / "bin")
        cls.image = Image(PACKAGING / "Containerfile", context, cls.folder / "image", BUILD.parent / "debian-12")
        cls.api = cls.enterClassContext(Kubernetes())
        cls.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/warn=restricted")
        cls.kubectl("create", "secret", "generic", "muster-admins",
                    "--from-literal=passwords=admin " + run("openssl", "passwd", "-6", "secret").strip())
        cls.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", str(PACKAGING))

    @classmethod
    def kubectl(cls, *words):
        return cls.api.kubectl("-n", NAMESPACE, *words)

    def setUp(self):
        self.pods, self.hosts = {}, {}

    def get(self, name):
        return json.loads(self.kubectl("get", name, "-o", "json"))

    def mounts_of(self, name, spec):
        own = self.folder / name
        mounts = {mount["mountPath"]: write_files(own / mount["name"], {})
                  for mount in spec["containers"][0].get("volumeMounts", [])}
        for folder in mounts.values():
            os.chown(folder, 0, spec["securityContext"]["fsGroup"])
            folder.chmod(0o2775)
        for volume in spec.get("volumes", []):
            if "configMap" in volume:
                files = self.get(f"configmap/{volume['configMap']['name']}")["data"]
            else:
                secret = self.get(f"secret/{volume['secret']['secretName']}")["data"]
                files = {file: base64.b64decode(text).decode() for file, text in secret.items()}
            write_files(own / volume["name"], files)
        mounts["/run/secrets/kubernetes.io/serviceaccount"] = write_files(own / "account", {
            "token": self.api.token(spec["serviceAccountName"]), "namespace": NAMESPACE,
            "ca.crt": pathlib.Path(self.api.settings["ca-file"]).read_text()})
        return {**mounts, "/etc/hosts": self.folder / "hosts", "/etc/nsswitch.conf": self.folder / "nsswitch.conf"}

    def start(self, workload, name):
        """Each start gets a new address. The headless Service has the name of the workload."""
        spec, service = self.get(workload)["spec"]["template"]["spec"], workload.split("/")[1]
        address = next(ADDRESSES)
        self.hosts[name] = f"{address} {name}.{service} {name}.{service}.{NAMESPACE}.svc {service}\n"
        write_files(self.folder, {"hosts": "".join(self.hosts.values()), "nsswitch.conf": "hosts: files\n"})
        self.pods[name] = self.enterContext(Pod(
            self.image, spec["containers"][0],
            {"metadata.name": name, "metadata.namespace": NAMESPACE, "status.podIP": address},
            self.mounts_of(name, spec),
            {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.api.server.port)}))

    def wait_ready(self):
        for name, pod in self.pods.items():
            wait_until(pod.passes_probes, f"{name} passes its probes")

    def muster(self, *words):
        return self.pods["muster-0"].execute("muster", *words, "--IceGridAdmin.Username=admin",
                                             "--IceGridAdmin.Password=secret")

    def master(self):
        return self.api.lease("muster")["spec"]["holderIdentity"]

    def wait_in_sync(self):
        self.wait_ready()
        wait_until(lambda: self.muster("status").count(" in_sync") == 3, "all replicas are in sync")

    def test_the_registry_keeps_its_data_as_pods_end_move_and_lose_their_volumes(self):
        for number in range(3):
            self.start("statefulset/muster", f"muster-{number}")
        self.wait_in_sync()
        for ending, reason in ((signal.SIGTERM, "has handed over"), (signal.SIGKILL, "has closed its connection")):
            self.muster("services", "register", ending.name.lower(), "--port", "80")
            old = self.master()
            self.pods[old].end(ending)
            wait_until(lambda: any(f"'{old}' {reason}" in line and "took_over" in line
                                   for line in self.pods[self.master()].errors), "a slave takes over")
            if ending == signal.SIGKILL:
                shutil.rmtree(self.folder / old / "data")
            self.start("statefulset/muster", old)
            self.wait_in_sync()
        for pod in self.pods.values():
            pod.end(signal.SIGKILL)
        for name in self.pods:
            self.start("statefulset/muster", name)
        self.wait_in_sync()
        self.assertEqual(self.muster("services", "list", "-q").split(), ["sigkill", "sigterm"])

    def test_one_pod_of_actors_leads_from_three_down_to_one(self):
        def leader():
            leaders = [name for name, pod in self.pods.items() if pod.lines[-1:] == [f"{name} leads"]]
            return len(leaders) == 1 and leaders[0]

        for suffix in "abc":
            self.start("deployment/leader", f"leader-{suffix}")
        self.wait_ready()
        self.assertEqual(self.pods.pop(wait_until(leader, "one of three leads")).end(signal.SIGTERM), 0)
        self.pods.pop(wait_until(leader, "one of two leads")).end(signal.SIGKILL)
        wait_until(leader, "the last one leads")

    def test_an_account_can_touch_no_other_lease(self):
        for account in ("muster", "leader"):
            headers = {"Authorization": f"Bearer {self.api.token(account)}"}
            for method, path in (("GET", "/other"), ("PUT", "/other"), ("POST", "")):
                body = None if method == "GET" else {"metadata": {"name": "other"}}
                self.assertEqual(self.api.server.request(method, self.api.LEASES + path, body, headers)[0], 403)


if __name__ == "__main__":
    unittest.main()
