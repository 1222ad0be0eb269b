using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Validation;
using Akka.Actor;

namespace ActorBroker.Validation;

/// <summary>Command: read the registry, unless a read with a higher number has ended or is under way. Answered by
/// <see cref="RegistryRead"/>.</summary>
/// <param name="After">−1 asks for a refresh in the background, which has no reply.</param>
internal sealed record ReadRegistry(long After);

/// <summary>Reply: <see cref="RegistryCache.Last"/> has the outcome.</summary>
internal sealed record RegistryRead;

/// <summary>Keeps the <see cref="RegistryCache"/> current, by reading the registry's topic from its leader. It needs no client and no
/// credentials, so it also works in an embedded node. One read at a time serves all who wait.</summary>
internal sealed class RegistryReaderActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private readonly ValidationContext _node;
    private readonly RegistryCache _cache;
    private readonly IActorRef _server;

    /// <summary>One entry for each validator at most.</summary>
    private readonly List<(IActorRef Validator, long After)> _waiting = [];
    private (Guid TopicId, long Next, RegistryState State) _known = (Guid.Empty, 0, new());
    private (long Number, long StartedAt)? _read;
    private Guid _request;

    /// <param name="server">This node's <see cref="RegistryServerActor"/>.</param>
    public RegistryReaderActor(ValidationContext node, RegistryCache cache, IActorRef server)
    {
        (_node, _cache, _server) = (node, cache, server);
        Receive<ReadRegistry>(OnRead);
        Receive<SchemasRead>(page => _read is not null && page.CorrelationId == _request, OnPage);
        Receive<IReply>(reply => reply.Id == new RequestId(_read?.Number ?? 0, 0), OnTopicChecked);
        ReceiveAny(_ => { });    // a reply after its timeout
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static RegistryState Apply(RegistryState state, SchemasRead page, long from)
    {
        var batches = new BatchSequence(page.Batches, int.MaxValue);
        while (batches.MoveNext())
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && records.MoveNext())
            {
                var record = records.Current;
                if (record.Offset.Value >= from) state = state.After(Encoding.UTF8.GetString(record.Key.Span), record.Value.ToArray());
            }

            Require(records.Error);
        }

        Require(batches.Error);
        return state;

        void Require(BatchError error)
        {
            if (error == BatchError.None) return;
            throw new RegistryException(RegistryError.StoreFailed, $"a batch after offset {from} is damaged ({error})");
        }
    }

    private void OnRead(ReadRegistry command)
    {
        if (command.After >= 0 && _cache.Last?.Read > command.After)
        {
            Sender.Tell(new RegistryRead());
            return;
        }

        if (command.After >= 0) _waiting.Add((Sender, command.After));
        if (_read is null) Start();
    }

    private void Start()
    {
        _read = (_cache.StartRead(), _node.Clock.GetTimestamp());
        Request();
    }

    private void Request()
    {
        var (image, request) = (_node.Metadata.Current, new ReadSchemas(_request = _node.NewId(), _known.TopicId, _known.Next));
        Timers.StartSingleTimer(nameof(Timeout), SchemasRead.Failed(_request, $"no response within {Timeout.TotalSeconds} s"), Timeout);
        if (image.Topic(InternalNames.Schemas) is not { Partitions: [var partition, ..] } topic)
        {
            // This node's metadata may lag behind the first registration. A dry run asks the controller, and writes nothing.
            _node.Metadata.Controller.Tell(new CreateTopic(
                new RequestId(_read!.Value.Number, 0), InternalNames.Schemas, 1, 1, [], [], ValidateOnly: true, IsInternal: false));
            return;
        }

        var (leader, _) = _node.Partitions.LeaderOf(image, topic, partition, _node.Node);
        if (leader == _node.Node || leader == NodeId.None) _server.Tell(request);
        else _node.Transport.Tell(new SendToNode(leader, request));
    }

    private void OnTopicChecked(IReply reply)
    {
        if (reply is ControllerRefused { Error: ControllerError.TopicExists or ControllerError.NotAvailable } refused)
        {
            End(refused.Error == ControllerError.TopicExists ? "it is being created" : refused.Message);
            return;
        }

        _known = _known.TopicId == Guid.Empty ? _known : (Guid.Empty, 0, new());
        End(null);
    }

    private void OnPage(SchemasRead page)
    {
        if (page.Problem is not null)
        {
            End(page.Problem);
            return;
        }

        // The log is shorter than the copy after an unclean leader election.
        var isTruncated = page.TopicId == _known.TopicId && page.End < _known.Next;
        if (isTruncated || page.TopicId != _known.TopicId) _known = (page.TopicId, 0, new());
        try
        {
            if (!isTruncated) _known = (page.TopicId, page.Next, Apply(_known.State, page, _known.Next));
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // A client with access can write any record to the topic, which must not stop the node.
            End(cause.Message);
            return;
        }

        if (_known.Next < page.End) Request();
        else End(null);
    }

    private void End(string? failure)
    {
        var ((number, startedAt), last) = (_read!.Value, _cache.Last);
        _read = null;
        Timers.Cancel(nameof(Timeout));
        _cache.Publish(failure is null
            ? new(number, startedAt, (last?.Catalog ?? new SchemaCatalog()).With(_known.State), _known.TopicId, _known.Next, null)
            : new(number, startedAt, last?.Catalog, last?.TopicId ?? Guid.Empty, last?.End ?? 0, failure));
        foreach (var (validator, _) in _waiting.Where(each => each.After < number)) validator.Tell(new RegistryRead());
        _waiting.RemoveAll(each => each.After < number);
        if (_waiting.Count > 0) Start();
    }
}
