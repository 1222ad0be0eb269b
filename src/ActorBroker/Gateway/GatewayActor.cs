using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Delays;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Door;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>The Akka gateway: produces and reads records for remote actors, using the messages of <see cref="BrokerDoor"/>. A request for a
/// partition led elsewhere is forwarded once, to the leader's gateway.</summary>
internal sealed class GatewayActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often to poll the local metadata for a newly created topic.</summary>
    private static readonly TimeSpan TopicPollInterval = TimeSpan.FromMilliseconds(20);

    private readonly NodeServices _node;
    private readonly DoorSettings _settings;
    private readonly int _frameBytes = RemoteFrame.RecordBytesMax(Context.System.Settings.Config);
    private readonly Dictionary<RequestId, GatewayRequest> _calls = [];

    /// <summary>Records waiting for their topic to be created, in arrival order.</summary>
    private readonly Dictionary<string, List<RequestId>> _creating = [];
    private readonly BatchWriter _writer = new();
    private readonly ClientPermissions _permissions;
    private long _lastCall;
    private int _roundRobin;

    private readonly bool _isInternal;

    /// <param name="isInternal">True for the internal gateway, which writes only the node's records and accepts no client messages.</param>
    public GatewayActor(NodeServices node, DoorSettings settings, bool isInternal)
    {
        (_node, _settings, _isInternal) = (node, settings, isInternal);
        _permissions = new ClientPermissions(
            node.Security.Access, () => node.Metadata.Current.Access, AccessRule.Everything)
        { User = settings.User };
        if (isInternal)
        {
            Receive<InternalProduce>(own => Accept(WithCurrentAuditTopic(own.Command), isForwarded: false));
            Receive<WriteForNode>(write => Accept(
                new Produce(write.Topic, null, write.Value, write.Correlation) { Partition = write.Partition },
                isForwarded: true,
                write.Correlation == 0 ? null : new NodeId(write.From)));
        }
        else
        {
            Receive<Produce>(command => Accept(command, isForwarded: false));
            Receive<Read>(lookup => Accept(lookup, isForwarded: false));
            Receive<PassedOn>(passed => Accept(passed.Message, isForwarded: true));
        }

        Receive<IReply>(OnReply);
        Receive<WaitOver>(over =>
        {
            if (_calls.TryGetValue(over.Id, out var call))
            {
                call.HasWaited = true;
                CompleteIfParked(over.Id, call);
            }
        });
        Receive<CheckTick>(_ => OnCheck());
        Receive<TopicPollTick>(tick => ResumeAfterCreation(tick.Topic));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CheckTick), new CheckTick(), CheckInterval);

    private Produce WithCurrentAuditTopic(Produce command) =>
        command.Topic == _node.Security.Access.AuditTopic ? command with { Topic = _node.Security.Access.CurrentAuditTopic! } : command;

    private void Accept(IDoorMessage message, bool isForwarded, NodeId? waiting = null)
    {
        var call = new GatewayRequest(Sender, message, isForwarded, _node.Now() + _settings.RequestTimeout) { Waiting = waiting };
        if (_calls.Count >= _settings.RequestsMax)
        {
            call.Fail($"{_calls.Count} requests are in flight, the limit (broker.gateway.requests-max)", isRetriable: true, Self);
            return;
        }

        Process(call);
    }

    private void Process(GatewayRequest call)
    {
        if (TopicNames.Validate(call.Topic) is { } wrong)
        {
            call.Fail(wrong, isRetriable: false, Self);
        }
        else if (TopicNames.IsInternal(call.Topic) && !(_isInternal && call.Topic == TopicNames.ClusterEvents))
        {
            call.Fail("it is an internal topic", isRetriable: false, Self);
        }
        else if (!_isInternal
            && !_permissions.Allows(call.Message is Produce ? AccessOperation.Write : AccessOperation.Read, ResourceKind.Topic, call.Topic))
        {
            call.Fail(
                $"{_settings.User}, the user of all Akka gateway clients (broker.gateway.user), is not allowed to "
                    + $"{(call.Message is Produce ? "write to" : "read")} it", isRetriable: false, Self);
        }
        else if (call.Message is Produce && _creating.TryGetValue(call.Topic, out var waiting))
        {
            waiting.Add(Begin(call));
        }
        else if (_node.Metadata.Current.Topic(call.Topic) is not { } topic)
        {
            Create(call);
        }
        else if (call.Message is Produce produce)
        {
            var partition = produce.Partition
                ?? (produce.Key is { } key
                    ? Murmur2.PartitionOf(key.Span, topic.Partitions.Length)
                    : _roundRobin++ % topic.Partitions.Length);
            if (Find(call, partition) is { } route)
            {
                Append(call, produce, route);
            }
        }
        else if (call.Message is Read read && Find(call, read.Partition) is { } route)
        {
            call.Partition = route.Actor;
            if (read.Offset is Read.Earliest or Read.Latest)
            {
                var lookup = read.Offset == Read.Earliest ? OffsetQuestion.Earliest : OffsetQuestion.Latest;
                route.Actor.Tell(new FindOffset(Begin(call), lookup, -1, LeaderEpoch.None), Self);
            }
            else
            {
                Fetch(call, read, new Offset(read.Offset));
            }
        }
    }

    private void Create(GatewayRequest call)
    {
        var mayCreate = _isInternal || _permissions.AllowsOrOnCluster(AccessOperation.Create, ResourceKind.Topic, call.Topic);
        if (!(_node.AutoCreate || _isInternal) || call.Message is not Produce || !mayCreate)
        {
            call.Fail("there is no such topic", isRetriable: false, Self);
            return;
        }

        if (call.Topic == TopicNames.ClusterEvents && !HasRoomForEvents())
        {
            call.Fail("the node's disk has no room for it", isRetriable: true, Self);
            return;
        }

        if (_isInternal && AuditTopic.WarningAtCreation(call.Topic, _node.Metadata.Current) is { } warning)
        {
            _node.Security.Warn(warning);
        }

        var id = Begin(call);
        _creating.Add(call.Topic, [id]);
        _node.Metadata.Controller.Tell(
            call.Topic == TopicNames.ClusterEvents
                ? new CreateTopic(id, call.Topic, 1, -1, [], EventsTopic.Configs, ValidateOnly: false, IsInternal: true)
                : new CreateTopic(id, call.Topic, -1, -1, [], ConfigsOf(call.Topic), ValidateOnly: false, IsInternal: false),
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

    /// <summary>Resumes the requests that wait for a topic, once it is in the local metadata.</summary>
    private void ResumeAfterCreation(string topic)
    {
        if (_node.Metadata.Current.Topic(topic) is not null)
        {
            EndCreation(topic, Process);
        }
        else if (_creating.ContainsKey(topic))
        {
            Timers.StartSingleTimer(topic, new TopicPollTick(topic), TopicPollInterval);
        }
    }

    private void EndCreation(string topic, Action<GatewayRequest> then)
    {
        if (_creating.Remove(topic, out var ids))
        {
            foreach (var id in ids)
            {
                if (_calls.Remove(id, out var call))
                {
                    then(call);
                }
            }
        }
    }

    /// <returns>Null if the request has failed or was forwarded.</returns>
    private PartitionRoute? Find(GatewayRequest call, int partition)
    {
        call.Place = new TopicPartition(call.Topic, partition);
        if (_node.Partitions.FindLeader(call.Place) is { Fenced: null } route)
        {
            return route;
        }

        var image = _node.Metadata.Current;
        switch (MissingRoute.Gap(_node, call.Place))
        {
            case RouteGap.Elsewhere when _isInternal && !call.IsForwarded:
                var leader = image.LeaderOf(image.Partition(call.Place)!);
                var write = new WriteForNode(
                    call.Topic, partition, ((Produce)call.Message).Value!.Value.ToArray(), _node.Node.Value, call.Correlation);
                _node.Peers?.Transport.Tell(new TellNode(leader, write), Self);
                break;
            case RouteGap.Elsewhere
                when !call.IsForwarded && image.Nodes[image.LeaderOf(image.Partition(call.Place)!)].AkkaAddress is { Length: > 0 } address:
                Context.ActorSelection(address + BrokerDoor.Path).Tell(new PassedOn(call.Message), call.Client);
                break;
            case RouteGap.Unknown:
                call.Fail($"there is no partition {partition}", isRetriable: false, Self);
                break;
            case RouteGap.Fenced:
                call.Fail($"{call.Place} is offline after a storage error: see the node's log", isRetriable: true, Self);
                break;
            default:
                call.Fail($"{call.Place} has no leader now", isRetriable: true, Self);
                break;
        }

        return null;
    }

    private void Append(GatewayRequest call, Produce produce, PartitionRoute route)
    {
        if (route.Settings.Link.WhyReadOnly(call.Topic) is { } readOnly)
        {
            call.Fail(readOnly, isRetriable: route.Settings.Link.IsPromoting, Self);
            return;
        }

        if (FullDisk.WhyRefused(_node, call.Place, route) is { } shortage)
        {
            call.Fail(shortage, isRetriable: true, Self);
            return;
        }

        _writer.Clear();
        _writer.Add(
            produce.TimestampMs ?? _node.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
            NullableBytes.From(produce.Key),
            NullableBytes.From(produce.Value),
            [.. produce.Headers.Select(header => new RecordHeader(header.Name, header.Value?.ToArray()))]);
        var batch = _writer.ToArray();
        if (batch.Length > route.Settings.BatchBytesMax)
        {
            call.Fail(
                $"the record has {batch.Length} bytes; the limit is {route.Settings.BatchBytesMax} (max.message.bytes)", isRetriable: false,
                Self);
            return;
        }

        Check.That(BatchView.Read(batch, batch.Length, out var view) == BatchError.None);
        if (!_isInternal && HasDelayed(call, route, view))
        {
            return;
        }

        if (BatchAdmission.Recompress(call.Place, route.Settings, view, int.MaxValue, out var packed) is { } refusal)
        {
            call.Fail(refusal.Message, isRetriable: false, Self);
            return;
        }

        route.Actor.Tell(new Append(Begin(call), packed ?? BatchLease.CopyOf(batch), Acks.All), Self);
    }

    /// <returns>False if the record is not delayed, so the caller must append it.</returns>
    private bool HasDelayed(GatewayRequest call, PartitionRoute route, BatchView batch)
    {
        if (BatchCheck.CheckRecords(batch, out var times) != BatchError.None || !DelayAdmission.MayWait(route.Settings, times))
        {
            return false;
        }

        var admission = new DelayAdmission(_node.Node, _node.Metadata, _node.TopicDefaults, _permissions);
        if (admission.Split(
            call.Place, route.Settings, batch, _node.Clock.GetUtcNow().ToUnixTimeMilliseconds(), int.MaxValue,
            out var split) is { } refusal)
        {
            call.Fail(refusal.Message, refusal.IsRetriable, Self);
            return true;
        }

        if (split is not null)
        {
            call.IsDelayed = true;
            route.Actor.Tell(
                new Append(Begin(call), BatchLease.CopyOf(split.Batch), Acks.All) { Held = split.Held, RecordsSent = split.Records }, Self);
        }

        return split is not null;
    }

    private void Fetch(GatewayRequest call, Read read, Offset from)
    {
        var id = Begin(call);
        var wait = read.WaitMax < _settings.ReadWaitMax ? read.WaitMax : _settings.ReadWaitMax;
        if (wait > TimeSpan.Zero)
        {
            call.Deadline = _node.Now() + wait + _settings.RequestTimeout;
            Timers.StartSingleTimer(id, new WaitOver(id), wait);
        }

        var bytesMax = Math.Clamp(read.BytesMax, 1, _settings.ReadBytesMax);
        call.From = from;
        call.Partition!.Tell(new Fetch(id, from, bytesMax, wait > TimeSpan.Zero ? 1 : 0, LeaderEpoch.None), Self);
    }

    private RequestId Begin(GatewayRequest call)
    {
        var id = new RequestId(++_lastCall, 0);
        _calls.Add(id, call);
        return id;
    }

    private void OnReply(IReply reply)
    {
        if (reply is FetchParked)
        {
            if (_calls.TryGetValue(reply.Id, out var parked))
            {
                parked.IsParked = true;
                CompleteIfParked(reply.Id, parked);
            }

            return;
        }

        if (!_calls.Remove(reply.Id, out var call))
        {
            ReplyReturns.Release(reply);
            return;
        }

        Timers.Cancel(reply.Id);
        switch (reply)
        {
            case TopicReady or ControllerRefused { Error: ControllerError.TopicExists }:
                _calls.Add(reply.Id, call);
                ResumeAfterCreation(call.Topic);
                break;
            case ControllerRefused refused:
                _calls.Add(reply.Id, call);
                EndCreation(call.Topic, each => each.Fail(refused.Message, refused.Error == ControllerError.NotAvailable, Self));
                break;
            case Appended appended when call.Waiting is { } node:
                var written = new WrittenForNode(call.Topic, call.Place.Partition, appended.BaseOffset.Value, call.Correlation);
                _node.Peers?.Transport.Tell(new TellNode(node, written), Self);
                break;
            case Appended appended:
                call.Client.Tell(
                    new Produced(call.Topic, call.Place.Partition, call.IsDelayed ? -1 : appended.BaseOffset.Value, call.Correlation),
                    Self);
                break;
            case AppendRefused refused:
                call.Fail($"{call.Place}: {refused.Error}", refused.Error != AppendError.TooLargeForSegment, Self);
                break;
            case Fetched fetched:
                OnFetched(call, (Read)call.Message, fetched);
                break;
            case OffsetFound found when call.Message is Read { Offset: Read.Latest, BytesMax: 0 }:
                call.Client.Tell(
                    new Records(call.Topic, call.Place.Partition, found.Offset.Value, found.Offset.Value, [], call.Correlation), Self);
                break;
            case OffsetFound found:
                Fetch(call, (Read)call.Message, found.Offset);
                break;
            case FetchRefused refused:
                call.Fail(
                    refused.Error == FetchError.OffsetOutOfRange
                        ? $"{call.Place} has the offsets from {refused.LogStart} to {refused.HighWatermark}"
                        : $"{call.Place}: {refused.Error}",
                    refused.Error is not (FetchError.OffsetOutOfRange or FetchError.RemoteDataLost),
                    Self);
                break;
            default:
                throw new InvariantException($"{reply.GetType().Name} is a reply to a gateway request");
        }
    }

    /// <summary>Waits until the fetch is parked, because a partition that is still opening would miss the command.</summary>
    private void CompleteIfParked(RequestId id, GatewayRequest call)
    {
        if (call is { IsParked: true, HasWaited: true })
        {
            call.Partition!.Tell(new CompleteFetch(id), Self);
        }
    }

    private void OnFetched(GatewayRequest call, Read read, Fetched fetched)
    {
        using var batches = fetched.Batches;
        var records = new GatewayRecords(call.From, read.BytesMax, _frameBytes);
        var problem = batches is null ? null : records.Take(batches.Bytes.Span);
        if (problem is not null)
        {
            call.Fail($"{call.Place}: {problem}", isRetriable: false, Self);
            return;
        }

        if (RecordTraces.IsOn && batches is not null)
        {
            RecordTraces.Delivered(
                _node.Node, call.Place, batches.Bytes.Span, call.From, clientId: null, records.Next is { } next ? new Offset(next) : null);
        }

        call.Client.Tell(
            new Records(
                call.Topic, call.Place.Partition, records.Next ?? fetched.Next.Value, fetched.HighWatermark.Value, records.Items,
                call.Correlation), Self);
    }

    private void OnCheck()
    {
        var now = _node.Now();
        foreach (var (id, call) in _calls.Where(each => each.Value.Deadline <= now).ToArray())
        {
            _calls.Remove(id);
            Timers.Cancel(id);
            call.Partition?.Tell(new AbandonFetch(id), Self);
            call.Fail($"it took longer than {_settings.RequestTimeout} (broker.gateway.request-timeout)", isRetriable: true, Self);
        }

        // The controller may have died without replying, so forget creations whose requests have all expired.
        foreach (var (topic, _) in _creating.Where(each => !each.Value.Exists(_calls.ContainsKey)).ToArray())
        {
            _creating.Remove(topic);
        }
    }

    /// <summary>Timer: the read's maximum wait has elapsed.</summary>
    private sealed record WaitOver(RequestId Id);

    private sealed record CheckTick;

    /// <summary>Timer: check again whether the topic is in the local metadata.</summary>
    private sealed record TopicPollTick(string Topic);
}

/// <summary>Command to the node's internal <see cref="GatewayActor"/>. It has no serializer, so remote systems cannot send it.</summary>
internal sealed record InternalProduce(Produce Command);
