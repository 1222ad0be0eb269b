using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Observability;
using ActorBroker.Observability.Clients;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;
using ActorBroker.Validation;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>The Akka gateway: produces and reads records for remote actors, with the messages of <see cref="BrokerGateway"/>. A request for
/// a partition led elsewhere is forwarded once, to the leader's gateway.</summary>
internal sealed class GatewayActor : ReceiveActor, IWithTimers
{
    /// <summary>The client ID of senders in the node's own actor system. A remote sender is listed under the name of its system.</summary>
    public const string ClientId = "akka-gateway";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often to poll the local metadata for a newly created topic.</summary>
    private static readonly TimeSpan TopicPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly NodeServices _node;
    private readonly GatewaySettings _settings;
    private readonly int _frameBytes = RemoteFrame.RecordBytesMax(Context.System.Settings.Config);
    private readonly Dictionary<RequestId, GatewayRequest> _pending = [];

    /// <summary>Records that wait for their topic to be created or to adopt a partitioner, in arrival order. The first one has asked the
    /// controller.</summary>
    private readonly Dictionary<string, List<RequestId>> _held = [];
    private readonly GatewayWriter _writer;
    private readonly ClientPermissions _permissions;
    private long _lastCorrelationId;
    private RoundRobin _roundRobin;

    private readonly bool _isInternal;

    /// <param name="isInternal">True for the internal gateway, which writes only the node's records and accepts no client messages.</param>
    public GatewayActor(NodeServices node, GatewaySettings settings, bool isInternal)
    {
        (_node, _settings, _isInternal) = (node, settings, isInternal);
        _permissions = new ClientPermissions(
            node.Security.Access, () => node.Metadata.Current.Access, AccessRule.Everything)
        { User = settings.User };
        _writer = new GatewayWriter(node, settings, isInternal ? null : _permissions, Self, Begin);
        if (isInternal)
        {
            Receive<InternalProduce>(internalProduce => Accept(WithCurrentAuditTopic(internalProduce.Command), isForwarded: false));
            Receive<ForwardedWrite>(write => Accept(
                new Produce(write.Topic, null, write.Value, write.Correlation) { Partition = write.Partition },
                isForwarded: true,
                new NodeId(write.From)));
        }
        else
        {
            Receive<Produce>(command => Accept(command, isForwarded: false));
            Receive<Read>(lookup => Accept(lookup, isForwarded: false));

            // PassedOn wraps a request that one gateway forwards to another.
            Receive<PassedOn>(passed => Accept(passed.Message, isForwarded: true));
        }

        Receive<IReply>(OnReply);
        Receive<MaxWaitElapsed>(over =>
        {
            if (_pending.TryGetValue(over.Id, out var request))
            {
                request.HasWaited = true;
                CompleteIfParked(over.Id, request);
            }
        });
        Receive<CheckTick>(_ => OnCheck());
        Receive<TopicPollTick>(tick => ResumeWhenReady(tick.Topic));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(), CheckInterval);

    private Produce WithCurrentAuditTopic(Produce command) =>
        command.Topic == _node.Security.Access.AuditTopic ? command with { Topic = _node.Security.Access.CurrentAuditTopic! } : command;

    private void Accept(IGatewayMessage message, bool isForwarded, NodeId? waiting = null)
    {
        var request = new GatewayRequest(Sender, message, isForwarded, _node.Now() + _settings.RequestTimeout) { ForwardingNode = waiting };
        if (_pending.Count >= _settings.RequestsMax)
        {
            request.Fail($"{_pending.Count} requests are in flight, the limit (broker.gateway.requests-max)", isRetriable: true, Self);
            return;
        }

        Process(request);
    }

