using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The change stream of a database.</summary>
internal sealed class OplogStream(MongoConnection mongo, MongoSettings settings) : IAsyncDisposable
{
    private const string Before = "fullDocumentBeforeChange", After = "fullDocument";
    private const int HistoryLost = 286, TokenNotFound = 280, TimeLimitExceeded = 50, PageEvents = 5000, SearchEvents = 100;
    private const string Namespace = "$cmd.aggregate";

    /// <summary>An event above 16 MiB ends the stream for good. So this drops the description of an update, then the old document if both
    /// are too large, and then the new one, which is looked up instead.</summary>
    private static readonly BsonDocument Projection = BsonDocument.Parse($$"""
        { operationType: 1, clusterTime: 1, wallTime: 1, ns: 1, to: 1, documentKey: 1, collectionUUID: 1,
          "operationDescription.changeStreamPreAndPostImages": 1,
          {{After}}: { $cond: [{ $gt: [{ $bsonSize: "${{After}}" }, 15000000] }, "$$REMOVE", "${{After}}"] } }
        """);

    private static readonly BsonDocument ProjectionWithImages = new BsonDocument(Projection).AddRange(BsonDocument.Parse($$"""
        { {{Before}}: { $cond: [
            { $and: ["${{Before}}", { $gt: [{ $sum: [{ $bsonSize: "${{After}}" }, { $bsonSize: "${{Before}}" }] }, 15000000] }] },
            true, "${{Before}}"] } }
        """));

    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2), SearchTimeMax = TimeSpan.FromSeconds(3);
    private IClientSessionHandle? _session;
    private long _cursor;
    private bool _hasImages;
    private Task<CursorPage>? _ahead;

    /// <summary>Returns the next events. The first call opens the stream, and so does one after the database was dropped or with another
    /// value of <paramref name="hasImages"/>.</summary>
    public async Task<CursorPage> NextAsync(StreamPosition position, bool hasImages, TimeSpan wait, CancellationToken ct)
    {
        if (hasImages != _hasImages) await DisposeAsync();
        _hasImages = hasImages;
        _session ??= await mongo.Client.StartSessionAsync(new() { CausalConsistency = false }, ct);
        var projection = hasImages ? ProjectionWithImages : Projection;
        var page = await (_ahead ?? SendAsync(_session, _cursor == 0 ? Open(position, PageEvents, projection) : More(wait), ct));
        _cursor = page.Cursor;

        // In a backlog, the server prepares the next page while this one is published. Otherwise that would only make the page smaller.
        _ahead = _cursor != 0 && page.Documents.Length >= PageEvents / 2 ? SendAsync(_session, More(wait), ct) : null;
        return page;
    }

    /// <summary>The time of the first wanted event after a position; 0 if there is none, and null if the search takes too long.</summary>
    /// <exception cref="LostChangesException">The oplog no longer reaches back to the position.</exception>
    public async Task<ulong?> PeekAsync(StreamPosition position, TimeSpan? timeout, CancellationToken ct) =>
        (await ReadTimesAsync(position, 1, timeout, ct))?.FirstOrDefault();

    /// <summary>Finds the last wanted event up to a time, which lets <see cref="CheckHistoryAsync"/> notice a restore right after the first
    /// snapshot. A change stream only reads forwards, so this steps back further and further, and then bisects.</summary>
    /// <returns>0 if the oplog has none, or if the search takes too long.</returns>
    public async Task<ulong> FindLastEventAsync(ulong until, TimeProvider clock, CancellationToken ct)
    {
        const ulong Second = 1UL << 32;
        var (last, isConfirming, startedAt) = (0UL, false, clock.GetTimestamp());
        for (ulong low = 1, high = until, step = Second; low <= high; step = Math.Min(step, ulong.MaxValue / 4) * 4)
        {
            if (clock.GetElapsedTime(startedAt) >= SearchTimeMax) return 0;
            var from = isConfirming ? low : high - Math.Min(step, (high - low) / 2);
            try
            {
                if (await ReadTimesAsync(new(from), SearchEvents, SearchTimeMax, ct) is not { } times) return 0;
                var found = times.LastOrDefault(time => time <= until);
                if (found == 0) high = from - 1;
                else (last, low) = (found, found + 1);

                // A short page ends at the last event, or at a drop of the database. One more probe tells which.
                isConfirming = found != 0 && times.Length < SearchEvents;
            }
            catch (LostChangesException)
            {
                (low, isConfirming) = (from + 1, false);
            }
        }

        return last;
    }

    /// <summary>Refuses a server that lacks the last event that was read. A resume token between events is accepted by any
    /// server.</summary>
    /// <param name="timeout">The check passes after this time, so it must be null if the stream is read next.</param>
    public async Task CheckHistoryAsync(StreamPosition position, TimeSpan? timeout, CancellationToken ct)
    {
        ulong? found;
        try
        {
            found = position.LastEvent == 0 ? null : await PeekAsync(new(position.LastEvent, position.LastEvent), timeout, ct);
        }
        catch (LostChangesException aged) when (aged.InnerException is MongoCommandException { Code: HistoryLost })
        {
            return;
        }

        if (found is null || found == position.LastEvent) return;
        throw new LostChangesException(
            "the server lacks a change that was read: it is a different server, or was restored to an earlier state");
    }

    public async ValueTask DisposeAsync()
    {
        if (_session is null) return;
        if (_ahead is not null) await Task.WhenAny(_ahead);
        using var limit = new CancellationTokenSource(CloseTimeout, TimeProvider.System);

        // The server drops an abandoned cursor by itself, only later.
        await mongo.CloseCursorAsync(_session, Namespace, _cursor, limit.Token).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _session.Dispose();
        (_session, _cursor, _ahead) = (null, 0, null);
    }

    /// <summary>The times of the first wanted events after a position, or null after the timeout.</summary>
    private async Task<ulong[]?> ReadTimesAsync(StreamPosition position, int count, TimeSpan? timeout, CancellationToken ct)
    {
        var command = Open(position, count, new("clusterTime", 1));
        if (timeout is { } limit) command["maxTimeMS"] = (long)limit.TotalMilliseconds;
        try
        {
            using var session = await mongo.Client.StartSessionAsync(new() { CausalConsistency = false }, ct);
            var page = await SendAsync(session, command, ct);
            await mongo.CloseCursorAsync(session, Namespace, page.Cursor, ct);
            return [.. page.Documents.Select(each => new ChangeEvent(each).Time)];
        }
        catch (MongoExecutionTimeoutException late) when (late.Code == TimeLimitExceeded && timeout is not null)
        {
            return null;
        }
    }

    private BsonDocument More(TimeSpan wait) => new()
    {
        { "getMore", _cursor }, { "collection", Namespace }, { "batchSize", PageEvents }, { "maxTimeMS", (long)wait.TotalMilliseconds },
    };

    private BsonDocument Open(StreamPosition position, int count, BsonDocument projection)
    {
        BsonDocument options = new()
        {
            { After, "whenAvailable", projection.Contains(Before) }, { Before, "whenAvailable", projection.Contains(Before) },
            { "showExpandedEvents", true },
            position.Token is { } token
                ? new BsonElement("startAfter", BsonDocument.Parse(token))
                : new BsonElement("startAtOperationTime", new BsonTimestamp((long)position.Through)),
        };

        // The last event is let through, because it may belong to a collection that the settings no longer select.
        BsonArray wanted =
        [
            .. CollectionFilters(),
            new BsonDocument("operationType", new BsonDocument("$in", new BsonArray { "rename", "dropDatabase", "invalidate" })),
            new BsonDocument("clusterTime", new BsonTimestamp((long)position.LastEvent)),
        ];
        BsonArray stages =
        [
            new BsonDocument("$changeStream", options), new BsonDocument("$match", new BsonDocument("$or", wanted)),
            new BsonDocument("$project", projection),
        ];
        return new() { { "aggregate", 1 }, { "pipeline", stages }, { "cursor", new BsonDocument("batchSize", count) } };
    }

    /// <summary>The server rewrites these conditions for the oplog if it can. A rewritten regular expression costs more for each entry than
    /// the whole event, so a range that matches nothing, and that the server cannot rewrite, keeps the conditions on the events.</summary>
    private BsonDocument[] CollectionFilters() => settings.ExactNames is { } names
        ? [new("ns.coll", new BsonDocument("$in", new BsonArray(names)))]
        : [new("ns.coll", new BsonRegularExpression(settings.Expression, "")), new("ns.coll", new BsonDocument("$lt", "\u0001"))];

    private async Task<CursorPage> SendAsync(IClientSessionHandle session, BsonDocument command, CancellationToken ct)
    {
        try
        {
            return await CursorPage.ReadAsync(mongo.Database, session, command, ct);
        }
        catch (MongoCommandException lost) when (lost.Code is HistoryLost or TokenNotFound)
        {
            throw new LostChangesException("MongoDB's oplog no longer has the connector's position "
                + "(db.adminCommand({ replSetResizeOplog: 1, minRetentionHours: 72 }) keeps more)", lost);
        }
        catch (MongoCommandException denied) when (denied.Code == MongoConnection.Unauthorized)
        {
            throw mongo.Denied("read");
        }
    }
}
