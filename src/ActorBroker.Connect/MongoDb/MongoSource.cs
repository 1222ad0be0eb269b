using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Captures the documents of a database's collections, and their changes.</summary>
internal sealed class MongoSource : DatabaseSource<MongoSettings>, IVerifiable
{
    private static readonly StateEntry<string?> Database = new("database", StateFormat.Text),
        ServerProcess = new("server-process", StateFormat.Text);

    /// <summary>MongoDB 6.0, whose change streams first have old documents and collection UUIDs.</summary>
    private const int WireVersionMin = 17, SampleSize = 1000;
    private static readonly TimeSpan MajorityTimeout = TimeSpan.FromMinutes(2), MajorityPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MeasurementTimeout = TimeSpan.FromSeconds(10);
    private readonly MongoConnection _mongo;
    private SourceProgress? _lastAttempt;

    public MongoSource(ConnectorContext context)
        : this(context, new(context, "from"))
    {
    }

    private MongoSource(ConnectorContext context, MongoConnection mongo)
        : base(context, new(context.Settings, mongo.DatabaseName)) => _mongo = mongo;

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var (capture, stored) = (Open(positions), positions[StreamPosition.Entry]);
        using var records = capture.Records;
        ThrowIfKeysChanged(capture.Progress, stored is not null);
        KeepRefusedFields(capture);
        var primary = await CheckServerAsync(ct);
        var now = StreamPosition.LastWriteOf(primary, isMajority: true);
        var position = stored ?? new(now) { Start = now };
        var listed = await ListAsync(ct);
        var listedAt = await AwaitMajorityAsync(primary, ct);
        await using var stream = OpenStream();
        if (stored is not null) await stream.CheckHistoryAsync(position, timeout: null, ct);
        else position = position with { LastEvent = await stream.FindLastEventAsync(now, Context.Clock, ct) };
        var collections = new CapturedCollections(capture, Settings);
        var replaced = await PlanAsync(capture, collections, listed, position, ct);
        RaiseIfPossiblyRestored(capture, collections, position, primary);
        ScheduleRequests(capture, collections, isFirstStart: stored is null);
        await collections.CheckPartitionsAsync(ct);
        var images = new ImageDemand(_mongo, Settings, capture.Progress);
        await images.ReviewAsync(position, ct);
        var changes = new MongoCapture(capture, collections, new(_mongo), stream, images, position)
        {
            Replaced = replaced,
            ListedAt = listedAt,
        };
        await foreach (var batch in BatchReadAhead.ReadAsync(changes.ReadAsync(CancellationToken.None), ct)) yield return batch;
    }

    /// <summary>The age of the oldest change that is not published. Asking for it also finds a lost position while the connector is
    /// paused.</summary>
    protected override async Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct)
    {
        if (positions[StreamPosition.Entry] is not { } position) return null;
        var now = (await _mongo.HelloAsync(ct))["localTime"].AsBsonDateTime.MillisecondsSinceEpoch / 1000;
        await using var stream = OpenStream();
        var next = await stream.PeekAsync(position.ForLag(), MeasurementTimeout, ct) ?? position.Through;
        return new(next == 0 ? 0 : Math.Max(0, now - (long)(next >> 32)), "seconds", SourceAlarms.Read(positions));
    }

    public async IAsyncEnumerable<VerifyResult> VerifyAsync(
        VerifyContext context, CommonSettings common, [EnumeratorCancellation] CancellationToken ct)
    {
        var capture = Open(await context.AwaitOffsetsAsync(context.Connector, "start", each => each.Has(StreamPosition.Entry), ct));
        using var records = capture.Records;
        await foreach (var result in new MongoVerifier(capture, Settings, _mongo, context, common).RunAsync(ct)) yield return result;
    }

    internal override async Task CheckPositionAsync(StateView offsets, CancellationToken ct)
    {
        if (offsets[StreamPosition.Entry] is not { } position) return;
        await AwaitMajorityAsync(await CheckServerAsync(ct), ct);
        await using var stream = OpenStream();
        await stream.CheckHistoryAsync(position, MeasurementTimeout, ct);
    }

    protected override ValueTask CloseAsync()
    {
        _mongo.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Without a last event, the server's history cannot be checked. But only a new process can have restored files.</summary>
    private static void RaiseIfPossiblyRestored(
        ChangeCapture capture, CapturedCollections collections, StreamPosition position, BsonDocument primary)
    {
        var process = position.LastEvent == 0 ? $"{primary["topologyVersion"]["processId"]}" : null;
        if (process is not null && capture.Progress[ServerProcess] is { } previous && previous != process)
        {
            capture.Alarms.RaiseForAll(collections.All.Select(each => each.Table), LossCause.Restore,
                "MongoDB restarted or failed over before their first change, and may have been restored");
        }

        capture.Progress[ServerProcess] = process;
    }

    private ChangeCapture Open(StateView offsets) =>
        new(Context, Settings, new(Context, Settings, new MongoDialect()), new(offsets));

    private OplogStream OpenStream() => new(_mongo, Settings);

    /// <summary>Only the discarded batch has the types that the registry refused, and a collection stays out until those fit.</summary>
    private void KeepRefusedFields(ChangeCapture capture)
    {
        foreach (var fields in capture.Admission.Failed.Select(table => CollectionLayout.All[table]))
        {
            capture.Progress[fields] = _lastAttempt![fields];
        }

        _lastAttempt = capture.Progress;
    }

    private void ThrowIfKeysChanged(SourceProgress progress, bool hasStarted)
    {
        ChangeCapture.ThrowIfEncodingChanged(Context.Name, Settings, progress, hasStarted);
        if ((progress[Database] ??= Settings.Database) != Settings.Database)
        {
            throw new ConnectorException(
                $"the connector has read the database {progress[Database]}: create another for {Settings.Database}");
        }
    }

    private async Task<BsonDocument> CheckServerAsync(CancellationToken ct)
    {
        var hello = await _mongo.HelloAsync(ct);
        var problem = hello.GetValue("msg", "") == "isdbgrid" ? "this is a sharded cluster, and the connector reads only replica sets"
            : hello.Contains("isreplicaset") ? "MongoDB's replica set has no configuration yet: run rs.initiate()"
            : !hello.Contains("setName")
                ? "MongoDB has change streams only as a replica set, which may have one member: restart mongod with --replSet rs0, "
                    + "and run rs.initiate()"
            : hello["maxWireVersion"].ToInt32() < WireVersionMin ? "the connector needs MongoDB 6.0 or later"
            : !hello["isWritablePrimary"].ToBoolean() ? "the server is not the primary: remove directConnection from the setting from"
            : null;
        return problem is null ? hello : throw new ConnectorException(problem);
    }

    private async Task<Dictionary<string, BsonDocument>> ListAsync(CancellationToken ct)
    {
        try
        {
            return (await _mongo.ListAsync(null, ct)).ToDictionary(each => each["name"].AsString);
        }
        catch (MongoCommandException denied) when (denied.Code == MongoConnection.Unauthorized)
        {
            throw _mongo.Denied("read");
        }
    }

    /// <summary>Waits until no failover can undo what the primary has shown. The list of collections includes uncommitted changes, and the
    /// change stream of a new primary lacks the latest events until a write of its own is committed.</summary>
    /// <param name="primary">Its reply to <c>hello</c>, from before the other requests.</param>
    /// <returns>The time of its last write.</returns>
    private async Task<ulong> AwaitMajorityAsync(BsonDocument primary, CancellationToken ct)
    {
        var (hello, startedAt) = (await _mongo.HelloAsync(ct), Context.Clock.GetTimestamp());
        var time = StreamPosition.LastWriteOf(hello, isMajority: false);
        for (; hello.GetValue("electionId", null) == primary.GetValue("electionId", null); hello = await _mongo.HelloAsync(ct))
        {
            if (StreamPosition.LastWriteOf(hello, isMajority: true) >= time) return time;
            if (Context.Clock.GetElapsedTime(startedAt) > MajorityTimeout)
            {
                throw new ConnectorException($"MongoDB has not replicated its writes to a majority in {MajorityTimeout.TotalMinutes} "
                    + "minutes, and change streams wait for that: see rs.status() for members that are down or behind");
            }

            await Task.Delay(MajorityPollInterval, Context.Clock, ct);
        }

        throw new ConnectorException("MongoDB has elected another primary while the connector started");
    }

    /// <summary>Compares the database's collections with the settings and the offsets.</summary>
    /// <returns>See <see cref="MongoCapture.Replaced"/>.</returns>
    private async Task<HashSet<string>> PlanAsync(
        ChangeCapture capture, CapturedCollections collections, Dictionary<string, BsonDocument> listed, StreamPosition position,
        CancellationToken ct)
    {
        var (progress, stored) = (capture.Progress, collections.Stored.ToHashSet());
        var uuids = listed.Where(each => each.Value["type"] == "collection")
            .ToDictionary(each => each.Key, each => MongoConnection.IdOf(each.Value));
        if (Settings.Named.FirstOrDefault(name => !stored.Union(uuids.Keys).Any(each => Settings.Matches(name, each))) is { } missing)
        {
            throw new ConnectorException(listed.Keys.Any(each => Settings.Matches(missing, each))
                ? $"{missing} is a view or a time series, which have no change stream"
                : $"the database {Settings.Database} has no collection {missing}: create it, or name it with a wildcard");
        }

        HashSet<string> replaced = [];
        await collections.CheckRefusedAsync(ct);
        foreach (var name in stored.Order(StringComparer.Ordinal).Union(uuids.Keys.Order(StringComparer.Ordinal)))
        {
            var (table, layout) = (new SourceTable(1, Settings.Database, name), collections.Find(name, isEmpty: false));
            var (uuid, uuidOffset) = (uuids.GetValueOrDefault(name), CapturedCollections.Uuids[table]);
            if (layout is null)
            {
                // Its changes are no longer published, so if it is selected again, its topic has outdated rows.
                if (stored.Contains(name))
                {
                    progress[table] = progress[table] with { IsStale = true, IsDone = false, After = null };
                    progress[uuidOffset] = null;
                    capture.Alarms.Clear(table);
                }

                continue;
            }

            if ((progress[uuidOffset] ??= uuid) != uuid) replaced.Add(name);
            if (stored.Contains(name)) continue;

            // Types that are known before the first record need not be widened.
            var sample = await new CollectionReader(_mongo).ChunkAsync(name, null, SampleSize, position.ReadTime(), ct);
            foreach (var document in sample.Documents) collections.Fit(layout, document);
        }

        collections.Decide();
        await FindDroppedAsync(capture, collections, ct);
        return replaced;
    }

    /// <summary>Adds the collections that no longer exist, but whose topics have rows from before a reset. Each counts as empty.</summary>
    private async Task FindDroppedAsync(ChangeCapture capture, CapturedCollections collections, CancellationToken ct)
    {
        var (progress, database) = (capture.Progress, RouteTemplate.Escape($"{Settings.Database}."));
        progress.KeysOf(WrittenTopics.Inherited.Within($"{Context.Name}.{database}")).ForEach(name => collections.AddDropped(name));
        if (progress.Has(StreamPosition.Entry)) return;

        // Such a topic may be another program's, so only the user can have it truncated.
        var unrecorded = await PreviouslyCapturedTables
            .FindTablesAsync(capture, name => name.StartsWith(database, StringComparison.Ordinal), ct);
        foreach (var name in unrecorded)
        {
            if (collections.AddDropped(name[database.Length..]) is not { } table) continue;
            progress[table] = progress[table] with { IsStale = false };
            capture.Alarms.Raise(table, LossCause.Reset, "its topic has records, and the collection does not exist");
        }
    }

    private void ScheduleRequests(ChangeCapture capture, CapturedCollections collections, bool isFirstStart)
    {
        var progress = capture.Progress;
        foreach (var pattern in capture.TakeSnapshotRequests(isFirstStart))
        {
            SourceTable[] tables = [.. collections.All.Select(each => each.Table).Where(table => Settings.Matches(pattern, table.Name))];
            var isLeftOut = capture.Admission.LeftOut.Exists(table => Settings.Matches(pattern, table[(Settings.Database.Length + 1)..]));
            if (tables is [] && !isLeftOut) throw new ConnectorException($"{pattern} is not a collection that the connector captures");
            foreach (var table in tables)
            {
                collections.Reread(table);
                if (capture.Alarms.HasLoss(table)) progress[table] = progress[table] with { IsStale = true };
            }
        }
    }
}
