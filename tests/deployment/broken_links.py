"""Five nodes, each in its own network namespace, lose links to each other while clients reach them all. Run it with .ci/broken-links.

A fault is a list with commas of:
  1-4        the link between nodes 1 and 4; node 1 is the oldest member and the first metadata leader
  1to4       only the packets from node 1 to node 4
  1-4:kafka  only the connections to that port, kafka or akka; with 1to4, only those that node 1 opens
  kill2      node 2 is killed and started again meanwhile; stop2 shuts it down gracefully
  isolate5   all links of node 5, which must then be excluded and rejoin afterwards
"""
import argparse
import json
import pathlib
import re
import signal
import subprocess
import sys
import time

from link_clients import PARTITIONS, Load

TOOL = "ActorBroker.Cli"
NODES = range(1, 6)
PORTS = {"kafka": 9092, "akka": 2551}
SHORT = ["1-4,1-5,kill2", "2-3:kafka"]
LONG = ["1-4,1-5", "1-2", "3to1", "2-3:kafka", "1to5:kafka", "1-3:akka", "1-2,3-4", "2to4,5to2", "1-3:kafka,1-4:akka",
        "1-4,1-5,kill2", "1-4,2-3,kill4", "1-5,stop3", "isolate5"]
WRITE_GOAL, TRANSACTION_GOAL = 5, 10


def run(*command, stdin=None, check=True):
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, text=True, check=check, timeout=120).stdout


def host(node):
    return f"10.0.0.{node}"


def broker(node):
    return f"{host(node)}:{PORTS['kafka']}"


def eventually(check, seconds=120):
    deadline = time.monotonic() + seconds
    while not (holds := check()) and time.monotonic() < deadline:
        time.sleep(1)
    return holds


class Fault:
    def __init__(self, text):
        self.text, self.drops, self.restarts, self.isolated = text, set(), [], set()
        for part in text.split(","):
            if link := re.fullmatch(r"([1-5])(-|to)([1-5])(?::(kafka|akka))?", part):
                one, other = int(link[1]), int(link[3])
                self.drops |= {(one, other, link[4]), *([(other, one, link[4])] if link[2] == "-" else [])}
            elif restart := re.fullmatch(r"(kill|stop)([1-5])", part):
                self.restarts.append((int(restart[2]), signal.SIGKILL if restart[1] == "kill" else signal.SIGTERM))
            elif re.fullmatch(r"isolate[1-5]", part):
                self.isolated.add(node := int(part[-1]))
                self.drops |= {(*pair, None) for other in NODES if other != node for pair in [(node, other), (other, node)]}
            else:
                raise argparse.ArgumentTypeError(f"'{part}' is no fault; see --help")

    def broken_ports(self):
        return {(min(one, other), max(one, other), each) for one, other, port in self.drops for each in ([port] if port else PORTS)}