    private void Process(GatewayRequest request)
    {
        if (TopicNames.Validate(request.Topic) is { } wrong)
        {
            request.Fail(wrong, isRetriable: false, Self);
        }
        else if (TopicNames.IsInternal(request.Topic) && !(_isInternal && request.Topic == TopicNames.ClusterEvents))
        {
            request.Fail("it is an internal topic", isRetriable: false, Self);
        }
        else if (!_isInternal
            && !_permissions.Allows(
                request.Message is Produce ? AccessOperation.Write : AccessOperation.Read, ResourceKind.Topic, request.Topic))
        {
            request.Fail(
                $"{_settings.User}, the user of all Akka gateway clients (broker.gateway.user), is not allowed to "
                    + $"{(request.Message is Produce ? "write to" : "read")} it", isRetriable: false, Self);
        }
        else if (request.Message is Produce && _held.TryGetValue(request.Topic, out var waiting))
        {
            waiting.Add(Begin(request));
        }
        else if (_node.Metadata.Current.Topic(request.Topic) is not { } topic)
        {
            Create(request);
        }
        else if (request.Message is Produce produce)
        {
            var partition = produce.Partition
                ?? (produce.Key is { } key
                    ? KeySettings.PartitionOf(topic.Configs, topic.Partitions.Length, key.Span)
                        ?? Murmur2.PartitionOf(key.Span, topic.Partitions.Length)
                    : _roundRobin.Next(topic.Partitions.Length));
            if (Find(request, partition) is { } route && _writer.Append(request, produce, route) is { } adopting)
            {
                _held.Add(request.Topic, [adopting]);
            }
        }
        else if (request.Message is Read read && Find(request, read.Partition) is { } route)
        {
            request.Partition = route.Actor;
            if (read.Offset is Read.Earliest or Read.Latest)
            {
                var lookup = read.Offset == Read.Earliest ? OffsetQuery.Earliest : OffsetQuery.Latest;
                route.Actor.Tell(new FindOffset(Begin(request), lookup, -1, LeaderEpoch.None), Self);
            }
            else
            {
                Fetch(request, read, new Offset(read.Offset));
            }
        }
    }

    private void Create(GatewayRequest request)
    {
        var mayCreate = _isInternal || _permissions.AllowsOrOnCluster(AccessOperation.Create, ResourceKind.Topic, request.Topic);
        if (!(_node.AutoCreate || _isInternal) || request.Message is not Produce || !mayCreate)
        {
            request.Fail("there is no such topic", isRetriable: false, Self);
            return;
        }

        if (request.Topic == TopicNames.ClusterEvents && !HasRoomForEvents())
        {
            request.Fail("the node's disk has no room for it", isRetriable: true, Self);
            return;
        }

        if (_isInternal && AuditTopic.WarningAtCreation(request.Topic, _node.Metadata.Current) is { } warning)
        {
            _node.Security.Warn(warning);
        }

        var id = Begin(request);
        _held.Add(request.Topic, [id]);
        _node.Metadata.Controller.Tell(
            request.Topic == TopicNames.ClusterEvents
                ? new CreateTopic(id, request.Topic, 1, -1, [], EventsTopic.Configs, ValidateOnly: false, IsInternal: true)
                : new CreateTopic(id, request.Topic, -1, -1, [], ConfigsOf(request.Topic), ValidateOnly: false, IsInternal: false),
            Self);
    }

    /// <summary>The audit topic sets every config explicitly, so that a change to the cluster defaults cannot empty it.</summary>
    private ImmutableDictionary<string, string> ConfigsOf(string topic) => topic == _node.Security.Access.AuditTopic
        ? (_node.TopicDefaults with { CleanupPolicy = CleanupPolicy.Delete }).AsConfigs()
        : ImmutableDictionary<string, string>.Empty;

    private bool HasRoomForEvents()
    {
        try
        {
            var (_, free) = _node.Storage.Files.MeasureDisk(_node.Storage.DataFolder);
            return free >= EventsTopic.FreeBytesMin;
        }
        catch (LogIOException)
        {
            return true;    // some file systems do not report free space
        }
    }

    /// <summary>Resumes the requests that wait for a topic, once the local metadata has it, or its partitioner.</summary>
    private void ResumeWhenReady(string name)
    {
        if (!_held.TryGetValue(name, out var ids))
        {
            return;
        }

        var isAdopting = _pending.GetValueOrDefault(ids[0])?.Adopts is not null;
        if (_node.Metadata.Current.Topic(name) is { } topic
            && !(isAdopting && KeySettings.IsIndexedIn(topic.Configs) && KeySettings.PartitionerIn(topic.Configs) is null))
        {
            Release(name, Process);
        }
        else
        {
            Timers.StartSingleTimer(name, new TopicPollTick(name), TopicPollInterval);
        }
    }

    private void Release(string topic, Action<GatewayRequest> then)
    {
        if (_held.Remove(topic, out var ids))
        {
            foreach (var id in ids)
            {
                if (_pending.Remove(id, out var request))
                {
                    request.Adopts = null;
                    then(request);
                }
            }
        }
    }

