namespace ActorBroker.Replication;

/// <summary>The hard state of a single replica: its current term and vote. Durable before the replica acts on it (Raft §5).</summary>
/// <param name="Term">The leader epoch of batches appended in it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record TermStarted(int Term, int VotedFor) : IWholeState;
