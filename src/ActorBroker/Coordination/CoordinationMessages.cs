using ActorBroker.Messages;

namespace ActorBroker.Coordination;

/// <summary>Command to a <see cref="CoordinatorsActor"/>: find the coordinator for a key, creating the internal topic if needed. The reply
/// is <see cref="CoordinatorReady"/> or <see cref="CoordinatorMissing"/>.</summary>
/// <param name="Key">A group's id, or a transactional id.</param>
internal sealed record PrepareCoordinator(RequestId Id, string Key);

/// <summary>Reply: the node that coordinates the key.</summary>
internal sealed record CoordinatorReady(RequestId Id, NodeId Coordinator) : IReply;

/// <summary>Reply: no coordinator is available for the key.</summary>
internal sealed record CoordinatorMissing(RequestId Id, string Reason) : IReply;

/// <summary>Command to a coordinator: its partition's leadership has changed; reject pending requests and stop.</summary>
internal sealed record Resign;
