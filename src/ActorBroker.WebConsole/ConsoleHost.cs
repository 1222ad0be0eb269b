using ActorBroker.Client;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.WebConsole;

/// <summary>What the console needs from the node that hosts it.</summary>
/// <param name="Client">The node's client, which has every permission. Created on first use.</param>
/// <param name="Registry">Created on first use.</param>
internal sealed record ConsoleHost(BrokerNode Node, Func<BrokerClient> Client, Func<SchemaRegistry> Registry)
{
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
