using System.Globalization;
using System.Text.Json;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>Orders changes by the LSN of their transaction's commit, then by their index in the transaction. A change's own LSN is neither
/// unique nor increasing.</summary>
internal readonly record struct ChangePosition(ulong Commit, long Index)
{
    /// <summary>The name of the source offset before which all changes are in the topics.</summary>
    public const string Name = "changes";

    public static ChangePosition? Read(IReadOnlyDictionary<string, string> positions) =>
        positions.GetValueOrDefault(Name)?.Split('#') is [var commit, var index]
            ? new(Lsn(commit), long.Parse(index, CultureInfo.InvariantCulture))
            : null;

    public static ulong Lsn(string? text) => text is null ? 0 : (ulong)NpgsqlLogSequenceNumber.Parse(text);

    public bool IsBefore(ChangePosition other) => (Commit, Index).CompareTo((other.Commit, other.Index)) < 0;

    public override string ToString() => $"{new NpgsqlLogSequenceNumber(Commit)}#{Index}";
}

/// <summary>The progress of a table's snapshot.</summary>
/// <param name="Id">The table's OID when its rows were read. <paramref name="Shape"/> and <paramref name="Layout"/> are from the same
/// moment.</param>
/// <param name="After">The last key that is in the topic; null before the first chunk and after the last.</param>
/// <param name="IsRepeated">Whether an earlier snapshot has already written all rows.</param>
internal sealed record SnapshotPosition(
    bool IsDone = false, string[]? After = null, bool IsRepeated = false, uint Id = 0, string Shape = "", TableLayout? Layout = null)
{
    public const string Prefix = "snapshot ";

    /// <summary>Null unless a requested snapshot is in progress.</summary>
    public IncrementalPosition? Incremental { get; init; }

    public static SnapshotPosition Parse(string? text) =>
        text is null ? new() : JsonSerializer.Deserialize<SnapshotPosition>(text, JsonText.Options)!;

    public override string ToString() => JsonSerializer.Serialize(this, JsonText.Options);
}

/// <param name="After">The last key that an incremental snapshot has emitted.</param>
/// <param name="Order">The key columns that <paramref name="After"/> refers to.</param>
internal sealed record IncrementalPosition(string[]? After = null, string Order = "");

/// <summary>The offsets of a run, and the batch that will store their changes.</summary>
internal sealed class SourceProgress(IReadOnlyDictionary<string, string> stored)
{
    private readonly Dictionary<string, string> _offsets = stored.ToDictionary();
    private readonly Dictionary<string, SnapshotPosition> _snapshots = [];

    public SourceBatch Batch { get; private set; } = new();

    /// <summary>Null until the capture has a starting point.</summary>
    public ChangePosition? Next { get; set; } = ChangePosition.Read(stored);

    public bool HasMoved => Batch.Positions.Count > 0 || Next?.ToString() != this[ChangePosition.Name];

    public string? this[string name]
    {
        get => _offsets.GetValueOrDefault(name);
        set
        {
            if (this[name] != value) Batch.Positions[name] = value;
            if (value is null) _offsets.Remove(name);
            else _offsets[name] = value;
        }
    }

    public SnapshotPosition this[SourceTable table]
    {
        get => _snapshots.GetValueOrDefault(table.ToString())
            ?? (_snapshots[table.ToString()] = SnapshotPosition.Parse(this[SnapshotPosition.Prefix + table]));
        set => this[SnapshotPosition.Prefix + table] = (_snapshots[table.ToString()] = value).ToString();
    }

    /// <summary>Deletes the offsets with a prefix, except those of the given names.</summary>
    public void Retain(string prefix, IEnumerable<string> names)
    {
        var all = _offsets.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal));
        foreach (var name in all.Except(names.Select(name => prefix + name)).ToList()) this[name] = null;
        _snapshots.Clear();
    }

    public SourceBatch TakeBatch()
    {
        this[ChangePosition.Name] = Next?.ToString();
        (var batch, Batch) = (Batch, new());
        return batch;
    }
}