class Cluster:
    def __init__(self, data, logs):
        self.data, self.logs, self.processes = data, logs, {}
        if run("ip", "-brief", "link", "show", "up").strip():
            sys.exit("this test changes the network, so run it with .ci/broken-links")
        run("ip", "-batch", "-", stdin="link add nodes address 02:00:00:00:00:01 type bridge\n"
                                       "addr add 10.0.0.100/24 dev nodes\nlink set nodes up\nlink set lo up\n")
        for node in NODES:
            name = f"node{node}"
            run("ip", "netns", "add", name)
            run("ip", "link", "add", name, "up", "master", "nodes", "type", "veth", "peer", "name", "eth0", "netns", name)
            run("ip", "-n", name, "-batch", "-", stdin=f"addr add {host(node)}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")

    def start(self, *nodes):
        counts = {node: self.count(node, "^ready") for node in nodes}
        for node in nodes:
            seeds = [word for seed in NODES for word in ["--seed", f"akka.tcp://ActorBroker@{host(seed)}:{PORTS['akka']}"]]
            with open(self.logs / f"node-{node}.log", "a") as log:
                self.processes[node] = subprocess.Popen(
                    ["ip", "netns", "exec", f"node{node}", "actorbroker-node", "--node-id", f"{node}", "--data", f"{self.data}/{node}",
                     "--http-port", "-1", "--set", f"broker.kafka.host={host(node)}",
                     "--set", "broker.security.unsecured-ports=kafka,akka",
                     "--set", f"akka.remote.dot-netty.tcp.hostname={host(node)}", *seeds],
                    cwd=self.data, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return lambda: all(self.count(node, "^ready") > counts[node] for node in nodes)

    def count(self, node, pattern):
        log = self.logs / f"node-{node}.log"
        return len(re.findall(pattern, log.read_text(), re.MULTILINE)) if log.exists() else 0

    def exclusions(self):
        return {node: self.count(node, "restarting to rejoin") for node in NODES}

    def drop(self, drops):
        for node in NODES:
            rules = [f"ip saddr {host(one)} {f'tcp dport {PORTS[port]}' if port else ''} drop" for one, to, port in drops if to == node]
            run("ip", "netns", "exec", f"node{node}", "nft", "-f", "-", stdin="\n".join(
                ["flush ruleset", "table ip faults {", "chain input {", "type filter hook input priority 0", *rules, "}", "}", ""]))

    def findings(self):
        """What doctor says about nodes and links."""
        findings = map(json.loads, run(TOOL, "doctor", "--json", "--bootstrap", broker(2), check=False).splitlines())
        return [each for each in findings if each["severity"] == "problem" or "link-broken" in each["check"]]

    def broken_ports(self):
        links = [re.match(r"node (\d) cannot reach the (\w+) port of node (\d)", each["finding"]) for each in self.findings()]
        return {(*sorted([int(link[1]), int(link[3])]), link[2].lower()) if link else "another problem" for link in links}

    def is_whole(self, node):
        """Whether the node lists all nodes, and a leader and a full ISR for every partition."""
        metadata = json.loads(run("kcat", "-L", "-J", "-b", broker(node), check=False) or '{"brokers": []}')
        return len(metadata["brokers"]) == len(NODES) and all(
            partition["leader"] > 0 and len(partition["isrs"]) == len(partition["replicas"])
            for topic in metadata["topics"] for partition in topic["partitions"])


def inject(cluster, load, fault, seconds):
    """Returns the problems."""
    problems, before, end = [], cluster.exclusions(), time.monotonic() + seconds
    cluster.drop(fault.drops)
    time.sleep(seconds / 6)
    for node, how in fault.restarts:
        cluster.processes[node].send_signal(how)
        cluster.processes[node].wait(120)
        began = time.monotonic()
        if not eventually(cluster.start(node), 40):
            problems.append(f"node {node} is not ready after its restart")
        print(f"  node {node} was ready {time.monotonic() - began:.0f} s after its restart")
    for node in set() if fault.isolated else NODES:
        if not eventually(lambda: cluster.is_whole(node), 15):
            problems.append(f"node {node} lists a missing node, leader or replica")
    if not fault.isolated:
        problems += load.join_new_group(broker(max(fault.drops, key=lambda drop: drop[1])[1]))
        time.sleep(max(0, end - time.monotonic() - 10))
        if not eventually(lambda: cluster.broken_ports() == fault.broken_ports(), 15):
            problems.append(f"doctor reports {[each['finding'] for each in cluster.findings()]}")
    time.sleep(max(0, end - time.monotonic()))
    cluster.drop([])
    excluded = {node for node, count in cluster.exclusions().items() if count > before[node]}
    if excluded != fault.isolated:
        problems.append(f"these nodes were excluded from the cluster: {sorted(excluded)}")
    return problems


def recover(cluster):
    def is_healthy():
        cluster.start(*(node for node, process in cluster.processes.items() if process.poll() is not None))
        return all(map(cluster.is_whole, NODES)) and not cluster.findings()

    time.sleep(5)
    return [] if eventually(is_healthy) else [f"the cluster has not recovered: {[each['finding'] for each in cluster.findings()]}"]


def main():
    parser = argparse.ArgumentParser(".ci/broken-links", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("faults", nargs="*", type=Fault, help=f"default: {' '.join(SHORT)}")
    parser.add_argument("--long", action="store_true", help=f"{len(LONG)} faults, with a full recovery after each")
    parser.add_argument("--seconds", type=int, default=60, help="the length of each fault")
    for name in "--data", "--logs":
        parser.add_argument(name, type=pathlib.Path, help=argparse.SUPPRESS)
    options = parser.parse_args()
    faults = options.faults or [Fault(text) for text in (LONG if options.long else SHORT)]

    cluster = Cluster(options.data, options.logs)
    if not eventually(cluster.start(*NODES)):
        sys.exit(f"the nodes have not started; see {options.logs}")
    for topic, partitions in PARTITIONS.items():
        run(TOOL, "topics", "create", topic, "--partitions", f"{partitions}", "--replication-factor", "3",
            "--bootstrap", broker(1))
    load = Load(",".join(map(broker, NODES)))
    eventually(lambda: len({value.split(b"-")[0] for _, value in load.acknowledged["transfers"]}) == len(load.transactions.last))

    failures = []
    for fault in faults:
        load.writes.take(), load.transactions.take()
        problems = inject(cluster, load, fault, options.seconds)
        if options.long or fault.isolated or fault is faults[-1]:
            problems += recover(cluster)
        writes, transactions = load.writes.take(), load.transactions.take()
        is_slow = not fault.isolated and (writes > WRITE_GOAL or transactions > TRANSACTION_GOAL)
        print(f"{fault.text:22} longest gap of writes {writes:4.1f} s, of transactions {transactions:4.1f} s"
              + (f" (goals: {WRITE_GOAL} s and {TRANSACTION_GOAL} s)" if is_slow else ""))
        # The simulation asserts the goals. A busy machine may miss them, but only the fault can stall the clients for this long.
        if not fault.isolated and max(writes, transactions) > 30:
            problems.append("the clients have stalled")
        failures += [f"{fault.text}: {problem}" for problem in problems]
    failures += load.stop_and_check()
    print(f"{sum(map(len, load.acknowledged.values()))} records were acknowledged; the nodes' logs are in {options.logs}")
    sys.exit("\n".join(failures) or None)


if __name__ == "__main__":
    main()
