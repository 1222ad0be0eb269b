using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The change stream of a database.</summary>
internal sealed class OplogStream(MongoConnection mongo, MongoSettings settings) : IAsyncDisposable
{
    private const string Before = "fullDocumentBeforeChange", After = "fullDocument";
    private const int HistoryLost = 286, TokenNotFound = 280, TimeLimitExceeded = 50, PageEvents = 5000;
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

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10), CloseTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromSeconds(3);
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
    public async Task<ulong?> PeekAsync(StreamPosition position, CancellationToken ct, TimeSpan? timeout = null)
    {
        var command = Open(position, 1, new("clusterTime", 1));
        command["maxTimeMS"] = (long)(timeout ?? ProbeTimeout).TotalMilliseconds;
        try
        {
            using var session = await mongo.Client.StartSessionAsync(new() { CausalConsistency = false }, ct);
            var page = await SendAsync(session, command, ct);
            await mongo.CloseCursorAsync(session, Namespace, page.Cursor, ct);
            return page.Documents is [var first] ? new ChangeEvent(first).Time : 0;
        }
        catch (MongoExecutionTimeoutException late) when (late.Code == TimeLimitExceeded)
        {
            return null;
        }
    }

    /// <summary>Finds the last wanted event up to a time, without which a restore right after the first snapshot would not be noticed.
    /// A change stream only reads forwards, so this steps back further and further, and then bisects.</summary>
    /// <returns>0 if there is none, or an earlier event if the search takes too long.</returns>
    public async Task<ulong> FindLastEventAsync(ulong until, TimeProvider clock, CancellationToken ct)
    {
        var (last, startedAt) = (0UL, clock.GetTimestamp());
        for (ulong low = 1, high = until, step = 0; low <= high && clock.GetElapsedTime(startedAt) < SearchTimeMax;)
        {
            var from = high - Math.Min(step, (high - low) / 2);
            step = Math.Min(step + 1, ulong.MaxValue / 8) * 8;
            try
            {
                if (await PeekAsync(new(from), ct, SearchTimeMax) is not { } found) break;
                if (found == 0 || found > until) high = from - 1;
                else (last, low) = (found, found + 1);
            }
            catch (LostChangesException)
            {
                low = from + 1;
            }
        }

        return last;
    }

    /// <summary>Refuses a server that lacks the last event that was read. A resume token between events is accepted by any
    /// server.</summary>
    public async Task CheckHistoryAsync(StreamPosition position, CancellationToken ct)
    {
        ulong? found;
        try
        {
            found = position.LastEvent == 0 ? null : await PeekAsync(new(position.LastEvent, position.LastEvent), ct);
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
