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

/// <summary>Finds the coordinator of a transactional ID and routes commands to the coordinators on this node. Relays markers and transaction checks between coordinators and partition leaders.</summary>
internal sealed class TransactionsActor : CoordinatorsActor
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A check fails after this time. An unacknowledged marker is dropped, and the coordinator resends it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly TransactionSettings _settings;
    private readonly PartitionDirectory _directory;
    private readonly TimeProvider _clock;
    private readonly IActorRef _groups;
    private readonly IActorRef _transport;
    private readonly Dictionary<long, (Action<TransactionError> Answer, TimeSpan Since)> _questions = [];

    /// <summary>Checks that were sent to other nodes, kept so that they can be resent if the coordinator changes.</summary>
    private readonly Dictionary<long, (NodeId Asked, CheckTransaction Question)> _askedOthers = [];
    private readonly Dictionary<long, (TellPartitions Tell, TopicPartition Partition, IActorRef Coordinator, TimeSpan Since)> _told = [];
    private long _calls;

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
        Receive<AskTransactionCheck>(OnCheckOfOther);
        Receive<TransactionAnswered>(answered => Answered(answered.Id.Call, answered.Error));
        Receive<TransactionCheckAnswered>(answered => Answered(answered.Call, (TransactionError)answered.Error));
        Receive<TellPartitions>(OnTell);
        Receive<PartitionsTold>(told => FindHere(told.TransactionalId)?.Tell(told));
        Receive<Appended>(appended => OnTold(appended.Id.Call, isDone: true));
        Receive<AppendRefused>(refused => OnTold(refused.Id.Call, refused.Error == AppendError.InvalidProducerEpoch));    // the partition already has a newer producer epoch
        Receive<TopicReady>(ready => OnTold(ready.Id.Call, isDone: false));
        Receive<ControllerRefused>(refused => OnTold(refused.Id.Call, refused.Error == ControllerError.UnknownTopic));
        Receive<SweepTick>(_ => Sweep());
        Receive<CoordinateAll>(_ => CoordinateAll());
        Receive<LeaderElected>(elected => Find(elected.Partition));    // load at once: open or decided transactions must end even if their producers never return
    }

    private TimeSpan Now => _clock.GetElapsedTime(0, _clock.GetTimestamp());

    protected override Props PropsOf(TopicPartition partition, PartitionRoute leader)
    {
        var (settings, directory, clock) = (_settings, _directory, _clock);    // locals are cheap to read out of the expression
        return Props.Create(() => new TransactionCoordinatorActor(partition, leader, settings, directory, clock));
    }

    private IActorRef? FindHere(string transactionalId) => Topic is { } topic ? Find(topic, transactionalId) : null;

    private void OnCommand(ITransactionCommand command)
    {
        if (FindHere(command.TransactionalId) is { } coordinator)
        {
            coordinator.Forward(command);
        }
        else
        {
            Sender.Tell(new TransactionAnswered(command.Id, Topic is null ? TransactionError.CoordinatorNotAvailable : TransactionError.NotCoordinator));
        }
    }

    private void OnList(ListTransactions command) => AskAll<TransactionsListed>(command, (listed, isWhole) => new TransactionsListed(
        command.Id,
        listed.Select(each => each.Error).FirstOrDefault(error => error != TransactionError.None, isWhole ? TransactionError.None : TransactionError.CoordinatorNotAvailable),
        [.. listed.SelectMany(each => each.Transactions).OrderBy(each => each.TransactionalId, StringComparer.Ordinal)]));

    /// <summary>Handles a local partition's check. The coordinator may be on another node.</summary>
    private void OnCheck(CheckTransaction question)
    {
        var (partition, transaction) = (Sender, question.Transaction);
        Action<TransactionError> answer = error =>
            partition.Tell(new TransactionChecked(transaction.ProducerId, transaction.ProducerEpoch, ErrorOf(error), question.Epoch));
        var coordinator = Topic is { } topic ? LeaderOf(topic, transaction.TransactionalId) : NodeId.None;
        if (coordinator == Node)
        {
            CheckHere(question.Partition, transaction, answer);
        }
        else if (coordinator == NodeId.None)
        {
            answer(TransactionError.CoordinatorNotAvailable);
        }
        else
        {
            AskOther(Ask(answer), coordinator, question);
        }
    }

    private void AskOther(long call, NodeId coordinator, CheckTransaction question)
    {
        _askedOthers[call] = (coordinator, question);
        var transaction = question.Transaction;
        _transport.Tell(new TellNode(coordinator, new AskTransactionCheck(
            call, question.Partition, transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch, transaction.MayJoin)));
    }

    private void OnCheckOfOther(AskTransactionCheck question)
    {
        var node = Sender;
        CheckHere(
            question.Partition,
            new BatchTransaction(question.TransactionalId, question.ProducerId, question.ProducerEpoch, question.MayJoin),
            error => node.Tell(new TransactionCheckAnswered(question.Call, (int)error)));
    }

    private void CheckHere(TopicPartition partition, BatchTransaction transaction, Action<TransactionError> answer)
    {
        if (FindHere(transaction.TransactionalId) is { } coordinator)
        {
            coordinator.Tell(new CheckInTransaction(
                new RequestId(Ask(answer), 0), transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch, partition, transaction.MayJoin));
        }
        else
        {
            answer(TransactionError.NotCoordinator);
        }
    }

    private long Ask(Action<TransactionError> answer)
    {
        _questions.Add(++_calls, (answer, Now));
        EnsureSweeps();
        return _calls;
    }

    private void Answered(long call, TransactionError error)
    {
        _askedOthers.Remove(call);
        if (_questions.Remove(call, out var question))
        {
            question.Answer(error);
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

    /// <summary>Writes markers to local partitions. A local coordinator's markers for remote partitions are forwarded to their leaders.</summary>
    private void OnTell(TellPartitions tell)
    {
        var isOwn = Sender.Path.Parent.Equals(Self.Path);
        foreach (var there in tell.Partitions.GroupBy(partition => isOwn ? LeaderOf(partition) : Node))
        {
            if (there.Key == Node)
            {
                foreach (var partition in there)
                {
                    TellHere(tell, partition);
                }
            }
            else if (there.Key != NodeId.None)
            {
                _transport.Tell(new TellNode(there.Key, tell with { Partitions = [.. there] }));
            }
        }
    }

    /// <summary>The partition's leader; this node if the partition is unknown here.</summary>
    private NodeId LeaderOf(TopicPartition partition) =>
        Metadata.Current.Topic(partition.Topic) is { } topic && partition.Partition < topic.Partitions.Length ? LeaderOf(topic, topic.Partitions[partition.Partition]) : Node;

    private void TellHere(TellPartitions tell, TopicPartition partition)
    {
        var id = new RequestId(++_calls, 0);
        if (Metadata.Current.Partition(partition) is null)
        {
            // The topic is deleted, or this node's metadata is stale. The controller can tell which.
            Metadata.Controller.Tell(new ConfigureTopic(id, partition.Topic, [], IsWhole: false, ValidateOnly: true), Self);
        }
        else if (partition.Topic == TopicNames.ConsumerOffsets)
        {
            _groups.Tell(new EndGroupTransaction(id, partition.Partition, tell.ProducerId, tell.IsCommitted, tell.Marker));
        }
        else if (_directory.FindLeader(partition) is { } leader)
        {
            leader.Actor.Tell(new EndTransaction(id, tell.ProducerId, tell.Marker, LeaderEpoch.None), Self);
        }
        else
        {
            return;
        }

        _told.Add(id.Call, (tell, partition, Sender, Now));
        EnsureSweeps();
    }

    private void OnTold(long call, bool isDone)
    {
        if (_told.Remove(call, out var told) && isDone)
        {
            told.Coordinator.Tell(new PartitionsTold(told.Tell.TransactionalId, told.Tell.Number, [told.Partition]));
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
        foreach (var (call, _) in _questions.Where(question => Now - question.Value.Since > Patience).ToArray())
        {
            Answered(call, TransactionError.CoordinatorNotAvailable);
        }

        foreach (var (call, (asked, question)) in _askedOthers.ToArray())
        {
            var coordinator = Topic is { } topic ? LeaderOf(topic, question.Transaction.TransactionalId) : NodeId.None;
            if (coordinator == Node)
            {
                _askedOthers.Remove(call);
                CheckHere(question.Partition, question.Transaction, error => Answered(call, error));
            }
            else if (coordinator != asked && coordinator != NodeId.None)
            {
                AskOther(call, coordinator, question);
            }
        }

        foreach (var (call, _) in _told.Where(told => Now - told.Value.Since > Patience).ToArray())
        {
            _told.Remove(call);
        }

        if (_questions.Count + _told.Count == 0)
        {
            Timers.Cancel(nameof(SweepTick));
        }
    }

    private sealed record SweepTick;
}
