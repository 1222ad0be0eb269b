using System.Collections.Concurrent;
using System.Net.Sockets;
using ActorBroker.Fuzz.Running;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Fuzz.Targets;

/// <summary>An in-process node, with a canary topic that no mutated request touches, and a listener for actor failures.</summary>
/// <remarks>Its methods block, because a target runs its inputs sequentially on one thread.</remarks>
internal sealed class FuzzedNode : IDisposable
{
    public const string CanaryTopic = "kept-by-a-healthy-client";

    /// <summary>The setting for an administrator whose hash matches no known password.</summary>
    public const string Administrator =
        "broker.security.administrators.admin=SCRAM-SHA-256$4096:AQIDBA==$gf1y+TUqZgNiWClGuHGKEpMBv2CUrDLvYcRRUpNGoDQ=:"
            + "gf1y+TUqZgNiWClGuHGKEpMBv2CUrDLvYcRRUpNGoDQ=";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(25);

    private readonly ConcurrentQueue<string> _errors = new();
    private readonly BrokerNode _node;
    private int _records;

    public FuzzedNode(params string[] settings)
    {
        _node = BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = """
                akka { loglevel = ERROR, stdout-loglevel = OFF, loggers = [] }
                broker {
                  kafka { request-bytes-max = 1m, fetch-wait-max = 20ms, request-timeout = 5s }
                  groups { initial-rebalance-delay = 0s, offsets-partitions = 2 }
                  topics { auto-create = off, partitions-max = 16, partitions-total-max = 400 }
                }
                """,
            Set = settings,
            Seed = 1,
        }).GetAwaiter().GetResult();
        var listener = _node.System.ActorOf(Props.Create(() => new Listener(this)));
        _node.System.EventStream.Subscribe(listener, typeof(Error));
        With(client => client.CreateTopicAsync(CanaryTopic, 1, ("retention.ms", "-1")));    // its records have old timestamps
    }

    /// <summary>Only errors from actors whose path contains this text count.</summary>
    public string Watched { get; init; } = "";

    public string AkkaAddress => _node.AkkaAddress;

    public int PortOf(string listener) => _node.Advertised.Single(address => address.Listener == listener).Port;

    public void CreateTopic(string name, int partitions = 1) => With(client => client.CreateTopicAsync(name, partitions));

    public T Ask<T>(IRequest request, short version) where T : IResponse => With(client => client.AskAsync<T>(request, version));

    /// <summary>Sends bytes, and reads until the node closes the connection.</summary>
    public void Send(byte[] bytes)
    {
        using var client = new TcpClient { NoDelay = true, ReceiveTimeout = (int)RequestTimeout.TotalMilliseconds };
        client.Connect(_node.KafkaHost, _node.KafkaPort);
        var response = new byte[4096];
        try
        {
            client.Client.Send(bytes);
            client.Client.Shutdown(SocketShutdown.Send);
            while (client.Client.Receive(response) > 0)
            {
            }
        }
        catch (SocketException closed)
            when (closed.SocketErrorCode != SocketError.TimedOut && closed.SocketErrorCode != SocketError.WouldBlock)
        {
            // The node may close the connection at any point.
        }
        catch (SocketException)
        {
            throw new FuzzFailure("no end: the node neither responds nor closes");
        }
    }

    /// <summary>Checks that the node serves requests, has all acknowledged records and had no actor failure. Deletes the topics that
    /// mutated requests created.</summary>
    public void Inspect(IReadOnlySet<string> topics)
    {
        if (!_errors.IsEmpty)
        {
            var errors = string.Join('\n', _errors.Distinct().Take(5));
            _errors.Clear();
            throw new FuzzFailure($"an actor failed: {errors}");
        }

        Produce();
        ReadAll();
        DeleteOthers(topics);
    }

    public void Dispose() => _node.DisposeAsync().AsTask().Wait(TimeSpan.FromMinutes(1));

    private void Produce()
    {
        var response = With(client => client.ProduceBatchAsync(CanaryTopic, 0, KafkaRequests.Batch($"record {_records}")));
        if (response.ErrorCode != 0 || response.BaseOffset != _records)
        {
            throw new FuzzFailure($"a healthy client: {(ErrorCode)response.ErrorCode}, offset {response.BaseOffset} for record {_records}");
        }

        _records++;
    }

    private void ReadAll()
    {
        for (var next = 0L; next < _records;)
        {
            var fetched = Ask<FetchResponse>(KafkaRequests.Fetch(CanaryTopic, 0, next), 11).Responses[0].Partitions[0];
            var batches = new BatchSequence((fetched.Records ?? default).Span, int.MaxValue);
            var before = next;
            while (batches.MoveNext())
            {
                using var records = new RecordReader(batches.Current);
                while (records.MoveNext())
                {
                    var value = System.Text.Encoding.UTF8.GetString(records.Current.Value.Span);
                    next = value == $"record {records.Current.Offset}"
                        ? records.Current.Offset.Value + 1
                        : throw new FuzzFailure($"acknowledged data: {value} at {records.Current.Offset}");
                }
            }

            if (next == before)
            {
                throw new FuzzFailure($"acknowledged data: nothing at {next} of {_records}, {(ErrorCode)fetched.ErrorCode}");
            }
        }
    }

    private void DeleteOthers(IReadOnlySet<string> topics)
    {
        var all = Ask<MetadataResponse>(new MetadataRequest { Topics = null }, 9);
        var others = all.Topics.Where(topic => !topic.IsInternal && topic.Name is { } name && name != CanaryTopic && !topics.Contains(name))
            .Select(topic => topic.Name!).ToList();
        if (others.Count > 0)
        {
            Ask<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = others, TimeoutMs = 20_000 }, 5);
        }

        foreach (var topic in topics.Where(topic => !all.Topics.Any(each => each.Name == topic)))
        {
            CreateTopic(topic);
        }
    }

    public void With(Func<KafkaClient, Task> act) => With(async client =>
    {
        await act(client);
        return true;
    });

    private T With<T>(Func<KafkaClient, Task<T>> act)
    {
        return Run().WaitAsync(RequestTimeout).GetAwaiter().GetResult();

        async Task<T> Run()
        {
            await using var client = await KafkaClient.ConnectAsync(_node);
            return await act(client);
        }
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(FuzzedNode node) =>
            Receive<Error>(
                error => error.LogSource.Contains(node.Watched, StringComparison.Ordinal),
                error => node._errors.Enqueue($"{error.LogSource}: {error.Message} {error.Cause}"));
    }
}
