using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole;

/// <summary>What the console gets from the program that it runs in.</summary>
/// <param name="Client">The node's own, which may do everything. Made at the first call.</param>
/// <param name="Registry">Made at the first call.</param>
/// <param name="VisitorOf">Who a request says that it is from.</param>
internal sealed record ConsoleHost(BrokerNode Node, Func<BrokerClient> Client, Func<SchemaRegistry> Registry, Func<HttpContext, Visitor> VisitorOf)
{
    public TimeProvider Clock { get; init; } = TimeProvider.System;
}

/// <param name="Address">As access rules name it.</param>
/// <param name="User">Of the header Authorization, not checked yet; null: there is none.</param>
/// <param name="MayBeStranger">The Kafka port would serve this address without a login.</param>
internal sealed record Visitor(string Address, string? User, string Password, bool MayBeStranger)
{
    /// <summary>Without the password.</summary>
    public override string ToString() => $"{User} at {Address}";
}
