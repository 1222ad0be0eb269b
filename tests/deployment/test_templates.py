"""What can be checked without running a node."""
import unittest

from chart import SECURED, helm, render

INGRESS = {"enabled": True, "host": "kafka.outside.test", "proxies": ["10.0.7.0/24"], "sessionSecret": "sessions",
           "className": "nginx"}
GATEWAY = {"parentRefs": [{"name": "public", "namespace": "gateways", "sectionName": "https"}]}
ROUTED = {**SECURED, "tls": {"secret": "tls", "caConfigMap": "authority"},
          "ingress": {**INGRESS, **GATEWAY, "className": ""}}
INGEST = {"enabled": True, "host": "events.outside.test", "writeKeys": {"shop": {"topic": "clicks", "origins": ["https://shop.test"]}}}


class TemplateTests(unittest.TestCase):
    def test_lint_passes(self):
        for values in {}, SECURED, {**SECURED, "ingress": INGRESS, "ingest": INGEST}, {**ROUTED, "ingest": {**INGEST, **GATEWAY}}:
            self.assertIn("0 chart(s) failed", helm("lint", "--strict", **values))

    def test_unsafe_or_incomplete_values_are_refused_by_name(self):
        for name, values in {
            "image.repository": {"image": {"repository": ""}},
            "every pod could read": {"allowUnsecured": False},
            "every pod could join": {"auth": SECURED["auth"], "networkPolicy": False},
            "ingress.parentRefs, or an ingress class": {**SECURED, "ingress": {**INGRESS, "className": ""}},
            "sectionName": {**ROUTED, "ingress": {**INGRESS, "parentRefs": [{"name": "public"}]}},
            "ingress.tlsSecret": {**ROUTED, "ingress": {**INGRESS, **GATEWAY, "tlsSecret": "host"}},
            "tls.caConfigMap": {**ROUTED, "tls": SECURED["tls"]},
            "replicas": {"replicas": 0},
            "size": {"storage": {"size": "20GB"}},
            "external.firstNodePort": {"external": {"enabled": True, "allowUnsecured": True, "type": "NodePort", "firstNodePort": 65535}},
            "adminSecrets": {"auth": {"adminSecrets": "misspelled"}},
            "have no effect without authentication: set auth.adminSecret": {"auth": {"usersSecret": "users"}, "allowUnsecured": True},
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
        objects = render(ingest=INGEST, ingress={"proxies": INGRESS["proxies"], "className": "nginx"})
        self.assertEqual({"Ingress/kafka-ingest", "Service/kafka-ingest"}, objects.keys() - render(ingest=None).keys())
        service = objects["Ingress/kafka-ingest"]["spec"]["rules"][0]["http"]["paths"][0]["backend"]["service"]
        targets = {port["name"]: port["targetPort"] for port in objects[f"Service/{service['name']}"]["spec"]["ports"]}
        node, = objects["StatefulSet/kafka"]["spec"]["template"]["spec"]["containers"]
        self.assertIn({"name": targets[service["port"]["name"]], "containerPort": 4318}, node["ports"])
        self.assertIn({"port": 4318}, objects["NetworkPolicy/kafka"]["spec"]["ingress"][0]["ports"])
        self.assertIn('proxies = "10.0.7.0/24"', objects["ConfigMap/kafka"]["data"]["broker.hocon"])

    def test_another_controller_gets_no_annotations_for_nginx(self):
        ingress = render(**SECURED, ingress={**INGRESS, "className": "traefik"})["Ingress/kafka"]
        self.assertEqual(({}, "traefik"), (ingress["metadata"]["annotations"], ingress["spec"]["ingressClassName"]))

    def test_http_routes_replace_the_ingresses_and_verify_nodes_that_have_tls(self):
        for tls, protocol in (ROUTED["tls"], "https"), ({}, "http"):
            objects = render(**{**ROUTED, "tls": tls, "external": {}}, ingest={**INGEST, **GATEWAY})
            self.assertEqual([], [name for name in objects if name.startswith("Ingress/")])
            for name, host, port_name in ("kafka", INGRESS["host"], "http"), ("kafka-ingest", INGEST["host"], "ingest"):
                route = objects[f"HTTPRoute/{name}"]["spec"]
                self.assertEqual((GATEWAY["parentRefs"], [host]), (route["parentRefs"], route["hostnames"]))
                backend, = route["rules"][0]["backendRefs"]
                port, = (port for port in objects[f"Service/{backend['name']}"]["spec"]["ports"] if port["port"] == backend["port"])
                self.assertEqual((port_name, protocol), (port["name"], port["appProtocol"]))
                self.assertEqual(bool(tls), f"BackendTLSPolicy/{name}" in objects)
                if tls:
                    policy = objects[f"BackendTLSPolicy/{name}"]["spec"]
                    self.assertEqual([{"group": "", "kind": "Service", "name": name, "sectionName": port_name}], policy["targetRefs"])
                    self.assertEqual("kafka.shop.svc.cluster.local", policy["validation"]["hostname"])
            self.assertIn('proxies = "10.0.7.0/24"', objects["ConfigMap/kafka"]["data"]["broker.hocon"])

    def test_every_port_names_its_protocol(self):
        for values, grpc in ({}, "kubernetes.io/h2c"), (SECURED, "https"):
            services = [each for each in render(**values, ingest={"enabled": True}).values() if each["kind"] == "Service"]
            protocols = {port["name"]: port["appProtocol"] for service in services for port in service["spec"]["ports"]}
            self.assertEqual(("tcp", grpc), (protocols["kafka"], protocols["ingest-grpc"]))

    def test_nodes_may_leave_only_those_ports_unsecured_that_the_values_leave_so(self):
        for values, ports in ({}, "kafka,akka"), ({"tls": SECURED["tls"]}, "kafka"), ({"auth": SECURED["auth"]}, "akka"), (SECURED, None):
            node, = render(**values)["StatefulSet/kafka"]["spec"]["template"]["spec"]["containers"]
            self.assertEqual(ports, {each["name"]: each.get("value") for each in node["env"]}.get("ACTORBROKER_UNSECURED_PORTS"))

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
