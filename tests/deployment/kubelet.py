"""Stands in for the scheduler and the kubelet: it runs the API server's pods as those of pods.py, and reports their state."""
import contextlib
import datetime
import threading
import time
import urllib.error
from concurrent.futures import ThreadPoolExecutor

from pods import Pod

CORE = "/api/v1/namespaces/shop"
APPS = "/apis/apps/v1/namespaces/shop"


class Kubelet:
    def __init__(self, api, cluster):
        self.api, self.cluster = api, cluster
        self.crashed = set()    # pods whose node is killed, and stays down until the pod is replaced
        self.stops = []    # for each node that got SIGTERM: its ordinal, and those of the nodes that were ready then
        self._specs, self._tasks, self._lock, self._is_running = {}, {}, threading.Lock(), True
        self._pool = ThreadPoolExecutor(16)
        self._tasks["watch"] = self._pool.submit(self._watch)

    def check(self):
        """Raises what a background task has raised."""
        for task in list(self._tasks.values()):
            if task.done():
                task.result()

    def stop(self):
        self._is_running = False
        for pod in list(self.cluster.pods.values()):
            pod.process.kill()
        self._pool.shutdown()

    def _watch(self):
        while self._is_running:
            pods = self.api.call("GET", f"{CORE}/pods")["items"]
            objects = {f"{kind}/{each['metadata']['name']}": {**each, "kind": kind}
                       for kind, root in (("Service", CORE), ("ConfigMap", CORE), ("StatefulSet", APPS))
                       for each in self.api.call("GET", f"{root}/{kind.lower()}s")["items"]}
            with self._lock:
                if "StatefulSet/kafka" in objects or not any(name.startswith("Service/") for name in objects):
                    self.cluster.objects = objects
                    self.cluster.publish()
            for spec in pods:
                uid = spec["metadata"]["uid"]
                self._specs[uid] = spec
                if uid not in self._tasks and "StatefulSet/kafka" in objects:
                    self._tasks[uid] = self._pool.submit(self._run, uid)
            time.sleep(0.5)

    def _run(self, uid):
        spec = self._specs[uid]
        name = spec["metadata"]["name"]
        self.api.call("POST", f"{CORE}/pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": "machine"}})
        pod = Pod(self.cluster, name, spec)
        if spec["spec"]["restartPolicy"] == "Never":
            pod.start()
            self._report(name, "Failed" if pod.process.wait(180) else "Succeeded", is_ready=False)
        else:
            self._run_node(uid, pod, int(name.rpartition("-")[2]))

    def _run_node(self, uid, pod, ordinal):
        pod.add_volume("data", self.cluster.claims / pod.name)
        with self._lock:
            self.cluster.pods[ordinal] = pod
            self.cluster.publish()
        pod.start()
        self._report(pod.name, "Running", is_ready=False)
        while self._is_running and "deletionTimestamp" not in self._specs[uid]["metadata"]:
            if pod in self.crashed:
                pod.process.kill()
            is_ready = pod not in self.crashed and pod.probe("readinessProbe")
            if is_ready != pod.is_ready:
                pod.is_ready = is_ready
                self._report(pod.name, "Running", is_ready)
            time.sleep(0.5)
        pod.is_ready = False
        is_graceful = self._is_running and pod not in self.crashed
        if is_graceful:
            pod.pre_stop()
            self.stops.append((ordinal, self._ready_besides(ordinal)))
        pod.stop(is_graceful)
        with self._lock:
            del self.cluster.pods[ordinal]
        with contextlib.suppress(urllib.error.HTTPError):    # the garbage collector may have been faster
            self.api.call("DELETE", f"{CORE}/pods/{pod.name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})

    def _ready_besides(self, ordinal):
        """Probes the pods now, because a hook can return between two periodic probes."""
        running = {other: pod for other, pod in list(self.cluster.pods.items()) if other != ordinal and pod.process.poll() is None}
        return sorted(other for other, pod in running.items() if pod.probe("readinessProbe"))

    def _report(self, name, phase, is_ready):
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
        self.api.call("PATCH", f"{CORE}/pods/{name}/status", {"status": {"phase": phase, "conditions": [condition]}})
