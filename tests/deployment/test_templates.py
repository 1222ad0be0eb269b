"""What can be checked without running a node."""
import unittest

from chart import SECURED, helm, render


class TemplateTests(unittest.TestCase):
    def test_lint_passes(self):
        for values in {}, SECURED:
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
