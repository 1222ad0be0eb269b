using System.Buffers;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Scheduling;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>A lower bound for what one of three C# brokers does for <c>acks=all</c>: the leader writes the records and forwards the frame,
/// each follower writes and flushes them and returns one byte, and the leader, which flushes meanwhile, responds when two nodes have them.
/// Beside its <see cref="FloorFlusher"/>, each node has one thread, which sends once per connection and iteration of its event loop. There
/// is no validation, index, offsets or election. A baseline for the replicated loads of <c>bench suite</c>.</summary>
/// <param name="firstPort">Node n serves clients on this port plus n, and the other nodes three ports above.</param>
/// <param name="node">0, 1 or 2.</param>
internal sealed class FloorNode(int firstPort, int node)
{
    public const int Ports = 2 * Nodes;

    private const int Nodes = 3;
    private const int FetchWaitMs = 200;
    private const long LatestOffset = -1;

    private readonly Epoll _epoll = Epoll.TryCreate() ?? throw new PlatformNotSupportedException("the replicated floor needs Linux");
    private readonly FloorTopics _topics = new(firstPort, Nodes);
    private readonly FloorConsumer _consumer = new();
    private readonly Dictionary<long, Action> _onReadable = [];
    private readonly HashSet<FloorConnection> _unsent = [];
    private readonly long[] _acknowledged = new long[Nodes - 1];
    private readonly Queue<Forwarded> _forwarded = [];
    private readonly Queue<(FloorConnection Leader, Task Flush)> _received = [];
    private long _committed;
    private long _lastId;

    /// <summary>Connected on first use, when all three nodes are running.</summary>
    private FloorConnection[] Followers => field ??= [.. Enumerable.Range(0, Nodes - 1).Select(ConnectFollower)];

    private FloorFlusher Flusher => field ??= new(_epoll.Wake);

    /// <summary>Never returns.</summary>
    public int Run()
    {
        Listen(firstPort + node, client => ReadFrames(client, ServeClient));
        Listen(firstPort + Nodes + node, leader => ReadFrames(leader, ServeLeader));
        Console.WriteLine($"ready kafka=127.0.0.1:{firstPort + node} pid={Environment.ProcessId}");
        _onReadable.Add(Epoll.WakeId, static () => { });
        var events = new byte[64 * Epoll.EventBytesMax];
        while (true)
        {
            var count = _epoll.Wait(events, FetchWaitMs);
            for (var i = 0; i < count; i++)
            {
                _onReadable[Epoll.EventAt(events, i).Id]();
            }

            Acknowledge();
            Commit();
            _consumer.Respond(isOverdue: count == 0)?.Flush();
            foreach (var connection in _unsent)
            {
                connection.Flush();
            }

            _unsent.Clear();
        }
    }

    private static bool ReadFrames(FloorConnection connection, Action<FloorConnection, ReadOnlyMemory<byte>> serve)
    {
        do
        {
            if (connection.Read() == 0)
            {
                return false;
            }

            while (connection.TryTake(out var frame))
            {
                serve(connection, frame);
            }
        }
        while (connection.HasMore);

        return true;
    }

    private static IRequest? Decode(ReadOnlyMemory<byte> frame, out RequestHeader header)
    {
        var reader = new WireReader(frame[FrameReader.LengthBytes..]);
        return RequestHeader.TryRead(ref reader, out header) ? RequestDecoder.Decode(header, ref reader) : null;
    }

    private void Listen(int port, Func<FloorConnection, bool> read)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        Register(listener.Server, () =>
        {
            while (listener.Pending())
            {
                Watch(listener.AcceptSocket(), read);
            }
        });
    }

    private FloorConnection ConnectFollower(int number)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Loopback, firstPort + Nodes + ((node + 1 + number) % Nodes));
        return Watch(socket, follower => ReadAcks(follower, number));
    }

    /// <param name="read">Returns false when the connection has ended.</param>
    private FloorConnection Watch(Socket socket, Func<FloorConnection, bool> read)
    {
        socket.NoDelay = true;
        var (connection, id) = (new FloorConnection(socket), _lastId + 1);
        Register(socket, () =>
        {
            if (!read(connection))
            {
                connection.Dispose();
                _onReadable.Remove(id);
            }
        });
        return connection;
    }

    private void Register(Socket socket, Action onReadable)
    {
        _onReadable.Add(++_lastId, onReadable);
        Check.That(_epoll.TryAdd(socket, _lastId));
    }

    private void ServeClient(FloorConnection client, ReadOnlyMemory<byte> frame)
    {
        var request = Decode(frame, out var header);
        if (request is FetchRequest fetch)
        {
            _consumer.Park(client, header, fetch);
            return;
        }

        var followers = request is ProduceRequest or CreateTopicsRequest or DeleteTopicsRequest ? Followers : null;
        var response = _topics.Serve(request);
        if (followers is not null)
        {
            var (partition, batch) = request is ProduceRequest { TopicData: [{ PartitionData: [var data] } topic] }
                && topic.Name == _consumer.Topic ? (data.Index, data.Records?.ToArray()) : default;
            _forwarded.Enqueue(new Forwarded(client, header, response, partition, batch, _topics.FlushAsync(request, Flusher)));
            foreach (var follower in followers)
            {
                follower.Output.Write(frame.Span);
                _unsent.Add(follower);
            }

            return;
        }

        if (request is ListOffsetsRequest { Topics: [{ Partitions: [{ Timestamp: LatestOffset }, ..] } read] })
        {
            _consumer.Topic = read.Name;
        }

        client.Respond(header, response);
        _unsent.Add(client);
    }

    private void ServeLeader(FloorConnection leader, ReadOnlyMemory<byte> frame)
    {
        var request = Decode(frame, out _);
        _topics.Serve(request);
        _received.Enqueue((leader, _topics.FlushAsync(request, Flusher)));
    }

    private void Acknowledge()
    {
        while (_received.TryPeek(out var next) && next.Flush.IsCompleted)
        {
            _received.Dequeue();
            next.Leader.Output.Write<byte>([1]);
            _unsent.Add(next.Leader);
        }
    }

    private bool ReadAcks(FloorConnection follower, int number)
    {
        var count = follower.Read();
        follower.Discard();
        _acknowledged[number] += count;
        return count > 0;
    }

    /// <summary>Responds to a produce request once two nodes have it, and to a topic creation or deletion once all
    /// have.</summary>
    private void Commit()
    {
        while (_forwarded.TryPeek(out var next)
            && _committed < (next is { Response: ProduceResponse, Flush.IsCompleted: true } ? _acknowledged.Max() : _acknowledged.Min()))
        {
            _forwarded.Dequeue();
            _committed++;
            next.Client.Respond(next.Header, next.Response);
            _unsent.Add(next.Client);
            if (next.Batch is { } batch)
            {
                _consumer.Add(next.Partition, batch);
            }
        }
    }

    /// <param name="Batch">Null unless the consumer reads its topic.</param>
    private readonly record struct Forwarded(
        FloorConnection Client, RequestHeader Header, IResponse Response, int Partition, byte[]? Batch, Task Flush);
}
