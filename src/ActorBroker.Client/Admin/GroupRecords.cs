using System.Collections.Immutable;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A consumer group in a list.</summary>
/// <param name="State">Kafka's name: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead.</param>
/// <param name="Type">The group protocol: classic, consumer (KIP-848) or share. Empty if the broker does not report it.</param>
public sealed record GroupSummary(string GroupId, string ProtocolType, string State, string Type = "");

/// <summary>A consumer group. One that does not exist is Dead.</summary>
/// <param name="ProtocolName">The assignor; empty without members.</param>
public sealed record GroupDescription(
    string GroupId, string State, string ProtocolType, string ProtocolName, ImmutableArray<GroupMember> Members)
{
    public override string ToString() => $"group {GroupId}: {State}, members [{string.Join("; ", Members)}]";
}

/// <summary>A member of a group.</summary>
/// <param name="InstanceId">The ID of a static member; empty for a dynamic one.</param>
/// <param name="Topics">Its subscription.</param>
/// <param name="Partitions">Its assignment. Empty in a group that is not a consumer group.</param>
public sealed record GroupMember(
    string MemberId, string InstanceId, string ClientId, string ClientHost, ImmutableArray<string> Topics,
    ImmutableArray<TopicPartition> Partitions)
{
    public override string ToString() =>
        $"{(InstanceId.Length > 0 ? InstanceId : MemberId)} at {ClientHost}: {string.Join(", ", Partitions)}";
}
