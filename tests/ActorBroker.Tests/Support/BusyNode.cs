using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Shares;
using Akka.Actor;

namespace ActorBroker.Tests.Support;

/// <summary>Makes a node start every kind of long-lived actor, and lists them.</summary>
internal static class BusyNode
{
    public static ShareNode Create(string dataFolder) => new()
    {
        Options = new()
        {
            DataFolder = dataFolder,
            Set = ["broker.events.enabled=on", "broker.security.audit=on", "akka.loglevel=OFF", "akka.stdout-loglevel=OFF"],
        },
    };

    /// <summary>Uses a name as a topic, a share group, a transactional ID and a client ID.</summary>
    public static async Task UseNameAsync(this ShareNode node, string name)
    {
        node.Client.ClientId = name;
        await node.CreateAsync(name, [name]);
        await node.Client.ProduceAsync(name, 1, name);
        using var member = await node.ConnectAsync(name);
        Assert.Equal($"{name}1", await member.FetchAsync());

        var coordinator = new FindCoordinatorRequest { Key = name, KeyType = 1 };
        await Eventually.TrueAsync(async () => (await node.Client.AskAsync<FindCoordinatorResponse>(coordinator, 2)).ErrorCode == 0);
        var producer = new InitProducerIdRequest { TransactionalId = name, TransactionTimeoutMs = 60_000 };
        await Eventually.TrueAsync(async () => (await node.Client.AskAsync<InitProducerIdResponse>(producer, 4)).ErrorCode == 0);
    }

    /// <summary>All actors below <c>/user</c>.</summary>
    public static IReadOnlyList<IActorRef> Actors(this BrokerNode node)
    {
        return [.. Below(((ExtendedActorSystem)node.System).Guardian)];

        static IEnumerable<IActorRef> Below(IActorRef parent) =>
            parent is ActorRefWithCell cell ? cell.Children.SelectMany(child => Below(child).Prepend(child)) : [];
    }
}
