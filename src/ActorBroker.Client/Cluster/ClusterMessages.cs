using Akka.Actor;

namespace ActorBroker.Client.Cluster;

/// <summary>A local message within the client.</summary>
internal interface IClusterMessage : INoSerializationVerificationNeeded;

/// <summary>Command: complete <paramref name="Done"/> with a view that has these topics and is newer than
/// <paramref name="NewerThan"/>.</summary>
/// <param name="Topics">Null: all.</param>
internal sealed record RefreshView(
    long Id, IReadOnlyCollection<string>? Topics, bool CreateMissing, long NewerThan, TaskCompletionSource<ClusterView> Done)
        : IClusterMessage;

/// <summary>Command: the caller has cancelled this refresh.</summary>
internal sealed record Abandon(long Id) : IClusterMessage;

/// <summary>Event from a request: it has tried every address, and no broker is reachable.</summary>
/// <param name="FailureSummary">The failure at each address.</param>
/// <param name="For">The time since a broker last responded, or since the request began.</param>
/// <param name="IsOver">Whether the request has given up.</param>
internal sealed record AllBrokersUnreachable(string FailureSummary, TimeSpan For, bool IsOver) : IClusterMessage;
