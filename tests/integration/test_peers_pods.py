"""packaging/kubernetes: the image is built, a real API server takes the manifests, and their pods run."""

import base64
import json
import os
import pathlib
import shutil
import signal
import tempfile
import time
import unittest

from support.arbiters import Kubernetes
from support.debian import run, write_files
from support.grid import wait_until
from support.pods import Image, Pod, PodNetwork
from support.privileges import IS_ROOT

PACKAGING = pathlib.Path(__file__).resolve().parents[2] / "packaging/kubernetes"
BUILD = pathlib.Path(os.environ["MUSTER_BUILD"])
NAMESPACE = Kubernetes.NAMESPACE
HTTP_PORT = 9461


@unittest.skipUnless(IS_ROOT, "only root can build the image and run its pods")
class PodsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-pods-")))
        context = cls.folder / "context"
        run("cpack", "--config", BUILD / "CPackConfig.cmake", "-B", context, "-D", "CPACK_COMPONENTS_ALL=runtime")
        (context / "bin").symlink_to(BUILD / "bin")
        cls.image = Image(PACKAGING / "Containerfile", context, cls.folder / "image")
        cls.network = cls.enterClassContext(PodNetwork())
        cls.api = cls.enterClassContext(Kubernetes(PodNetwork.GATEWAYS.values()))
        cls.kubectl("label", "namespace", NAMESPACE, "pod-security.kubernetes.io/warn=restricted")
        cls.kubectl("create", "secret", "generic", "muster-admins",
                    "--from-literal=passwords=admin " + run("openssl", "passwd", "-6", "secret").strip())
        token = run(BUILD / "bin/muster", "token", "services", "--right", "register", "--file", cls.folder / "tokens")
        cls.login = {"X-Consul-Token": token.strip()}
        cls.kubectl("create", "secret", "generic", "muster-tokens", f"--from-file={cls.folder}/tokens")
        cls.kubectl("apply", "--validate=strict", "--warnings-as-errors", "-f", str(PACKAGING))

    @classmethod
    def kubectl(cls, *words):
        return cls.api.kubectl("-n", NAMESPACE, *words)

    def setUp(self):
        self.pods, self.hosts, self.ip_version = {}, {}, 6
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=type(self).folder))
        self.api.delete("muster")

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
        network_namespace, address = self.network.add(self.ip_version)
        self.hosts[name] = f"{address} {name}.{service} {name}.{service}.{NAMESPACE}.svc {service}\n"
        write_files(self.folder, {"hosts": "".join(self.hosts.values()), "nsswitch.conf": "hosts: files\n"})
        self.pods[name] = self.enterContext(Pod(
            self.image, spec["containers"][0],
            {"metadata.name": name, "metadata.namespace": NAMESPACE, "status.podIP": address},
            self.mounts_of(name, spec),
            {"KUBERNETES_SERVICE_HOST": PodNetwork.GATEWAYS[self.ip_version],
             "KUBERNETES_SERVICE_PORT": str(self.api.server.port)}, network_namespace))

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

    def start_registry(self):
        for number in range(3):
            self.start("statefulset/muster", f"muster-{number}")
        self.wait_in_sync()

    def check_services_over_http_and_dns(self):
        self.start_registry()
        pod = self.pods["muster-1"]
        registration = ("PUT", "/v1/agent/service/register", {"Name": "web", "Port": 80})
        self.assertEqual(pod.request(HTTP_PORT, *registration)[0], 403)
        self.assertEqual(pod.request(HTTP_PORT, *registration, self.login), (200, ""))
        [container] = self.get("statefulset/muster")["spec"]["template"]["spec"]["containers"]
        ports = {(port["name"], port["protocol"]): str(port["containerPort"]) for port in container["ports"]}
        answers = {port["protocol"]: run("dig", "@" + pod.address, "-p", ports[port["targetPort"], port["protocol"]],
                                         "+tcp" if port["protocol"] == "TCP" else "+notcp", "+short",
                                         "web.service.consul", "A" if self.ip_version == 4 else "AAAA").strip()
                   for port in self.get("service/muster-dns")["spec"]["ports"]}
        self.assertEqual(answers, dict.fromkeys(("UDP", "TCP"), PodNetwork.GATEWAYS[self.ip_version]))
        pod.execute("bash", "-c", f": </dev/tcp/127.0.0.1/{HTTP_PORT}")  # as kubectl port-forward does

    def test_pods_with_ipv6_pass_their_probes_and_offer_services_over_http_and_dns(self):
        self.check_services_over_http_and_dns()

    def test_pods_with_ipv4_pass_their_probes_and_offer_services_over_http_and_dns(self):
        self.ip_version = 4
        self.check_services_over_http_and_dns()

    def test_no_name_that_kubernetes_gives_a_service_or_a_pod_is_refused(self):
        def status(host):
            # A caller with a token may use any name. Without one, an accepted name leads to the request for a login.
            headers = {"Host": f"{host}:{HTTP_PORT}"}
            return self.pods["muster-1"].request(HTTP_PORT, "GET", "/api/v1/status", headers=headers)[0]

        self.start_registry()
        suffixes = ["", *(f".{NAMESPACE}{rest}" for rest in ("", ".svc", ".svc.cluster.local", ".svc.cluster.local."))]
        names = [name + suffix for name in ("muster-http", "muster", "muster-1.muster") for suffix in suffixes]
        self.assertEqual([name for name in names if status(name) != 401], [])
        self.assertEqual(status("muster.example.com"), 403)

    def test_a_deleted_pod_answers_while_its_endpoints_are_withdrawn(self):
        self.start_registry()
        pod, deleted_at = self.pods[self.master()], time.monotonic()
        pod.run_stop_hook()
        self.assertGreater(time.monotonic() - deleted_at, 3)
        self.assertTrue(pod.passes_probes())
        self.assertEqual(pod.end(signal.SIGTERM), 0)

    def test_the_registry_keeps_its_data_as_pods_end_move_and_lose_their_volumes(self):
        self.start_registry()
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
