using ActorBroker.Controller;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Cli.Tests.Support;

internal static class EarlierAcls
{
    /// <summary>Stores ACLs without the checks of CreateAcls, as Kafka and earlier releases do.</summary>
    public static async Task StoreAsync(BrokerNode node, params AccessRule[] acls) => Assert.IsType<SecurityChanged>(
        await node.Metadata.Controller.Ask<IReply>(new ChangeAccess(default, [.. acls], []), TimeSpan.FromMinutes(1)));
}