    /// <returns>Null if the request has failed or was forwarded.</returns>
    private PartitionRoute? Find(GatewayRequest request, int partition)
    {
        request.ResolvedPartition = new TopicPartition(request.Topic, partition);
        if (_node.Partitions.FindLeader(request.ResolvedPartition) is { IsOffline: false } route)
        {
            return route;
        }

        var image = _node.Metadata.Current;
        switch (MissingRoute.ReasonFor(_node, request.ResolvedPartition))
        {
            case RouteMissReason.Elsewhere when _isInternal && !request.IsForwarded:
                var leader = image.LeaderOf(image.Partition(request.ResolvedPartition)!);
                var write = new ForwardedWrite(
                    request.Topic, partition, ((Produce)request.Message).Value!.Value.ToArray(), _node.Node.Value, request.Correlation);
                _node.Peers?.Transport.Tell(new SendToNode(leader, write), Self);
                break;
            case RouteMissReason.Elsewhere
                when !request.IsForwarded
                    && image.Nodes[image.LeaderOf(image.Partition(request.ResolvedPartition)!)].AkkaAddress is { Length: > 0 } address:
                Context.ActorSelection(address + BrokerGateway.Path).Tell(new PassedOn(request.Message), request.Client);
                break;
            case RouteMissReason.Unknown:
                request.Fail($"there is no partition {partition}", isRetriable: false, Self);
                break;
            case RouteMissReason.StorageError:
                request.Fail($"{request.ResolvedPartition} is offline after a storage error: see the node's log", isRetriable: true, Self);
                break;
            default:
                request.Fail($"{request.ResolvedPartition} has no leader now", isRetriable: true, Self);
                break;
        }

        return null;
    }

    private void Fetch(GatewayRequest request, Read read, Offset from)
    {
        var id = Begin(request);
        var wait = read.WaitMax < _settings.ReadWaitMax ? read.WaitMax : _settings.ReadWaitMax;
        if (wait > TimeSpan.Zero)
        {
            request.Deadline = _node.Now() + wait + _settings.RequestTimeout;
            Timers.StartSingleTimer(id, new MaxWaitElapsed(id), wait);
        }

        var bytesMax = Math.Clamp(read.BytesMax, 1, _settings.ReadBytesMax);
        request.From = from;
        request.Partition!.Tell(new Fetch(id, from, bytesMax, wait > TimeSpan.Zero ? 1 : 0, LeaderEpoch.None), Self);
    }

    private RequestId Begin(GatewayRequest request)
    {
        var id = new RequestId(++_lastCorrelationId, 0);
        _pending.Add(id, request);
        return id;
    }

    private void OnReply(IReply reply)
    {
        if (reply is FetchParked)
        {
            if (_pending.TryGetValue(reply.Id, out var parked))
            {
                parked.IsParked = true;
                CompleteIfParked(reply.Id, parked);
            }

            return;
        }

        if (!_pending.Remove(reply.Id, out var request))
        {
            OrphanedReplies.Release(reply);
            return;
        }

        Timers.Cancel(reply.Id);
        switch (reply)
        {
            case TopicReady or ControllerRefused or BatchAccepted:
                _pending.Add(reply.Id, request);
                OnHeldReply(request, reply);
                break;
            case Appended appended when request.ForwardingNode is { } node:
                var written = new ForwardedWriteCompleted(
                    request.Topic, request.ResolvedPartition.Partition, appended.BaseOffset.Value, request.Correlation);
                _node.Peers?.Transport.Tell(new SendToNode(node, written), Self);
                break;
            case Appended appended:
                var offset = request.IsDelayed ? -1 : appended.BaseOffset.Value;
                request.Client.Tell(new Produced(request.Topic, request.ResolvedPartition.Partition, offset, request.Correlation), Self);
                break;
            case AppendRefused refused:
                request.Fail($"{request.ResolvedPartition}: {refused.Error}", refused.Error != AppendError.TooLargeForSegment, Self);
                break;
            case ConditionRefused refused:
                request.Fail($"{request.ResolvedPartition}: {refused.Message}", isRetriable: refused.Conflicts.Count == 0, Self);
                break;
            case BatchRejected rejected:
                OnRejected(request, rejected);
                break;
            case Fetched fetched:
                OnFetched(request, (Read)request.Message, fetched);
                break;
            case OffsetFound found when request.Message is Read { Offset: Read.Latest, BytesMax: 0 }:
                request.Client.Tell(
                    new Records(
                        request.Topic, request.ResolvedPartition.Partition, found.Offset.Value, found.Offset.Value, [],
                        request.Correlation),
                    Self);
                break;
            case OffsetFound found:
                Fetch(request, (Read)request.Message, found.Offset);
                break;
            case FetchRefused refused:
                OnFetchRefused(request, refused);
                break;
            default:
                throw new InvariantException($"{reply.GetType().Name} is a reply to a gateway request");
        }
    }

