namespace ActorBroker.Raft;

/// <summary>Majority arithmetic.</summary>
internal static class Quorum
{
    /// <summary>The size of a majority of the given number of voters.</summary>
    public static int Of(int voters)
    {
        Check.That(voters > 0);
        return (voters / 2) + 1;
    }

    /// <summary>The greatest value that a majority has reached. For log ends, a majority has every entry before it (Raft §5.3).</summary>
    /// <param name="values">One for each voter; sorted in place.</param>
    /// <remarks>This is not yet the commit index: the leader commits up to it only if the preceding entry is of its own epoch
    /// (§5.4.2).</remarks>
    public static long Reached(Span<long> values) => ReachedBy(values, Of(values.Length));

    /// <summary>The greatest value that <paramref name="count"/> of the values reach.</summary>
    /// <param name="values">Sorted in place.</param>
    public static long ReachedBy(Span<long> values, int count)
    {
        Check.That(count > 0);
        Check.AtMost(count, values.Length);
        values.Sort();
        return values[^count];
    }
}
