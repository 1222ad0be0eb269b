"""What can be checked without running a node."""
import unittest

from chart import SECURED, helm, render

INGRESS = {"enabled": True, "host": "kafka.outside.test", "proxies": ["10.0.7.0/24"], "sessionSecret": "sessions"}
INGEST = {"enabled": True, "host": "events.outside.test", "writeKeys": {"shop": {"topic": "clicks", "origins": ["https://shop.test"]}}}


class TemplateTests(unittest.TestCase):
    def test_lint_passes(self):
        for values in {}, SECURED, {**SECURED, "ingress": INGRESS, "ingest": INGEST}:
            self.assertIn("0 chart(s) failed", helm("lint", "--strict", **values))

    def test_unsafe_or_incomplete_values_are_refused_by_name(self):
        for name, values in {
            "image.repository": {"image": {"repository": ""}},
            "replicas": {"replicas": 0},
            "size": {"storage": {"size": "20GB"}},
            "external.firstNodePort": {"external": {"enabled": True, "allowUnsecured": True, "type": "NodePort", "firstNodePort": 65535}},
            "adminSecrets": {"auth": {"adminSecrets": "misspelled"}},
            "auth.adminSecret": {"auth": {"usersSecret": "users"}},
            "external.allowUnsecured": {"external": SECURED["external"]},
            "external.domain": {**SECURED, "external": {"enabled": True}},
            "prometheus.basicAuthSecret": {**SECURED, "prometheus": {"serviceMonitor": True}},
            "ingress.enabled would expose": {"ingress": INGRESS},
            "ingress.host": {**SECURED, "ingress": {**INGRESS, "host": ""}},
            "ingress.proxies": {**SECURED, "ingress": {**INGRESS, "proxies": []}},
            "ingress.sessionSecret": {**SECURED, "ingress": {**INGRESS, "sessionSecret": ""}},
            "ingest.host would let anyone": {"ingest": {**INGEST, "writeKeys": {}}},
            "ingest.host needs it": {"ingest": INGEST},
            "origin": {"ingest": {"writeKeys": {"shop": {"origin": "misspelled"}}}},
        }.items():
            with self.subTest(name), self.assertRaisesRegex(RuntimeError, name):
                render(**values)

    def test_a_changed_setting_restarts_pods_and_scaling_does_not(self):
        three, five, changed = (render(**SECURED, **values)["StatefulSet/kafka"]["spec"]["template"]
                                for values in ({}, {"replicas": 5}, {"config": "broker.topics.auto-create = off"}))
        self.assertEqual(three, five)
        self.assertNotEqual(three, changed)

    def test_the_wait_before_a_stop_does_not_shorten_the_shutdown(self):
        # None removes the default, as --reuse-values does after a chart that did not have the value.
        for value, grace, path in (None, 3750, "/health/pre-stop?wait=3600"), (60, 210, "/health/pre-stop?wait=60"), (0, 150, None):
            pod = render(stopWaitSeconds=value)["StatefulSet/kafka"]["spec"]["template"]["spec"]
            node, = pod["containers"]
            self.assertEqual(grace, pod["terminationGracePeriodSeconds"])
            self.assertEqual(path, node["lifecycle"]["preStop"]["httpGet"]["path"] if "lifecycle" in node else None)
            self.assertEqual(150, node["livenessProbe"]["terminationGracePeriodSeconds"])

    def test_an_ingress_leads_to_nodes_that_trust_it_and_share_sessions(self):
        body_size = "nginx.ingress.kubernetes.io/proxy-body-size"
        objects = render(**SECURED, ingress={**INGRESS, "annotations": {body_size: "1m"}})
        self.assertEqual({"Ingress/kafka"}, objects.keys() - render(**SECURED, ingress=None).keys())
        annotations = objects["Ingress/kafka"]["metadata"]["annotations"]
        self.assertEqual(("1m", "HTTPS"), (annotations[body_size], annotations["nginx.ingress.kubernetes.io/backend-protocol"]))
        service = objects["Ingress/kafka"]["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        self.assertIn(service["port"]["name"], [port["name"] for port in objects[f"Service/{service['name']}"]["spec"]["ports"]])
        settings = "".join(objects["ConfigMap/kafka"]["data"].values())
        for line in 'public-url = "https://kafka.outside.test"', 'proxies = "10.0.7.0/24"', "session-secret = ${SESSION_SECRET}":
            self.assertIn(line, settings)
        pod = objects["StatefulSet/kafka"]["spec"]["template"]["spec"]
        self.assertIn("SESSION_SECRET", [each["name"] for each in pod["containers"][0]["env"]])
        self.assertIn("ADMIN_SALT", [each["name"] for each in pod["initContainers"][0]["env"]])

    def test_an_ingress_for_ingest_leads_to_no_other_port(self):
        objects = render(ingest=INGEST, ingress={"proxies": INGRESS["proxies"]})
        self.assertEqual({"Ingress/kafka-ingest", "Service/kafka-ingest"}, objects.keys() - render(ingest=None).keys())
        service = objects["Ingress/kafka-ingest"]["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        targets = {port["name"]: port["targetPort"] for port in objects[f"Service/{service['name']}"]["spec"]["ports"]}
        node, = objects["StatefulSet/kafka"]["spec"]["template"]["spec"]["containers"]
        self.assertIn({"name": targets[service["port"]["name"]], "containerPort": 4318}, node["ports"])
        self.assertIn({"port": 4318}, objects["NetworkPolicy/kafka"]["spec"]["ingress"][0]["ports"])
        self.assertIn('proxies = "10.0.7.0/24"', objects["ConfigMap/kafka"]["data"]["broker.hocon"])

    def test_the_upgrade_check_can_be_skipped(self):
        self.assertEqual({"Job/kafka-check"}, render().keys() - render(skipUpgradeCheck=True).keys())

    def test_selectors_match_the_nodes_and_not_the_jobs(self):
        specs = {name: each.get("spec", {}) for name, each in render(**SECURED).items()}
        pods = {name: spec["template"]["metadata"]["labels"] for name, spec in specs.items() if "template" in spec}
        for selector in (specs["Service/kafka"]["selector"], specs["PodDisruptionBudget/kafka"]["selector"]["matchLabels"],
                         specs["NetworkPolicy/kafka"]["podSelector"]["matchLabels"]):
            self.assertEqual(["StatefulSet/kafka"], [name for name, labels in pods.items() if selector.items() <= labels.items()])

    def test_prometheus_scrapes_each_node_once_and_has_the_alerts(self):
        objects = render(**SECURED)
        selector = objects["ServiceMonitor/kafka"]["spec"]["selector"]["matchLabels"]
        self.assertEqual(["Service/kafka-nodes"],
                         [name for name, each in objects.items() if selector.items() <= each["metadata"]["labels"].items()])
        alerts = {rule["alert"]: rule["annotations"] for rule in objects["PrometheusRule/kafka"]["spec"]["groups"][0]["rules"]}
        self.assertEqual("https://wiki.example/runbook#node-away", alerts["BrokerNodeDown"]["runbook_url"])
