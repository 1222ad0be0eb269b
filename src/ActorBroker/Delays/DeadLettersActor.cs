using ActorBroker.Alarms;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Partitions;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Delays;

/// <summary>Routes dead letters from this node's retry topics and share groups to the leaders of their dead-letter topics.</summary>
/// <remarks>Needs no durable state: each partition has one batch in flight, and retries it until it is acknowledged.</remarks>
internal sealed class DeadLettersActor : ReceiveActor, IWithTimers
{
    /// <summary>A request without a response is dropped after this time.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly NodeId _node;
    private readonly TopicSettings _defaults;
    private readonly IClusterMetadata _metadata;
    private readonly PartitionDirectory _directory;
    private readonly Func<Guid> _newId;
    private readonly IActorRef _transport;
    private readonly IActorRef _alarms;

    /// <summary>The reply callbacks, by the ID of a local append or of a peer RPC.</summary>
    private readonly Dictionary<object, Action<string?>> _pending = [];
    private long _appends;

    /// <param name="defaults">The node's topic defaults.</param>
    public DeadLettersActor(
        NodeId node, TopicSettings defaults, IClusterMetadata metadata, PartitionDirectory directory, Func<Guid> newId, IActorRef transport,
        IActorRef alarms)
    {
        (_node, _defaults, _metadata, _directory, _newId, _transport) = (node, defaults, metadata, directory, newId, transport);
        _alarms = alarms;
        Receive<WriteDeadLetters>(OnWrite);
        Receive<ForwardDeadLetters>(OnForward);
        Receive<DeadLettersForwarded>(passed => CompleteRequest(passed.CorrelationId, passed.Problem));
        Receive<Appended>(appended => CompleteRequest(appended.Id, null));
        Receive<AppendRefused>(refused => CompleteRequest(refused.Id, $"the dead-letter topic rejected the batch: {refused.Error}"));
        Receive<RequestExpired>(expired => _pending.Remove(expired.RequestKey));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void OnWrite(WriteDeadLetters command)
    {
        var (partition, image) = (Sender, _metadata.Current);
        void Reply(string? problem) => partition.Tell(new DeadLettersWritten(command.Batch, problem));
        var reason = command.To is null ? RetryTopicDependency.Validate(command.From.Topic, image, _defaults)
            : image.Topic(command.To) is null ? $"topic {command.To} does not exist" : null;
        if (reason is not null)
        {
            Reply(reason);
            return;
        }

        var topic = image.Topic(command.To ?? RetryTopics.DeadLettersOf(RetryTopics.GroupOf(command.From.Topic)!))!;
        var to = new TopicPartition(topic.Name, command.From.Partition % topic.Partitions.Length);
        var (leader, _) = _directory.LeaderOf(image, topic, topic.Partitions[to.Partition], _node);
        if (leader == _node || leader == NodeId.None)
        {
            AppendLocally(to, command.Batch, Reply);
        }
        else
        {
            _transport.Tell(new SendToNode(leader, new ForwardDeadLetters(Begin(_newId(), Reply), to, command.Batch)));
        }
    }

    private void OnForward(ForwardDeadLetters command)
    {
        var node = Sender;
        void Reply(string? problem) => node.Tell(new DeadLettersForwarded(command.CorrelationId, problem));
        if (BatchCheck.Check(command.Batch, int.MaxValue, out _) is var error and not BatchError.None)
        {
            Reply($"the batch arrived damaged at node {_node}: {error}");
            return;
        }

        AppendLocally(command.To, command.Batch, Reply);
    }

    private void AppendLocally(TopicPartition to, byte[] batch, Action<string?> reply)
    {
        if (_directory.FindLeader(to) is { } leader)
        {
            ReportIfValidated(to.Topic, leader.Settings.Validation);
            leader.Actor.Tell(new Append(Begin(new RequestId(++_appends, 0), reply), BatchLease.CopyOf(batch), Acks.All), Self);
        }
        else
        {
            reply($"{to} has no leader now");
        }
    }

    /// <summary>Dead letters are not validated, because a refused one would hold up all that follow it.</summary>
    private void ReportIfValidated(string topic, ValidationSettings validation)
    {
        if (validation is { IsOn: true, OnlyWarns: false })
        {
            _alarms.Tell(new RecordsUnchecked(
                topic,
                $"topic {topic} rejects invalid records, but the broker moves dead letters there without validating them. Run "
                    + $"`actorbroker schemas check {topic}`, and set its {ValidationNames.Action}=warn or turn its validation off"));
        }
    }

    private T Begin<T>(T requestId, Action<string?> reply)
        where T : notnull
    {
        _pending.Add(requestId, reply);
        Timers.StartSingleTimer(requestId, new RequestExpired(requestId), RequestTimeout);
        return requestId;
    }

    private void CompleteRequest(object requestId, string? problem)
    {
        if (_pending.Remove(requestId, out var reply))
        {
            Timers.Cancel(requestId);
            reply(problem);
        }
    }

    private sealed record RequestExpired(object RequestKey);
}
