using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;
using MongoDB.Bson;
using static ActorBroker.Connect.MongoDb.RowDocuments;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Publishes the events of a change stream, and between them the chunks of pending snapshots.</summary>
/// <remarks>A chunk is read as of the stream's position, so it has neither an older state than the topic nor a newer one. The stream
/// keeps moving meanwhile, so the oplog need not cover a whole snapshot.</remarks>
internal sealed class MongoCapture(
    ChangeCapture capture, CapturedCollections collections, CollectionReader reader, OplogStream stream, ImageDemand images,
    StreamPosition position)
{
    private const int ChunkRowsMax = 5000, SliceEvents = 2000;
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(250), NoWait = TimeSpan.FromMilliseconds(1);

    /// <summary><c>connect verify</c> waits for the stored position, so it is stored soon even without a change.</summary>
    private static readonly TimeSpan StoreIntervalMax = TimeSpan.FromSeconds(1);
    private readonly SourceProgress _progress = capture.Progress;
    private StreamPosition _position = position;

    /// <summary>How many events the run has published, now and at the last chunk.</summary>
    private long _events, _eventsAtChunk;

    /// <summary>A chunk that was requested early. It is outdated if an event has been published since.</summary>
    private (string Collection, string After, long Events, Task<CursorPage> Chunk)? _ahead;

    /// <summary>The collections whose UUID at the start was not the stored one. The stream must explain that by a drop or a rename before
    /// it reaches <see cref="ListedAt"/>.</summary>
    public required HashSet<string> Replaced { get; init; }

    public required ulong ListedAt { get; init; }

    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var (clock, heartbeat) = (capture.Clock, capture.Settings.Heartbeat);
        long storedAt = 0, checkedAt = clock.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var page = await stream.NextAsync(_position, images.IsOn, Pending() is null ? Wait : NoWait, ct);
            var changes = ChangeEvent.AllOf(page);
            if (images.Observe(changes) is { } usable) (changes, page) = (changes[..usable], page with { Token = null });
            for (var (at, count) = (0, SliceEvents); at < changes.Length;)
            {
                var slice = new ArraySegment<ChangeEvent>(changes, at, Math.Min(count, changes.Length - at));
                var isAdded = await TryAddAsync(slice, ct);
                (at, count) = isAdded ? (at + slice.Count, Math.Min(SliceEvents, 2 * count)) : (at, (slice.Count + 1) / 2);
                if (_progress.Batch.IsFull) yield return TakeBatch();
            }

            // After an invalidate event, only its own token opens the next stream.
            if (page.Cursor != 0) _position = _position.After(page);
            if (Replaced.Count > 0 && _position.Through >= ListedAt)
            {
                throw new LostChangesException(
                    $"the collection {Replaced.First()} is not the one that was read: the server is another, or was restored");
            }

            if (collections.HasNew || clock.GetElapsedTime(checkedAt) >= heartbeat)
            {
                await collections.CheckRefusedAsync(ct);
                await collections.CheckPartitionsAsync(ct);
                if (images.IsOn) await images.ReviewAsync(_position, ct);
                checkedAt = clock.GetTimestamp();
            }

            if (Pending() is { } pending) await AddChunkAsync(pending, ct);
            var isDue = isFirst || clock.GetElapsedTime(storedAt) >= (heartbeat < StoreIntervalMax ? heartbeat : StoreIntervalMax);
            if (!isDue && _progress.Batch is { Records.Count: 0, Positions.Count: 0 }) continue;
            yield return TakeBatch();
            storedAt = clock.GetTimestamp();
        }
    }

    /// <summary>The index after the last drop or rename of each collection. A lookup for an earlier event would find the documents of the
    /// collection that has the name now.</summary>
    private static Dictionary<string, int> IndexesAfterEmptying(ArraySegment<ChangeEvent> changes)
    {
        Dictionary<string, int> indexes = [];
        for (var at = 0; at < changes.Count; at++)
        {
            if (changes[at] is not { Operation: "drop" or "rename", Collection: { } name } change) continue;
            indexes[name] = indexes[change.RenamedTo ?? name] = at + 1;
        }

        return indexes;
    }

    private CollectionLayout? Pending() => collections.All.FirstOrDefault(layout => !_progress[layout.Table].IsDone);

    private SourceBatch TakeBatch()
    {
        Check.That(_position.Through >= (_progress[StreamPosition.Entry]?.Through ?? 0));
        _progress[StreamPosition.Entry] = _position;
        return _progress.TakeBatch();
    }

    /// <summary>Looks up the documents that the events lack, with one query for each collection, and adds the events.</summary>
    /// <returns>False, with nothing added, if those documents are too large to be read at once.</returns>
    private async Task<bool> TryAddAsync(ArraySegment<ChangeEvent> changes, CancellationToken ct)
    {
        var last = _position.After(changes[^1], changes.Count);
        var firstLookedUp = IndexesAfterEmptying(changes);
        Dictionary<string, Dictionary<BsonValue, (RawField Id, RawDocument? Document)>> missing = [];
        for (var at = 0; at < changes.Count; at++)
        {
            if (!NeedsLookup(at) || changes[at] is not { Collection: { } name } change || collections.Find(name) is null) continue;
            if (!missing.TryGetValue(name, out var documents)) missing[name] = documents = [];
            documents[change.Id.ToValue()] = (change.Id, null);
        }

        foreach (var (name, documents) in missing)
        {
            RawField[] ids = [.. documents.Values.Select(each => each.Id)];
            if (await reader.LookUpAsync(name, ids, last.LastEvent, ct) is not { } read) return false;
            foreach (var document in read.Documents) documents[document.Id.ToValue()] = (document.Id, document);
        }

        for (var at = 0; at < changes.Count; at++)
        {
            var change = changes[at];
            if (change.Time <= _position.Start) continue;
            Add(change, NeedsLookup(at) ? missing.GetValueOrDefault(change.Collection!)?[change.Id.ToValue()].Document : change.After);
        }

        (_position, _events) = (last, _events + changes.Count);
        return true;

        bool NeedsLookup(int at) =>
            changes[at] is { IsWrite: true, After: null, Collection: { } name } && at >= firstLookedUp.GetValueOrDefault(name);
    }

    private void Add(in ChangeEvent change, RawDocument? after)
    {
        var (origin, operation) = (new ChangeOrigin(change.Time, 0, Transaction: 0, change.TimeMs), change.Operation);

        // Views and time series are created and dropped like collections, but have no writes.
        var layout = change.Collection is not { } name ? null : change.IsWrite ? collections.Find(name) : collections.FindCaptured(name);
        if (operation is "drop" or "rename")
        {
            if (layout is not null) Empty(layout.Table, origin);
            if (change.RenamedTo is not { } target || (layout = collections.Find(target)) is null) return;
            Empty(layout.Table, origin);
            collections.Reread(layout.Table);
        }

        if (layout is null) return;
        if (change.Uuid is { } uuid && !Replaced.Contains(layout.Table.Name)) _progress[layout.Uuid] = uuid;

        // An update whose document is gone is followed by its delete, or by a truncate.
        if (after is null && operation != "delete") return;
        var (before, old) = (change.Before, change.Before ?? (after is null ? change.Id.Alone() : null));
        collections.Fit(layout, old);
        collections.Fit(layout, after);
        var code = after is null ? "d" : operation == "insert" ? "c" : "u";
        if (after is { } replacement && !replacement.Id.HasBytesOf(change.Id) && DeleteOldKey(layout, change, replacement, origin))
        {
            (code, old) = ("c", null);
        }

        capture.Add(new(layout.Table, origin, code, layout.RowOf(old), layout.RowOf(after), HasFullBeforeImage: before is not null));
        if (after is { } document && (document.IsMalformed || before?.IsMalformed == true))
        {
            collections.RejectMalformed(layout.Table, document.Id.ToValue());
        }
        else if (change.IsBeforeOmitted)
        {
            collections.ReportOmittedBefore(layout.Table, change.Id.ToValue());
        }
    }

    /// <summary>A replacement can give a document an equal <c>_id</c> of another type, such as 1.0 for 1. The event has the old
    /// one.</summary>
    /// <returns>False if both give the same record key.</returns>
    private bool DeleteOldKey(CollectionLayout layout, in ChangeEvent change, RawDocument after, in ChangeOrigin origin)
    {
        var old = change.Before ?? change.Id.Alone();
        collections.Fit(layout, old);
        var row = layout.RowOf(old)!;
        if (row[0] == layout.RowOf(after)![0]) return false;
        capture.Add(new(layout.Table, origin, "d", row, HasFullBeforeImage: change.Before is not null));
        return true;
    }

    private void Empty(SourceTable table, in ChangeOrigin origin)
    {
        collections.Empty(table, origin);
        Replaced.Remove(table.Name);
    }

    private async Task AddChunkAsync(CollectionLayout layout, CancellationToken ct)
    {
        var origin = new ChangeOrigin(_position.ReadTime(), 0, Transaction: null, capture.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        var after = _progress[layout.Table].After?[0];
        var chunk = await (_ahead is var (name, key, seen, task) && (name, key, seen) == (layout.Table.Name, after, _events)
            ? task
            : ReadChunkAsync(layout.Table.Name, after, ct));
        var next = chunk is { Cursor: not 0, Documents: [.., var last] }
            ? Convert.ToBase64String(RawField.DocumentOf([(Id, last.Id)]))
            : null;

        // While nothing changes, the next chunk is read during the publication of this one.
        var isQuiet = _events == _eventsAtChunk;
        _ahead = next is not null && isQuiet ? (layout.Table.Name, next, _events, ReadChunkAsync(layout.Table.Name, next, ct)) : null;
        _eventsAtChunk = _events;
        foreach (var document in chunk.Documents) collections.Fit(layout, document);
        var table = layout.Table;
        if (chunk.Documents is not [] && capture.DetectKeyChange(table, origin) && after is not null) return;
        if (after is null)
        {
            if (_progress[table].IsStale) capture.Truncate(layout.ForTruncate, origin);
            _progress[table] = _progress[table] with { IsStale = false };
        }

        foreach (var document in chunk.Documents)
        {
            capture.Add(new(table, origin, "r", After: layout.RowOf(document)));
            if (document.IsMalformed) collections.RejectMalformed(table, document.Id.ToValue());
        }

        // Waiting for an empty chunk would never end while documents with ascending keys are inserted.
        if (next is null) collections.CompleteSnapshot(table);
        else _progress[table] = _progress[table] with { After = [next] };
    }

    /// <param name="after">A document with the last key that was read, as BSON in base64.</param>
    private Task<CursorPage> ReadChunkAsync(string collection, string? after, CancellationToken ct) => reader.ChunkAsync(
        collection, after is null ? null : new RawDocument(Convert.FromBase64String(after), 0).Id,
        Math.Min(capture.Settings.ChunkRows, ChunkRowsMax), _position.ReadTime(), ct);
}
