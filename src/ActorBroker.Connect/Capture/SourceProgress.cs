using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>The progress of a table's snapshot.</summary>
/// <param name="Id">The table's ID when its rows were read. <paramref name="Shape"/>, its column names and types, and
/// <paramref name="Layout"/> are from the same moment.</param>
/// <param name="After">The last key that is in the topic; null before the first chunk and after the last.</param>
/// <param name="IsRepeated">Whether an earlier snapshot has already written all rows.</param>
internal sealed partial record SnapshotPosition(
    bool IsDone = false, string[]? After = null, bool IsRepeated = false, uint Id = 0, string Shape = "", TableLayout? Layout = null)
{
    public const string Prefix = "snapshot ";

    /// <summary>The shape of a table that is known only from its topic, and so by its escaped name.</summary>
    public const string UnknownShape = "unknown";

    /// <summary>How releases before 1.5.0 store a requested snapshot of PostgreSQL that is in progress.</summary>
    public IncrementalPosition? Incremental { get; init; }

    /// <summary>The topic has rows that a snapshot would not overwrite, so the next one begins with a truncate event.</summary>
    public bool IsStale { get; init; }

    public static SnapshotPosition Parse(string? text) =>
        text is null ? new() : JsonSerializer.Deserialize<SnapshotPosition>(text, JsonText.Options)!;

    /// <summary>The position from which the whole table is read again.</summary>
    public SnapshotPosition Repeated() => this with { IsDone = false, IsRepeated = IsRepeated || IsDone, After = null };

    /// <summary>The names in the <see cref="Shape"/>.</summary>
    public IEnumerable<string> ColumnNames() => NameInShape().Matches(Shape).Select(match => match.Groups[1].Value);

    public override string ToString() => JsonSerializer.Serialize(this, JsonText.Options);

    [GeneratedRegex(@"(.+?):\d+(?:\(\d+\))?(?: |$)")]
    private static partial Regex NameInShape();
}

/// <param name="After">The last key that an incremental snapshot has emitted.</param>
/// <param name="Order">The key columns that <paramref name="After"/> refers to.</param>
internal sealed record IncrementalPosition(string[]? After = null, string Order = "");

/// <summary>The source offsets of a run, and the batch that will store those that have changed.</summary>
internal class SourceProgress(IReadOnlyDictionary<string, string> stored)
{
    private const string Snapshot = SnapshotPosition.Prefix;
    private readonly Dictionary<string, string> _offsets = stored.ToDictionary();
    private readonly Dictionary<string, SnapshotPosition> _snapshots = [];
    private readonly HashSet<string> _losses = [.. stored.Keys.Where(KnownLosses.IsLoss)];

    public SourceBatch Batch { get; private set; } = new();

    /// <summary>The names of the <see cref="KnownLosses"/>.</summary>
    public IEnumerable<string> Losses => _losses;

    public string? this[string name]
    {
        get => _offsets.GetValueOrDefault(name);
        set
        {
            if (this[name] != value) Batch.Positions[name] = value;
            if (name.StartsWith(Snapshot, StringComparison.Ordinal)) _snapshots.Remove(name[Snapshot.Length..]);
            if (value is null) _offsets.Remove(name);
            else _offsets[name] = value;
            if (value is null) _losses.Remove(name);
            else if (KnownLosses.IsLoss(name)) _losses.Add(name);
        }
    }

    /// <summary>Returns the same object until the position is set again, which tells a snapshot whether its chunk still applies.</summary>
    public SnapshotPosition this[SourceTable table]
    {
        get => _snapshots.GetValueOrDefault(table.ToString())
            ?? (_snapshots[table.ToString()] = SnapshotPosition.Parse(this[Snapshot + table]));
        set
        {
            this[Snapshot + table] = value.ToString();
            _snapshots[table.ToString()] = value;
        }
    }

    /// <summary>The offset names that begin with a prefix, without the prefix.</summary>
    public List<string> NamesAfter(string prefix) =>
        [.. _offsets.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..])];

    /// <summary>Deletes the offsets with a prefix, except those of the given names.</summary>
    public void Retain(string prefix, IEnumerable<string> names)
    {
        foreach (var name in NamesAfter(prefix).Except(names)) this[prefix + name] = null;
    }

    public virtual SourceBatch TakeBatch()
    {
        (var batch, Batch) = (Batch, new());

        // A batch ends with a whole event, so the next one may be a little larger.
        Batch.Reserve(batch.Records.Count + (batch.Records.Count / 16));
        return batch;
    }
}
