using System.Globalization;
using System.Text.Json;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>The place of a change among all: where its transaction's commit is in the server's log, and its number in that transaction.
/// A change's own place in the log is neither unique nor rising.</summary>
internal readonly record struct ChangePosition(ulong Commit, long Index)
{
    /// <summary>Of the position before which all changes are in the topics.</summary>
    public const string Name = "changes";

    public static ChangePosition? Read(IReadOnlyDictionary<string, string> positions) =>
        positions.GetValueOrDefault(Name)?.Split('#') is [var commit, var index] ? new(Lsn(commit), long.Parse(index, CultureInfo.InvariantCulture)) : null;

    public static ulong Lsn(string? text) => text is null ? 0 : (ulong)NpgsqlLogSequenceNumber.Parse(text);

    public bool IsBefore(ChangePosition other) => (Commit, Index).CompareTo((other.Commit, other.Index)) < 0;

    public override string ToString() => $"{new NpgsqlLogSequenceNumber(Commit)}#{Index}";
}

/// <summary>How far the snapshot of a table is.</summary>
/// <param name="Id">With <paramref name="Shape"/> and <paramref name="Layout"/>: of the table when its rows were read.</param>
/// <param name="After">The last key that is in the topic; null: none, or all.</param>
/// <param name="IsRepeated">The topic has had all rows before.</param>
internal sealed record SnapshotPosition(bool IsDone = false, string[]? After = null, bool IsRepeated = false, uint Id = 0, string Shape = "", TableLayout? Layout = null)
{
    public const string Prefix = "snapshot ";

    public static SnapshotPosition Parse(string? text) => text is null ? new() : JsonSerializer.Deserialize<SnapshotPosition>(text, JsonText.Options)!;

    public override string ToString() => JsonSerializer.Serialize(this, JsonText.Options);
}

/// <summary>The positions of a run, and the batch in which they move.</summary>
internal sealed class SourceProgress(IReadOnlyDictionary<string, string> stored)
{
    private readonly Dictionary<uint, SnapshotPosition> _snapshots = [];

    public SourceBatch Batch { get; private set; } = new();

    /// <summary>Null: the first snapshot has not begun.</summary>
    public ChangePosition? Next { get; set; } = ChangePosition.Read(stored);

    public SnapshotPosition this[SourceTable table]
    {
        get => _snapshots.GetValueOrDefault(table.Id) ?? (_snapshots[table.Id] = SnapshotPosition.Parse(stored.GetValueOrDefault(SnapshotPosition.Prefix + table)));
        set => Batch.Positions[SnapshotPosition.Prefix + table] = (_snapshots[table.Id] = value).ToString();
    }

    public SourceBatch TakeBatch()
    {
        var batch = Batch;
        batch.Positions[ChangePosition.Name] = Next?.ToString();
        Batch = new();
        return batch;
    }
}
