"""The light librdkafka load of broken_links.py: it measures its longest gaps, and checks in the end that nothing was lost."""
import collections
import itertools
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

PARTITIONS = {"orders": 10, "transfers": 5}
TRANSACTIONAL_IDS = 5
TIMEOUT = 180


class Gaps:
    """The longest time for which any one stream has made no progress."""

    def __init__(self, streams):
        self.lock, self.longest, self.last = threading.Lock(), 0, dict.fromkeys(streams, time.monotonic())

    def progress(self, stream):
        with self.lock:
            now = time.monotonic()
            self.longest, self.last[stream] = max(self.longest, now - self.last[stream]), now

    def take(self):
        with self.lock:
            longest, self.longest = max(self.longest, time.monotonic() - min(self.last.values())), 0
            return longest


class Load:
    def __init__(self, brokers):
        # librdkafka before 2.1 ignores leader epochs. If two responses cross, it goes back to a dead leader until its next periodic
        # refresh, by default after five minutes. This interval is above the goals, so it cannot make a slow failover look fast.
        self.config = {"bootstrap.servers": brokers, "log_level": 0, "topic.metadata.refresh.interval.ms": 15_000}
        self.writes, self.transactions = Gaps(range(PARTITIONS["orders"])), Gaps(range(TRANSACTIONAL_IDS))
        self.acknowledged = {topic: [] for topic in PARTITIONS}
        self.errors, self.stopping, self.groups = [], threading.Event(), itertools.count()
        jobs = [(self._write,), *((self._transact, number) for number in range(TRANSACTIONAL_IDS))]
        self.threads = [threading.Thread(target=self._guard, args=job, daemon=True) for job in jobs]
        for thread in self.threads:
            thread.start()

    def join_new_group(self, broker):
        """A new client that knows only this node lists the leaders, joins a group, reads and commits. Returns its problems."""
        consumer = Consumer({**self.config, "bootstrap.servers": broker, "group.id": f"group-{next(self.groups)}",
                             "auto.offset.reset": "earliest", "enable.auto.commit": False})
        try:
            consumer.subscribe(["orders"])
            record = consumer.poll(20)
            if record is None or record.error():
                return [f"a new group at {broker} has read nothing"]
            consumer.commit(record, asynchronous=False)
            return []
        finally:
            consumer.close()

    def stop_and_check(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        for topic, acknowledged in self.acknowledged.items():
            stored, expected = collections.Counter(self._read(topic)), collections.Counter(acknowledged)
            if stored != expected:
                self.errors.append(f"{topic} has lost {(expected - stored).total()} of {len(acknowledged)} acknowledged records, "
                                   f"and has {(stored - expected).total()} that are duplicates or unacknowledged")
        return self.errors

    def _guard(self, job, *arguments):
        try:
            job(*arguments)
        except KafkaException as error:
            self.errors.append(f"a producer has failed: {error}")

    def _write(self):
        def on_delivery(error, record):
            if error:
                self.errors.append(f"a write has failed: {error}")
            else:
                self.acknowledged["orders"].append((record.partition(), record.value()))
                self.writes.progress(record.partition())

        producer = Producer({**self.config, "enable.idempotence": True})
        for serial in itertools.takewhile(lambda _: not self.stopping.wait(0.1), itertools.count()):
            for partition in range(serial % 2, PARTITIONS["orders"], 2):
                producer.produce("orders", b"%d" % serial, partition=partition, on_delivery=on_delivery)
            producer.poll(0)
        producer.flush(TIMEOUT)

    def _transact(self, number):
        producer = Producer({**self.config, "transactional.id": f"mover-{number}", "transaction.timeout.ms": TIMEOUT * 1000})
        producer.init_transactions(TIMEOUT)
        for serial in itertools.takewhile(lambda _: not self.stopping.wait(0.5), itertools.count()):
            records = [(partition, b"%d-%d" % (number, serial)) for partition in range(PARTITIONS["transfers"])]
            producer.begin_transaction()
            for partition, value in records:
                producer.produce("transfers", value, partition=partition)
            producer.commit_transaction(TIMEOUT)
            self.acknowledged["transfers"].extend(records)
            self.transactions.progress(number)

    def _read(self, topic):
        consumer = Consumer({**self.config, "group.id": "check", "enable.partition.eof": True, "enable.auto.commit": False})
        consumer.assign([TopicPartition(topic, partition, 0) for partition in range(PARTITIONS[topic])])
        stored, ended, deadline = [], set(), time.monotonic() + 30
        while (len(ended) < PARTITIONS[topic] or len(stored) < len(self.acknowledged[topic])) and time.monotonic() < deadline:
            if (record := consumer.poll(1)) is None:
                continue
            if not record.error():
                stored.append((record.partition(), record.value()))
            elif record.error().code() == KafkaError._PARTITION_EOF:
                ended.add(record.partition())
        consumer.close()
        return stored
