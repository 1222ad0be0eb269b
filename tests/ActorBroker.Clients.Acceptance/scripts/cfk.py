"""confluent-kafka (librdkafka) as the acceptance suite drives it; see docs/development/client-tests.md."""
import os
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition, libversion
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic

import records

COMMAND, OPTIONS = records.arguments()
BROKER = OPTIONS['broker']
LOGIN = {}
if 'login' in OPTIONS:
    MECHANISM, USER, PASSWORD, AUTHORITY = OPTIONS['login'].split(',')
    LOGIN = {'security.protocol': 'SASL_SSL', 'ssl.ca.location': AUTHORITY, 'sasl.mechanism': MECHANISM,
             'sasl.username': USER, 'sasl.password': PASSWORD}

# confluent-kafka 1.7 gives back one reference to None too many for each header without a value.
SPARE_REFERENCES = [None] * 100_000


def produce_in_transactions():
    """Each transaction is aborted first, and then written again and committed."""
    producer = Producer({
        **LOGIN, 'bootstrap.servers': BROKER, 'client.id': 'cfk', 'transactional.id': OPTIONS['transaction'],
        'compression.codec': OPTIONS.get('codec', 'none'), 'linger.ms': 5, 'reconnect.backoff.max.ms': 500})
    producer.init_transactions(60)
    sent = list(records.read(OPTIONS['in']))
    for first in range(0, len(sent), 100):
        for end in (producer.abort_transaction, producer.commit_transaction):
            producer.begin_transaction()
            for record in sent[first:first + 100]:
                producer.produce(record.topic, value=record.value, key=record.key, partition=record.partition,
                                 headers=record.headers, timestamp=max(record.timestamp, 0))
            producer.flush(60)
            end(60)
    return 0


def produce():
    if 'transaction' in OPTIONS:
        return produce_in_transactions()
    producer = Producer({
        **LOGIN, 'bootstrap.servers': BROKER, 'client.id': 'cfk', 'acks': OPTIONS.get('acks', 'all'),
        'enable.idempotence': OPTIONS.get('idempotent') == 'true', 'compression.codec': OPTIONS.get('codec', 'none'),
        'linger.ms': 20, 'batch.num.messages': int(OPTIONS.get('batch', '10000')),
        'message.max.bytes': 4 * 1024 * 1024, 'partitioner': 'murmur2_random',
        'reconnect.backoff.max.ms': 500, 'socket.timeout.ms': 10000, 'message.timeout.ms': 90000,
        **({} if OPTIONS.get('idempotent') == 'true' else {'max.in.flight': 1}),
        **dict(setting.split('=') for setting in OPTIONS.get('settings', '').split(',') if setting)})
    pace = records.Pace(int(OPTIONS.get('rate', '0')))
    failed = 0

    def delivered(index, error, message):
        nonlocal failed
        if error is None:
            offset = message.offset()  # None with acks=0
            print('ack', index, message.partition(), -1 if offset is None else offset, flush=True)
        else:
            failed += 1
            print('err', index, error, flush=True)

    for index, record in enumerate(records.read(OPTIONS['in'])):
        if index == int(OPTIONS.get('pause', '-1')):
            producer.flush(90)
            sys.stdin.read()
        time.sleep(pace.next())  # poll() would return at the first delivery report
        producer.poll(0)
        while True:
            try:
                producer.produce(
                    record.topic, value=record.value, key=record.key, partition=record.partition,
                    headers=record.headers, timestamp=max(record.timestamp, 0),
                    on_delivery=lambda error, message, index=index: delivered(index, error, message))
                break
            except BufferError:
                producer.poll(0.1)
    left = producer.flush(90)
    return 1 if failed or left else 0


def from_kafka(message):
    return records.Record(message.topic(), message.partition(), message.offset(), message.timestamp()[1],
                          message.key(), message.value(), message.headers() or [])


def new_consumer(**more):
    return Consumer({
        **LOGIN, 'bootstrap.servers': BROKER, 'client.id': 'cfk', 'group.id': OPTIONS.get('group', 'unused'),
        'auto.offset.reset': 'earliest', 'enable.auto.commit': False, 'reconnect.backoff.max.ms': 500, **more})