    private void OnHeldReply(GatewayRequest request, IReply reply)
    {
        switch (reply)
        {
            case BatchAccepted:
                _writer.Adopt(reply.Id, request);
                break;
            case TopicReady or ControllerRefused { Error: ControllerError.TopicExists }:
            case ControllerRefused { Error: ControllerError.InvalidConfig } when request.Adopts is not null:    // it has chosen already
                ResumeWhenReady(request.Topic);
                break;
            case ControllerRefused refused:
                Release(request.Topic, each => each.Fail(refused.Message, refused.Error == ControllerError.NotAvailable, Self));
                break;
        }
    }

    private void OnRejected(GatewayRequest request, BatchRejected rejected)
    {
        request.Fail(rejected.ReasonFor(0)!, rejected.IsRetriable, Self);
        if (request.Adopts is not null)
        {
            Release(request.Topic, Process);
        }
    }

    private void OnFetchRefused(GatewayRequest request, FetchRefused refused) => request.Fail(
        refused.Error == FetchError.OffsetOutOfRange
            ? $"{request.ResolvedPartition} has the offsets from {refused.LogStart} to {refused.HighWatermark}"
            : $"{request.ResolvedPartition}: {refused.Error}",
        refused.Error is not (FetchError.OffsetOutOfRange or FetchError.RemoteDataLost or FetchError.Damaged),
        Self);

    /// <summary>Ends a read whose maximum wait has elapsed, but only once the partition has parked the fetch to wait for records. A
    /// partition that is still opening would miss the command.</summary>
    private void CompleteIfParked(RequestId id, GatewayRequest request)
    {
        if (request is { IsParked: true, HasWaited: true })
        {
            request.Partition!.Tell(new CompleteFetch(id), Self);
        }
    }

    private void OnFetched(GatewayRequest request, Read read, Fetched fetched)
    {
        using var batches = fetched.Batches;
        var records = new GatewayRecords(request.From, read.BytesMax, _frameBytes);
        var problem = batches is null ? null : records.AddBatches(batches.Bytes.Span);
        if (problem is not null)
        {
            request.Fail($"{request.ResolvedPartition}: {problem}", isRetriable: false, Self);
            return;
        }

        if (_node.Metadata.Current.Topic(request.Topic) is { } topic)
        {
            var reader = new ClientKey(topic.Id, ClientRole.Consumer, ClientPath.Gateway, _settings.User, request.ClientId);
            _node.Activity.Count(reader, records.Items.Count, batches?.Length ?? 0);
        }

        if (RecordTraces.IsOn && batches is not null)
        {
            RecordTraces.Delivered(
                _node.Node, request.ResolvedPartition, batches.Bytes.Span, request.From, clientId: null,
                records.Next is { } next ? new Offset(next) : null);
        }

        request.Client.Tell(
            new Records(
                request.Topic, request.ResolvedPartition.Partition, records.Next ?? fetched.Next.Value, fetched.HighWatermark.Value,
                records.Items,
                request.Correlation), Self);
    }

    private void OnCheck()
    {
        var now = _node.Now();
        foreach (var (id, request) in _pending.Where(each => each.Value.Deadline <= now).ToArray())
        {
            _pending.Remove(id);
            Timers.Cancel(id);
            request.Partition?.Tell(new AbandonFetch(id), Self);
            request.Fail($"it took longer than {_settings.RequestTimeout} (broker.gateway.request-timeout)", isRetriable: true, Self);
        }

        _writer.ForgetIdleSenders();

        // The controller may have died without replying, so the next record asks it again.
        foreach (var (topic, _) in _held.Where(each => !_pending.ContainsKey(each.Value[0])).ToArray())
        {
            Release(topic, Process);
        }
    }

    /// <summary>Timer: the read's maximum wait has elapsed.</summary>
    private sealed record MaxWaitElapsed(RequestId Id);

    private sealed record CheckTick;

    /// <summary>Timer: check again whether the topic is in the local metadata.</summary>
    private sealed record TopicPollTick(string Topic);
}

/// <summary>Command to the node's internal <see cref="GatewayActor"/>. It has no serializer, so remote systems cannot send it.</summary>
internal sealed record InternalProduce(Produce Command);
