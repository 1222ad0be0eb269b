using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Scan;

/// <summary>A piece of work, after which its changes are committed.</summary>
/// <param name="Rows">What it counts for the throttle.</param>
/// <param name="HasWaitingRows">More rows of its statement have been read, which no newer rows of the table must overtake.</param>
internal readonly record struct ScanStep(int Rows, bool HasWaitingRows = false);

/// <summary>One scan of a table: publishes the rows that differ, and then the deletion of the keys that are gone. A scan that fails
/// never gets to its deletes.</summary>
/// <param name="cursor">Null if the rows that the cursor has missed are not counted.</param>
internal sealed class FullScan(
    ChangeCapture capture, ScanSettings settings, TableReader reader, RowPublisher publisher, CursorWindow? cursor)
{
    /// <summary>In a table of a few rows, most of them are deleted on any day.</summary>
    private const int HeldDeletesMin = 10;
    private readonly ScannedTable _table = publisher.Table!;

    /// <summary>Why the topic cannot equal the table, although the scan went through; or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>The first keys that it has read twice.</summary>
    public List<byte[]> Repeated { get; } = [];

    /// <summary>Those of the previous scan.</summary>
    public List<byte[]> RepeatedBefore { get; init; } = [];

    /// <summary>Whether it has read the whole table.</summary>
    public bool HasReadAll { get; private set; }

    /// <param name="confirmsPrevious">The previous scan has read the whole table, but failed to look keys up, as when an old key no
    /// longer fits its column. This scan replaces those lookups.</param>
    public async IAsyncEnumerable<ScanStep> RunAsync(bool confirmsPrevious, [EnumeratorCancellation] CancellationToken ct)
    {
        var rowsBefore = publisher.Rows.Count;
        publisher.Rows.BeginScan(keepsSeen: confirmsPrevious);
        await foreach (var chunk in reader.ReadAllAsync(ct))
        {
            chunk.Rows.ForEach(Compare);
            yield return new(chunk.Rows.Count, HasWaitingRows: !chunk.IsLast);
        }

        HasReadAll = true;
        await foreach (var step in CheckRepeatedAsync(ct)) yield return step;
        var hasWork = MayDelete(rowsBefore) && (publisher.Rows.UnseenCount > 0 || publisher.Rows.HasObsolete);
        for (byte[]? after = hasWork ? [] : null; after is not null;)
        {
            Check.That(HasReadAll && !capture.Alarms.Has(_table.Source, LossCause.Deletes));

            // A database may miss a row that moves during a scan, so each key is looked up before its deletion is published.
            var unseen = publisher.Rows.NextUnseen(ref after, settings.RangeRows);
            List<byte[]> candidates = confirmsPrevious ? [] : [.. unseen.Where(each => !each.IsObsolete).Select(each => each.Key)];
            await foreach (var step in LookUpAsync(candidates, publisher.PublishFound, ct)) yield return step;
            await reader.RequireAllRowsAsync(ct);
            foreach (var (key, isObsolete) in unseen) publisher.DeleteUnseen(key, isObsolete);
            yield return new(Rows: 0);
        }

        if (publisher.Rows.UnseenCount == 0) publisher.Position = publisher.Position with { Held = 0, HeldOf = 0 };
        capture.Progress[_table.Source] = capture.Progress[_table.Source] with { IsDone = true };
    }

    private void Compare(string?[] row)
    {
        var key = publisher.Hasher.KeyOf(row);
        if (key.IsEmpty)
        {
            Problem ??= $"{_table} has rows with NULL in the key {_table.KeyNames}: correct them, or choose other columns with "
                + $"the setting key.{_table}";
            return;
        }

        var verdict = publisher.Publish(row, key, isScan: true);
        if (verdict == RowVerdict.Repeated && Repeated.Count < reader.Statements.KeysPerLookup) Repeated.Add(key.ToArray());
        if (verdict is RowVerdict.New or RowVerdict.Changed && cursor?.Misses(row[_table.CursorIndex]) == true)
        {
            publisher.Position = publisher.Position with { Repaired = publisher.Position.Repaired + 1 };
        }
    }

    /// <summary>Tells a row that has moved during the scan from a key that is not unique. Only a key's first row is published, because the
    /// rows would otherwise replace each other with every scan.</summary>
    private async IAsyncEnumerable<ScanStep> CheckRepeatedAsync([EnumeratorCancellation] CancellationToken ct)
    {
        // A lookup finds only one of two keys that have the same text and different types, such as 1 and '1' in SQLite.
        var duplicate = Repeated.IntersectBy(RepeatedBefore.Select(Convert.ToHexString), Convert.ToHexString).FirstOrDefault();
        HashSet<string> found = [];
        await foreach (var step in LookUpAsync(Repeated, Count, ct)) yield return step;
        if (duplicate is null) yield break;
        var values = MessageFormat.Shorten(string.Join(", ", RowHasher.PartsOf(duplicate)), 100);
        Problem ??= $"{_table} has several rows with {values} in the key {_table.KeyNames}, and its topic has only one of them: "
            + $"name unique columns in the setting key.{_table}";

        void Count(string?[] row)
        {
            if (publisher.Hasher.KeyOf(row) is [_, ..] key && !found.Add(Convert.ToHexString(key))) duplicate ??= key.ToArray();
        }
    }

    /// <summary>Reads the rows that have these keys now.</summary>
    private async IAsyncEnumerable<ScanStep> LookUpAsync(
        List<byte[]> keys, Action<string?[]> onRow, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var group in keys.Chunk(reader.Statements.KeysPerLookup))
        {
            await foreach (var chunk in reader.ReadAsync(reader.Statements.Lookup([.. group.Select(key => RowHasher.PartsOf(key))]), ct))
            {
                chunk.Rows.ForEach(onRow);
                yield return new(chunk.IsLast ? Math.Max(group.Length, chunk.Rows.Count) : chunk.Rows.Count, !chunk.IsLast);
            }
        }
    }

    /// <summary>Holds the deletes back if they are too many. The operator's consent covers as many as were held.</summary>
    private bool MayDelete(long rowsBefore)
    {
        var (alarm, consent) = (KnownLosses.Of(LossCause.Deletes, $"{_table}"), KnownLosses.AcceptedDeletes[$"{_table}"]);
        var (position, missing, isHeld) = (publisher.Position, publisher.Rows.UnseenCount, capture.Progress.Has(alarm));

        // Rows that were inserted while the deletes waited must not make those look harmless.
        var total = isHeld ? Math.Max(missing, Math.Min(rowsBefore, position.HeldOf)) : Math.Max(missing, rowsBefore);
        var accepted = !isHeld && capture.Progress[consent] == true ? position.Held : 0;
        var excess = missing - accepted;
        if (excess < HeldDeletesMin || excess * 100 <= (total - accepted) * settings.DeletesMaxPercent)
        {
            if (isHeld) (capture.Progress[alarm], capture.Progress[consent]) = (null, null);
            return true;
        }

        (publisher.Position, capture.Progress[consent]) = (position with { Held = missing, HeldOf = total }, false);
        capture.Progress[alarm] = $"{_table} lacks {missing} of its {total} rows, so their deletes wait, in case that is a mistake. "
            + $"To publish them, run {KnownLosses.AcceptCommand(capture.Context.Name, $"{_table}")}, or set deletes-max-percent=100";
        return false;
    }
}
