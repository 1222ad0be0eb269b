using ActorBroker.Messages;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Partitions;

/// <summary>The mailbox of a partition's actor. It is small, because a node has thousands and most are empty.</summary>
internal sealed class PartitionMailbox(Settings settings, Config config) : MailboxType(settings, config),
    IProducesMessageQueue<SmallMessageQueue>
{
    private static readonly Deploy Deployment =
        Deploy.None.WithMailbox("broker.partition-mailbox").WithDispatcher("broker.partition-dispatcher");

    private static readonly Deploy InternalDeployment = Deployment.WithDispatcher("broker.internal-partition-dispatcher");

    /// <summary>The mailbox and dispatcher of a partition's actor.</summary>
    public static Deploy DeploymentOf(TopicPartition partition) => TopicNames.IsInternal(partition.Topic) ? InternalDeployment : Deployment;

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new SmallMessageQueue();
}