def consume():
    consumer = new_consumer(**{'enable.partition.eof': True, 'fetch.wait.max.ms': 100})
    deadline = time.monotonic() + float(OPTIONS.get('wait', '60'))
    partitions = [TopicPartition(topic, partition, OFFSET_BEGINNING) for topic in OPTIONS['topics'].split(',')
                  for partition in consumer.list_topics(topic, 30).topics[topic].partitions]
    consumer.assign(partitions)
    least, got, ended = int(OPTIONS.get('count', '0')), 0, set()
    with open(OPTIONS['out'], 'wb') as out:
        while len(ended) < len(partitions) or got < least:
            if time.monotonic() > deadline:
                raise TimeoutError('%d records, the end of %d of %d partitions' % (got, len(ended), len(partitions)))
            for message in consumer.consume(2000, 0.2):
                if message.error() is None:
                    records.write(out, from_kafka(message))
                    got += 1
                elif message.error().code() == KafkaError._PARTITION_EOF:
                    ended.add((message.topic(), message.partition()))
                else:
                    print('warn', message.error(), flush=True)
    consumer.close()
    return 0


def group():
    static = {'group.instance.id': OPTIONS['instance']} if 'instance' in OPTIONS else {}
    consumer = new_consumer(**{
        'session.timeout.ms': 30000, 'heartbeat.interval.ms': 500, 'topic.metadata.refresh.interval.ms': 1000, **static})
    consumer.subscribe(OPTIONS['topics'].split(','), on_assign=lambda _, assigned: print('assigned', len(assigned), flush=True))
    deadline = time.monotonic() + float(OPTIONS.get('wait', '60'))
    count, got, positions = int(OPTIONS['count']), 0, {}
    with open(OPTIONS['out'], 'wb') as out:
        while got < count:
            if time.monotonic() > deadline:
                raise TimeoutError('%d of %d records' % (got, count))
            message = consumer.poll(0.5)
            if message is None:
                continue
            if message.error() is not None:
                print('warn', message.error(), flush=True)
                continue
            records.write(out, from_kafka(message))
            got += 1
            positions[(message.topic(), message.partition())] = message.offset() + 1
    consumer.commit(offsets=[TopicPartition(*at, offset) for at, offset in positions.items()], asynchronous=False)
    records.hold(OPTIONS)
    consumer.close()
    return 0


def admin():
    client = AdminClient({**LOGIN, 'bootstrap.servers': BROKER, 'client.id': 'cfk'})
    action = OPTIONS['action']
    if action == 'create':
        topic = NewTopic(OPTIONS['topic'], num_partitions=int(OPTIONS['partitions']), replication_factor=1)
        client.create_topics([topic])[OPTIONS['topic']].result(30)
    elif action == 'grow':
        client.create_partitions([NewPartitions(OPTIONS['topic'], int(OPTIONS['partitions']))])[OPTIONS['topic']].result(30)
    elif action == 'list':
        for topic in sorted(client.list_topics(timeout=30).topics):
            print('topic', topic)
    elif action == 'describe':
        print('partitions', len(client.list_topics(OPTIONS['topic'], 30).topics[OPTIONS['topic']].partitions))
    elif action == 'delete':
        client.delete_topics([OPTIONS['topic']])[OPTIONS['topic']].result(30)
    elif action == 'groups':
        for found in client.list_groups(timeout=30):
            print('group', found.id)
    elif action == 'offsets':
        consumer = new_consumer()
        metadata = consumer.list_topics(OPTIONS['topic'], 30).topics[OPTIONS['topic']]
        for at in consumer.committed([TopicPartition(OPTIONS['topic'], p) for p in metadata.partitions], 30):
            print('committed', at.topic, at.partition, at.offset)
        consumer.close()
    return 0


def abort():
    """Aborts a transaction whose batch awaits its retry, and then commits two batches in flight together."""
    errors = []
    backoff = {'retry.backoff.ms': 5000, **({'retry.backoff.max.ms': 5000} if libversion()[1] >= 0x02030000 else {})}
    producer = Producer({
        'bootstrap.servers': BROKER, 'transactional.id': 'aborting', 'batch.num.messages': 1, 'error_cb': errors.append, **backoff})
    producer.list_topics(OPTIONS['topic'], 30)
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce(OPTIONS['topic'], 'aborted')
    while not errors:
        producer.poll(0.1)
    producer.poll(0.5)    # the disconnect is reported before the batch is queued again
    producer.abort_transaction(60)
    while True:
        producer.begin_transaction()
        try:
            for value in ('first', 'second'):
                producer.produce(OPTIONS['topic'], value)
            producer.commit_transaction(60)
            return 0
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
            print('refused', failure.args[0].name())
            producer.abort_transaction(60)


status = {'abort': abort, 'produce': produce, 'consume': consume, 'group': group, 'admin': admin}[COMMAND]()
sys.stdout.flush()
os._exit(status)
