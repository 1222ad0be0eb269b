using System.Globalization;
using ActorBroker.Connect.Capture;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>Orders changes by the LSN of their transaction's commit, then by their index in the transaction. A change's own LSN is neither
/// unique nor increasing.</summary>
internal readonly record struct ChangePosition(ulong Commit, long Index)
{
    /// <summary>The name of the source offset before which all changes are in the topics.</summary>
    public const string Name = "changes";

    public static ChangePosition? Read(IReadOnlyDictionary<string, string> offsets) =>
        offsets.GetValueOrDefault(Name)?.Split('#') is [var commit, var index]
            ? new(Lsn(commit), long.Parse(index, CultureInfo.InvariantCulture))
            : null;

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
internal sealed class WalProgress(IReadOnlyDictionary<string, string> stored, string publication) : SourceProgress(stored)
{
    private const string LastName = "last commit";

    /// <summary>The last transaction that the slot delivered. Null if it is unknown: a release before 1.4 moves the position without it,
    /// and another publication delivers other transactions.</summary>
    public CommitMark? Last { get; set; } = stored.GetValueOrDefault(LastName)?.Split(' ', 3) is [var commit, var ticks, var scope]
        && scope == $"{ChangePosition.Read(stored)} {publication}"
        ? new(ChangePosition.Lsn(commit), long.Parse(ticks, CultureInfo.InvariantCulture))
        : null;

    /// <summary>Null until the capture has a starting point.</summary>
    public ChangePosition? Next { get; set; } = ChangePosition.Read(stored);

    public bool HasMoved => Batch.Positions.Count > 0 || Next?.ToString() != this[ChangePosition.Name];

    public override SourceBatch TakeBatch()
    {
        this[ChangePosition.Name] = Next?.ToString();
        this[LastName] = Last is { } last ? $"{new NpgsqlLogSequenceNumber(last.Commit)} {last.Ticks} {Next} {publication}" : null;
        return base.TakeBatch();
    }
}
