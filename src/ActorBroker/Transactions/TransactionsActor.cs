using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Coordination;
using ActorBroker.Groups;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>Finds the coordinator of a transactional ID and routes commands to the coordinators on this node. Relays markers and checks
/// between coordinators and partition leaders. A check is a leader's question whether a producer's open transaction includes its
/// partition.</summary>
internal sealed class TransactionsActor : CoordinatorsActor
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A check fails after this time. An unacknowledged marker is dropped, and the coordinator resends it.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A check is resent after this time. A broken connection between nodes loses its messages in flight, and a producer would
    /// otherwise wait for the whole timeout.</summary>
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(1);

    private readonly TransactionSettings _settings;
    private readonly PartitionDirectory _directory;
    private readonly TimeProvider _clock;
    private readonly IActorRef _groups;
    private readonly IActorRef _transport;
    private readonly Dictionary<long, (Action<TransactionError> Respond, TimeSpan Since)> _pendingChecks = [];

    /// <summary>Checks that were sent to other nodes, kept so that they can be resent.</summary>
    private readonly Dictionary<long, (NodeId Asked, CheckTransaction Request, TimeSpan SentAt)> _remoteChecks = [];
    private readonly Dictionary<long, (WriteMarkers Request, TopicPartition Partition, IActorRef Coordinator, TimeSpan Since)>
        _pendingMarkers = [];
    private long _lastCorrelationId;

    /// <param name="groups">The node's <see cref="GroupsActor"/>, which writes the markers for transactional offset commits.</param>
    public TransactionsActor(
        NodeId node, TransactionSettings settings, IClusterMetadata metadata, PartitionDirectory directory, TimeProvider clock,
        IActorRef groups, IActorRef transport)
        : base(node, TopicNames.TransactionState, settings.StatePartitions, metadata, directory)
    {
        (_settings, _directory, _clock, _groups, _transport) = (settings, directory, clock, groups, transport);
        Receive<ITransactionCommand>(OnCommand);
        Receive<ListTransactions>(OnList);
        Receive<CheckTransaction>(OnCheck);
        Receive<TransactionCheckRequest>(OnRemoteCheck);
        Receive<TransactionResponded>(responded => CompleteCheck(responded.Id.Call, responded.Error));
        Receive<TransactionCheckResponded>(responded => CompleteCheck(responded.CorrelationId, (TransactionError)responded.Error));
        Receive<WriteMarkers>(OnWriteMarkers);
        Receive<MarkersWritten>(pending => FindLocalCoordinator(pending.TransactionalId)?.Tell(pending));
        Receive<Appended>(appended => OnMarkerResult(appended.Id.Call, isDone: true));
        // A marker also counts as done if the partition already has a newer producer epoch.
        Receive<AppendRefused>(refused => OnMarkerResult(refused.Id.Call, refused.Error == AppendError.InvalidProducerEpoch));
        // The topic still exists, so the marker is retried.
        Receive<TopicReady>(ready => OnMarkerResult(ready.Id.Call, isDone: false));
        Receive<ControllerRefused>(refused => OnMarkerResult(refused.Id.Call, refused.Error == ControllerError.UnknownTopic));
        Receive<SweepTick>(_ => Sweep());
        Receive<StartAllCoordinators>(_ => StartAllCoordinators());
        // Load at once: open or decided transactions must end even if their producers never return.
        Receive<LeaderElected>(elected => Find(elected.Partition));
    }

    private TimeSpan Now => _clock.GetElapsedTime(0, _clock.GetTimestamp());

    protected override Props PropsOf(TopicPartition partition, PartitionRoute leader)
    {
        // With fields, Props.Create would compile a lambda.
        var (settings, metadata, directory, clock) = (_settings, Metadata, _directory, _clock);
        return Props.Create(() => new TransactionCoordinatorActor(partition, leader, settings, metadata, directory, clock));
    }

    private IActorRef? FindLocalCoordinator(string transactionalId) => Topic is { } topic ? Find(topic, transactionalId) : null;

    private void OnCommand(ITransactionCommand command)
    {
        if (FindLocalCoordinator(command.TransactionalId) is { } coordinator)
        {
            coordinator.Forward(command);
        }
        else
        {
            Sender.Tell(
                new TransactionResponded(
                    command.Id, Topic is null ? TransactionError.CoordinatorNotAvailable : TransactionError.NotCoordinator));
        }
    }

    private void OnList(ListTransactions command) => QueryAll<TransactionsListed>(command, (listed, isComplete) => new TransactionsListed(
        command.Id,
        listed.Select(each => each.Error).FirstOrDefault(
            error => error != TransactionError.None, isComplete ? TransactionError.None : TransactionError.CoordinatorNotAvailable),
        [.. listed.SelectMany(each => each.Transactions).OrderBy(each => each.TransactionalId, StringComparer.Ordinal)]));

    /// <summary>Handles a local partition's check. The coordinator may be on another node.</summary>
    private void OnCheck(CheckTransaction request)
    {
        var (partition, transaction) = (Sender, request.Transaction);
        Action<TransactionError> respond = error =>
            partition.Tell(new TransactionChecked(transaction.ProducerId, transaction.ProducerEpoch, ErrorOf(error), request.Epoch));
        var coordinator = Topic is { } topic ? LeaderOf(topic, transaction.TransactionalId) : NodeId.None;
        if (coordinator == Node)
        {
            CheckLocally(request.Partition, transaction, respond);
        }
        else if (coordinator == NodeId.None)
        {
            respond(TransactionError.CoordinatorNotAvailable);
        }
        else
        {
            SendRemoteCheck(RegisterCheck(respond), coordinator, request);
        }
    }

    private void SendRemoteCheck(long correlationId, NodeId coordinator, CheckTransaction request)
    {
        _remoteChecks[correlationId] = (coordinator, request, Now);
        var transaction = request.Transaction;
        _transport.Tell(new SendToNode(coordinator, new TransactionCheckRequest(
            correlationId, request.Partition, transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch,
            transaction.MayJoin)));
    }

    private void OnRemoteCheck(TransactionCheckRequest request)
    {
        var node = Sender;
        CheckLocally(
            request.Partition,
            new BatchTransaction(request.TransactionalId, request.ProducerId, request.ProducerEpoch, request.MayJoin),
            error => node.Tell(new TransactionCheckResponded(request.CorrelationId, (int)error)));
    }

    private void CheckLocally(TopicPartition partition, BatchTransaction transaction, Action<TransactionError> respond)
    {
        if (FindLocalCoordinator(transaction.TransactionalId) is { } coordinator)
        {
            coordinator.Tell(new CheckInTransaction(
                new RequestId(RegisterCheck(respond), 0), transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch,
                partition, transaction.MayJoin));
        }
        else
        {
            respond(TransactionError.NotCoordinator);
        }
    }

    private long RegisterCheck(Action<TransactionError> respond)
    {
        _pendingChecks.Add(++_lastCorrelationId, (respond, Now));
        EnsureSweeps();
        return _lastCorrelationId;
    }

    private void CompleteCheck(long correlationId, TransactionError error)
    {
        _remoteChecks.Remove(correlationId);
        if (_pendingChecks.Remove(correlationId, out var request))
        {
            request.Respond(error);
        }
    }

    private static AppendError? ErrorOf(TransactionError error) => error switch
    {
        TransactionError.None => null,
        TransactionError.InvalidProducerIdMapping => AppendError.UnknownTransactionalId,
        TransactionError.ProducerFenced => AppendError.InvalidProducerEpoch,
        TransactionError.InvalidTransactionState => AppendError.InvalidTransaction,
        _ => AppendError.CoordinatorBusy,
    };

    /// <summary>Writes markers to local partitions. A local coordinator's markers for remote partitions are forwarded to their
    /// leaders.</summary>
    private void OnWriteMarkers(WriteMarkers markers)
    {
        var isFromLocalCoordinator = Sender.Path.Parent.Equals(Self.Path);
        foreach (var byLeader in markers.Partitions.GroupBy(partition => isFromLocalCoordinator ? LeaderOf(partition) : Node))
        {
            if (byLeader.Key == Node)
            {
                foreach (var partition in byLeader)
                {
                    WriteMarkerLocally(markers, partition, isFromLocalCoordinator);
                }
            }
            else if (byLeader.Key != NodeId.None)
            {
                _transport.Tell(new SendToNode(byLeader.Key, markers with { Partitions = [.. byLeader] }));
            }
        }
    }

    /// <summary>A hidden topic's name also finds the topic after its undelete.</summary>
    private TopicImage? TopicOf(TopicPartition partition) =>
        (TrashNames.TopicIdOf(partition.Topic) is { } id ? Metadata.Current.WithHidden.Topic(id) : Metadata.Current.Topic(partition.Topic))
            is { } topic && topic.Partition(partition.Partition) is not null ? topic : null;

    /// <summary>The partition's leader; this node if the partition is unknown here.</summary>
    private NodeId LeaderOf(TopicPartition partition) =>
        TopicOf(partition) is { } topic ? LeaderOf(topic, topic.Partitions[partition.Partition]) : Node;

    private void WriteMarkerLocally(WriteMarkers markers, TopicPartition partition, bool isFromLocalCoordinator)
    {
        var id = new RequestId(++_lastCorrelationId, 0);
        if (TopicOf(partition) is not { } topic)
        {
            // The coordinator has yet to learn that the topic is hidden. It will then send the marker to that name.
            if (!isFromLocalCoordinator && Metadata.Current.HasHiddenTopic(partition.Topic)) return;

            // The topic is deleted, or this node's metadata is stale. The controller can tell which.
            Metadata.Controller.Tell(new ConfigureTopic(id, partition.Topic, [], IsWhole: false, ValidateOnly: true), Self);
        }
        else if (partition.Topic == TopicNames.ConsumerOffsets)
        {
            _groups.Tell(new EndGroupTransaction(id, partition.Partition, markers.ProducerId, markers.IsCommitted, markers.Marker));
        }
        else if (_directory.FindAnyLeader(partition with { Topic = topic.Name }) is { } leader)
        {
            leader.Actor.Tell(new EndTransaction(id, markers.ProducerId, markers.Marker, LeaderEpoch.None), Self);
        }
        else
        {
            return;
        }

        _pendingMarkers.Add(id.Call, (markers, partition, Sender, Now));
        EnsureSweeps();
    }

    private void OnMarkerResult(long correlationId, bool isDone)
    {
        if (_pendingMarkers.Remove(correlationId, out var pending) && isDone)
        {
            pending.Coordinator.Tell(new MarkersWritten(pending.Request.TransactionalId, pending.Request.Number, [pending.Partition]));
        }
    }

    private void EnsureSweeps()
    {
        if (!Timers.IsTimerActive(nameof(SweepTick)))
        {
            Timers.StartPeriodicTimer(nameof(SweepTick), new SweepTick(), SweepInterval);
        }
    }

    private void Sweep()
    {
        foreach (var (correlationId, _) in _pendingChecks.Where(request => Now - request.Value.Since > RequestTimeout).ToArray())
        {
            CompleteCheck(correlationId, TransactionError.CoordinatorNotAvailable);
        }

        foreach (var (correlationId, (target, request, sentAt)) in _remoteChecks.ToArray())
        {
            var coordinator = Topic is { } topic ? LeaderOf(topic, request.Transaction.TransactionalId) : NodeId.None;
            if (coordinator == Node)
            {
                _remoteChecks.Remove(correlationId);
                CheckLocally(request.Partition, request.Transaction, error => CompleteCheck(correlationId, error));
            }
            else if (coordinator != NodeId.None && (coordinator != target || Now - sentAt >= ResendAfter))
            {
                SendRemoteCheck(correlationId, coordinator, request);
            }
        }

        foreach (var (correlationId, _) in _pendingMarkers.Where(pending => Now - pending.Value.Since > RequestTimeout).ToArray())
        {
            _pendingMarkers.Remove(correlationId);
        }

        if (_pendingChecks.Count + _pendingMarkers.Count == 0)
        {
            Timers.Cancel(nameof(SweepTick));
        }
    }

    private sealed record SweepTick;
}
