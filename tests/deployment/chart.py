"""The released chart, rendered by helm. Nothing here contacts a Kubernetes server."""
import json
import os
import pathlib
import subprocess

import yaml

RELEASE = pathlib.Path(os.environ["ACTORBROKER_RELEASE"])

SECURED = {
    "tls": {"secret": "tls"},
    "auth": {"adminSecret": "admin", "usersSecret": "users", "acls": [
        ["allow", "shop", "writer", "--topic", "orders*"],
        ["allow", "shop", "reader", "--topic", "orders*", "--group", "it's $(HOME)"]]},
    "external": {"enabled": True, "domain": "outside.test"},
    "bucket": {"url": "s3://logs/kafka", "endpoint": "http://10.0.0.1:9000", "region": "us-east-1", "secret": "bucket"},
    "prometheus": {"serviceMonitor": True, "rules": True, "basicAuthSecret": "prometheus", "runbookUrl": "https://wiki.example/runbook"},
}


def run(*command, stdin=""):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=180)
    if done.returncode:
        raise RuntimeError(f"{command[0]} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def helm(*arguments, **values):
    return run("helm", *arguments, next(RELEASE.glob("*.tgz")), "--namespace", "shop", "--values", "-",
               stdin=json.dumps({"image": {"repository": "actorbroker"}, "allowUnsecured": "auth" not in values, **values}))


def render(**values):
    """The objects of the release `kafka`, by "Kind/name"."""
    documents = yaml.safe_load_all(helm("template", "kafka", **values))
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in documents if each}
