using ActorBroker.Messages;

namespace ActorBroker.Coordination;

/// <summary>Command to a <see cref="CoordinatorsActor"/>: find the node that coordinates what has this key, on which it may be the first question for any.
/// Answered by <see cref="CoordinatorReady"/> or <see cref="CoordinatorMissing"/>.</summary>
/// <param name="Key">A group's id, or a transactional id.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PrepareCoordinator(RequestId Id, string Key);

/// <summary>Reply: that node coordinates it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CoordinatorReady(RequestId Id, NodeId Coordinator) : IReply;

/// <summary>Reply: no node coordinates it now.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CoordinatorMissing(RequestId Id, string Reason) : IReply;

/// <summary>Command to a coordinator: its partition is not led by the same actor any more; refuse what is left and stop.</summary>
internal sealed record Resign;
