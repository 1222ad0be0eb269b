using ActorBroker.Client;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.WebConsole;

/// <summary>What the console gets from the program that it runs in.</summary>
/// <param name="Client">The node's own, which may do everything. Made at the first call.</param>
/// <param name="Registry">Made at the first call.</param>
internal sealed record ConsoleHost(BrokerNode Node, Func<BrokerClient> Client, Func<SchemaRegistry> Registry)
{
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
