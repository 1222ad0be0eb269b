namespace ActorBroker.Raft;

/// <summary>One replica of one replicated log.</summary>
/// <param name="Node">The ID of the node that hosts it.</param>
/// <param name="Incarnation">
/// Increases when the node restarts with an empty disk. Its earlier votes and records are lost, so it is a new replica: it joins as a
/// learner, and the old one is removed.
/// </param>
internal readonly record struct ReplicaId(int Node, int Incarnation = 0) : IComparable<ReplicaId>
{
    public static bool operator <(ReplicaId a, ReplicaId b) => a.CompareTo(b) < 0;

    public static bool operator >(ReplicaId a, ReplicaId b) => a.CompareTo(b) > 0;

    public static bool operator <=(ReplicaId a, ReplicaId b) => a.CompareTo(b) <= 0;

    public static bool operator >=(ReplicaId a, ReplicaId b) => a.CompareTo(b) >= 0;

    public int CompareTo(ReplicaId other) =>
        Node != other.Node ? Node.CompareTo(other.Node) : Incarnation.CompareTo(other.Incarnation);

    public override string ToString() => Incarnation == 0 ? $"{Node}" : $"{Node}.{Incarnation}";
}
