"""Real nodes, started from the rendered chart."""
import base64
import json
import shutil
import socket
import ssl
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from chart import SECURED, render, run
from pods import GATEWAY, SCRATCH, SUFFIX, Cluster, eventually, set_up_machine

REQUEST = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90".split()


def issue_certificate(intermediate):
    """A TLS secret as cert-manager writes it: the certificate and its new intermediate CA in tls.crt, and only the root in ca.crt."""
    def files(name, issuer):
        return ("-keyout", SCRATCH / f"{name}.key", "-out", SCRATCH / f"{name}.crt",
                "-CA", SCRATCH / f"{issuer}.crt", "-CAkey", SCRATCH / f"{issuer}.key")

    run(*REQUEST, "-subj", f"/CN={intermediate}", *files(intermediate, "ca"))
    run(*REQUEST, "-subj", "/CN=kafka", *files("tls", intermediate),
        "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=serverAuth,clientAuth",
        "-addext", f"subjectAltName=DNS:kafka.{SUFFIX},DNS:*.kafka-nodes.{SUFFIX},DNS:*.outside.test")
    secret = {name: (SCRATCH / name).read_text() for name in ("tls.crt", "tls.key", "ca.crt")}
    return {**secret, "tls.crt": secret["tls.crt"] + (SCRATCH / f"{intermediate}.crt").read_text()}


def make_secrets():
    run(*REQUEST, "-subj", "/CN=ca", "-keyout", SCRATCH / "ca.key", "-out", SCRATCH / "ca.crt")
    return {
        "tls": issue_certificate("intermediate"),
        "admin": {"password": "a \"b\" \\n ${c} 'd' #\n"},
        "users": {"shop": "shop's password"},
        "prometheus": {"username": "metrics", "password": "scrape"},
        "bucket": {"access-key": "S3RVER", "secret-key": "S3RVER"},
    }


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


class ClusterTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.image = set_up_machine()
        cls.secrets = make_secrets()
        with open(SCRATCH / "s3.log", "w") as log:
            cls.s3 = subprocess.Popen(["s3rver", "--directory", SCRATCH / "s3", "--address", GATEWAY, "--port", "9000",
                                       "--configure-bucket", "logs"], stdout=log, stderr=log)
        eventually("the S3 server listens", lambda: "listening" in (SCRATCH / "s3.log").read_text())
        # s3rver removes an emptied directory even while another node's probe is being written to it.
        (SCRATCH / "s3/logs/kafka/cluster/probes/keep").mkdir(parents=True)

    @classmethod
    def tearDownClass(cls):
        cls.s3.kill()
        cls.s3.wait()

    def setUp(self):
        self.cluster = Cluster(self.image, self.secrets)
        self.written, self.cluster_ids = [], set()

    def tearDown(self):
        self.cluster.delete(*self.cluster.pods, gracefully=False)

    def test_one_unsecured_node_advertises_its_node_port(self):
        self.cluster.objects = render(replicas=1, external={"enabled": True, "type": "NodePort", "allowUnsecured": True})
        self.cluster.start(0)
        pod = self.cluster.pods[0]
        port = self.cluster.objects["Service/kafka-0-external"]["spec"]["ports"][0]["nodePort"]

        self.assertTrue(pod.probe("startupProbe") and pod.probe("livenessProbe"))
        self.assertIn(f"broker 0 at {GATEWAY}:{port}", run("kcat", "-b", f"{pod.address}:9094", "-L", "-m", "60"))
        self.assertEqual([0], [node["node"] for node in self.tool("cluster nodes")])

    def test_a_write_key_of_the_chart_takes_events_over_tls(self):
        keys = {"shop": {"topic": "clicks", "origins": ["https://shop.test"], "bytes-per-second": 2000000, "store-address": True}}
        self.cluster.objects = render(replicas=1, tls=SECURED["tls"], ingest={"enabled": True, "writeKeys": keys})
        self.cluster.start(0)
        self.tool("topics create clicks")

        def post(port, path, *options, body):
            return run("curl", "-si", "--noproxy", "*", "--cacert", SCRATCH / "ca.crt", "--data-binary", "@-", *options, "--resolve",
                       f"kafka.{SUFFIX}:{port}:{self.cluster.pods[0].address}", f"https://kafka.{SUFFIX}:{port}{path}", stdin=body)

        self.assertIn('{"success":true}', post(4318, "/v1/page?writeKey=shop", "-H", "Origin: https://shop.test", body="{}"))
        self.assertIn("grpc-status: 16", post(4317, "/opentelemetry.proto.collector.logs.v1.LogsService/Export",
                                              "-H", "Content-Type: application/grpc", body="\0" * 5))

    def test_a_read_only_folder_is_refused_as_the_object_store(self):
        self.cluster.objects = render(replicas=1, config='broker.object-store.url = "/etc/actorbroker/config"')
        pod = self.cluster.create(0)
        pod.start()

        self.assertNotEqual(0, pod.process.wait(60))
        self.assertRegex(pod.log.read_text(), "Read-only file system.*ReadWritePaths=.*broker.object-store.url")

    def test_a_rollout_waits_for_a_pod_that_is_down_in_an_ipv6_only_cluster(self):
        cluster = self.cluster
        cluster.objects, cluster.is_ipv6_only = render(), True
        cluster.start(0, 1, 2)
        self.tool("topics create orders")
        self.tool("cluster ok-to-stop 0 --wait")
        cluster.delete(0, gracefully=True)
        self.assert_hook(cluster.objects, "pre-upgrade", "check", 1, "node 2 may not be stopped")

        cluster.mark_terminating(1, 2)
        self.assertEqual(200, cluster.pods[2].pre_stop(), "the pods of a cluster that is being stopped do not wait for each other")
        cluster.await_ready(1)
        for query, status in ("wait=0", 503), ("wait=-1", 400), ("wait=86401", 400), ("", 400):
            self.assertEqual(status, cluster.pods[2].get({"scheme": "http", "port": "http", "path": f"/health/pre-stop?{query}"})[0])
        with ThreadPoolExecutor() as pool:
            hook = pool.submit(cluster.pods[2].pre_stop)
            eventually("the hook says why it waits", lambda: "The pre-stop hook delays" in cluster.pods[2].log.read_text())
            cluster.pods[1].execute("kcat", "-b", f"kafka.{SUFFIX}", "-t", "orders", "-P", stdin="written while the hook waits\n")
            self.assertFalse(hook.done())
            cluster.start(0)
            self.assertEqual(200, hook.result())
        self.assertEqual("written while the hook waits\n",
                         cluster.pods[0].execute("kcat", "-b", f"kafka.{SUFFIX}", "-t", "orders", "-C", "-e"))

    def test_a_secured_cluster_keeps_its_identity_and_its_records(self):
        for step in (self.install, self.serve_http, self.replace_pods, self.scale_down, self.lose_first_volume_in_an_outage):
            began = time.monotonic()
            step()
            self.write_from_outside()
            print(f"{step.__name__}: {time.monotonic() - began:.0f} s", flush=True)
        self.assertCountEqual(self.written, self.kcat("-C", "-e").split())

    def install(self):
        self.cluster.objects = render(**SECURED, replicas=4)
        self.cluster.start(3, 2, 1, 0)
        self.assert_hook(self.cluster.objects, "post-install", "users", 0, "it's $(HOME)")
        self.assertEqual([(0, "zone-0"), (1, "zone-1"), (2, "zone-2"), (3, "zone-0")],
                         [(node["node"], node["rack"]) for node in self.tool("cluster nodes")])
        self.tool("topics create orders --partitions 4")
        eventually("a node has written to the bucket", lambda: 'Stored object "kafka/' in (SCRATCH / "s3.log").read_text())

    def serve_http(self):
        endpoint, = self.cluster.objects["ServiceMonitor/kafka"]["spec"]["endpoints"]
        login = (self.secrets[each["name"]][each["key"]] for each in map(endpoint["basicAuth"].get, ("username", "password")))
        pod, authorization = self.cluster.pods[0], basic(*login)
        self.assertEqual(401, pod.get(endpoint)[0])
        trust = ssl.create_default_context(cafile=SCRATCH / "ca.crt")
        trust.verify_flags &= ~ssl.VERIFY_X509_STRICT
        with trust.wrap_socket(socket.create_connection((pod.address, 9644)), server_hostname=f"kafka.{SUFFIX}") as verified:
            self.assertEqual(((("commonName", "intermediate"),),), verified.getpeercert()["issuer"])
        eventually("metrics are served", lambda: "actorbroker_partition_count" in pod.get(endpoint, Authorization=authorization)[1])
        eventually("the node's own client serves the schema registry", lambda: self.get_as_admin(pod, "/subjects") == [])

    def replace_pods(self):
        for ordinal, gracefully in (0, True), (2, False):
            # Only the new pod gets the renewed certificate, so it and the others must send each other their intermediates.
            self.secrets["tls"] = issue_certificate(f"renewed-{ordinal}")
            self.await_in_sync()
            self.cluster.delete(ordinal, gracefully=gracefully)
            self.cluster.start(ordinal)

    def scale_down(self):
        self.await_in_sync()
        self.assert_hook(self.cluster.objects, "pre-upgrade", "drain", 0, "no running node is removed")
        self.assert_hook(render(**SECURED, replicas=2), "pre-upgrade", "drain", 1, "Nothing was drained")
        self.assert_hook(render(**SECURED, replicas=3), "pre-upgrade", "drain", 0, "now safe to stop: 3")
        self.tool("cluster ok-to-stop 2 --wait --allow-downtime")
        self.assert_hook(render(**SECURED, replicas=3), "pre-upgrade", "check", 0, "node 2 may be stopped")
        self.cluster.delete(3, gracefully=True)
        eventually("node 3 is removed", lambda: len(self.tool("cluster nodes")) == 3)

    def lose_first_volume_in_an_outage(self):
        self.await_in_sync()
        self.cluster.delete(0, 1, 2, gracefully=False)
        self.assert_hook(self.cluster.objects, "pre-upgrade", "drain", 0, "no running node is removed")
        self.assert_hook(self.cluster.objects, "pre-upgrade", "check", 0, "nothing to check")
        shutil.rmtree(self.cluster.claims / "kafka-0")
        first = self.cluster.create(0)
        first.connect(False)
        first.start()
        self.cluster.start(1, 2, 3)    # scales up again, with the volume that node 3 left behind
        eventually("node 0 has decided", lambda: any(text in first.log.read_text() for text in ("searching again", "ready node=")))
        first.connect(True)
        self.cluster.await_ready(0)

    def write_from_outside(self):
        self.cluster_ids.update(self.get_as_admin(pod, "/health")["clusterId"] for pod in self.cluster.pods.values())
        self.assertEqual(1, len(self.cluster_ids))
        records = [str(len(self.written) + each) for each in range(100)]
        self.kcat("-P", "-K:", "-X", "enable.idempotence=true", stdin="".join(f"{each}:{each}\n" for each in records))
        self.written += records

    def await_in_sync(self):
        def is_in_sync():
            metadata = json.loads(self.kcat("-L", "-J"))
            partitions = metadata["topics"][0]["partitions"]
            return len(metadata["brokers"]) == len(self.cluster.pods) and all(len(each["isrs"]) == 3 for each in partitions)

        eventually("all replicas are in sync", is_in_sync)

    def assert_hook(self, objects, event, job, code, text):
        exit_code, log = self.cluster.run_hook(objects, event, job)
        self.assertEqual(code, exit_code, log)
        self.assertIn(text, log)

    def get_as_admin(self, pod, path):
        authorization = basic("admin", self.secrets["admin"]["password"].strip())
        return json.loads(pod.get({"scheme": "https", "port": "http", "path": path}, Authorization=authorization)[1])

    def tool(self, command):
        return [json.loads(line) for line in self.cluster.pods[0].execute("actorbroker", *command.split(), "--json").splitlines()]

    def kcat(self, *arguments, stdin=""):
        """A client that resolves only the external names."""
        return run("kcat", "-b", "kafka-1.outside.test:9094", "-t", "orders", "-m", "60", "-E", "-Xsecurity.protocol=sasl_ssl",
                   f"-Xssl.ca.location={SCRATCH}/ca.crt", "-Xsasl.mechanism=SCRAM-SHA-256", "-Xsasl.username=shop",
                   f"-Xsasl.password={self.secrets['users']['shop']}", *arguments, stdin=stdin)
