using System.Globalization;
using ActorBroker.Connect.Capture;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>Orders changes by the LSN of their transaction's commit, then by their index in the transaction. A change's own LSN is neither
/// unique nor increasing.</summary>
internal readonly record struct ChangePosition(ulong Commit, long Index)
{
    /// <summary>All changes before this position are in the topics.</summary>
    public static readonly StateEntry<ChangePosition?> Entry = new("changes", new(
        text => text?.Split('#') is [var commit, var index] ? new(Lsn(commit), long.Parse(index, CultureInfo.InvariantCulture)) : null,
        position => position?.ToString()));

    public static ulong Lsn(string? text) => text is null ? 0 : (ulong)NpgsqlLogSequenceNumber.Parse(text);

    public bool IsBefore(ChangePosition other) => (Commit, Index).CompareTo((other.Commit, other.Index)) < 0;

    public override string ToString() => $"{new NpgsqlLogSequenceNumber(Commit)}#{Index}";
}

internal static class WalOrigins
{
    extension(ChangeOrigin origin)
    {
        public ChangePosition Position => new(origin.Commit, origin.Index);
    }
}

/// <summary>The source offsets of a run, with its position in the WAL.</summary>
internal sealed class WalProgress(StateView stored, string publication) : SourceProgress(stored)
{
    /// <summary>The LSN and time of <see cref="Last"/>, and the position and publication for which they hold.</summary>
    private static readonly StateEntry<(CommitMark Mark, string Scope)?> LastCommit = new("last commit", new(
        text => text?.Split(' ', 3) is [var commit, var ticks, var scope]
            ? (new(ChangePosition.Lsn(commit), long.Parse(ticks, CultureInfo.InvariantCulture)), scope)
            : null,
        last => last is var (mark, scope) ? $"{new NpgsqlLogSequenceNumber(mark.Commit)} {mark.Ticks} {scope}" : null));

    /// <summary>The last transaction that the slot delivered. Null if it is unknown: a release before 1.4 moves the position without it,
    /// and another publication delivers other transactions.</summary>
    public CommitMark? Last { get; set; } =
        stored[LastCommit] is var (mark, scope) && scope == $"{stored[ChangePosition.Entry]} {publication}" ? mark : null;

    /// <summary>Null until the capture has a starting point.</summary>
    public ChangePosition? Next { get; set; } = stored[ChangePosition.Entry];

    public bool HasMoved => Batch.Positions.Count > 0 || Next != this[ChangePosition.Entry];

    public override SourceBatch TakeBatch()
    {
        Check.That(this[ChangePosition.Entry] is not { } stored || Next?.IsBefore(stored) == false);
        this[ChangePosition.Entry] = Next;
        this[LastCommit] = Last is { } last ? (last, $"{Next} {publication}") : null;
        return base.TakeBatch();
    }
}
