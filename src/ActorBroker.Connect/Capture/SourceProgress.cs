using System.Text.RegularExpressions;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>The progress of a table's snapshot.</summary>
/// <param name="Id">The table's ID when its rows were read. <paramref name="Shape"/>, its column names and types, and
/// <paramref name="Layout"/> are from the same moment.</param>
/// <param name="After">The last key that is in the topic; null before the first chunk and after the last.</param>
/// <param name="IsRepeated">Whether an earlier snapshot has already written rows that this one writes again.</param>
internal sealed partial record SnapshotPosition(
    bool IsDone = false, string[]? After = null, bool IsRepeated = false, uint Id = 0, string Shape = "", TableLayout? Layout = null)
{
    /// <summary>The shape of a table that is known only from its topic, and so by its escaped name.</summary>
    public const string UnknownShape = "unknown";

    /// <summary>By table.</summary>
    public static readonly StateFamily<SnapshotPosition> All = SourceState.Snapshots.As(StateJson.Of(() => new SnapshotPosition()));

    /// <summary>How releases before 1.5.0 store a requested snapshot of PostgreSQL that is in progress. Null once it is migrated.</summary>
    public IncrementalPosition? Incremental { get; init; }

    /// <summary>The topic has rows that a snapshot would not overwrite, so the next one begins with a truncate event.</summary>
    public bool IsStale { get; init; }

    /// <summary>The position from which the whole table is read again.</summary>
    public SnapshotPosition Repeated() => this with { IsDone = false, IsRepeated = IsRepeated || IsDone, After = null };

    /// <summary>The names in the <see cref="Shape"/>.</summary>
    public IEnumerable<string> ColumnNames() => NameInShape().Matches(Shape).Select(match => match.Groups[1].Value);

    [GeneratedRegex(@"(.+?):\d+(?:\(\d+\))?(?: |$)")]
    private static partial Regex NameInShape();
}

/// <param name="After">The last key that an incremental snapshot has emitted.</param>
/// <param name="Order">The key columns that <paramref name="After"/> refers to.</param>
internal sealed record IncrementalPosition(string[]? After = null, string Order = "");

/// <summary>The state of a database source's run. It keeps at hand what each change needs.</summary>
internal class SourceProgress(StateView stored) : SourceState(stored)
{
    private readonly Dictionary<string, SnapshotPosition> _snapshots = [];
    private readonly HashSet<Loss> _losses = [.. stored.KeysOf(KnownLosses.All)];

    public IEnumerable<Loss> Losses => _losses;

    /// <summary>Returns the same object until the position is set again, which tells a snapshot whether its chunk still applies.</summary>
    public SnapshotPosition this[SourceTable table]
    {
        get => _snapshots.GetValueOrDefault(table.ToString()) ?? (_snapshots[table.ToString()] = this[SnapshotPosition.All[table]]);
        set => _snapshots[table.ToString()] = this[SnapshotPosition.All[table]] = value;
    }

    internal override void Write(string name, string? text)
    {
        base.Write(name, text);
        if (SnapshotPosition.All.TryParse(name, out var table)) _snapshots.Remove(table);
        if (!KnownLosses.All.TryParse(name, out var loss)) return;
        if (text is null) _losses.Remove(loss);
        else _losses.Add(loss);
    }
}
