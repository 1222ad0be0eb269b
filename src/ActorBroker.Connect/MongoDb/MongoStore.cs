using System.Globalization;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Stores;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;
using MongoDB.Bson;
using MongoDB.Driver;
using static ActorBroker.Connect.MongoDb.RowDocuments;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Keeps a collection for each target, with a document for each key.</summary>
/// <remarks>A standalone server has no transactions. There the position is written after the documents, and a batch that was interrupted
/// is applied again.</remarks>
internal sealed class MongoStore(ConnectorContext context) : IKeyedStore
{
    public const string Positions = "actorbroker_positions";

    private const string PositionField = "position", Role = "readWrite";
    private const int NamespaceExists = 48, DuplicateKey = 11000, DocumentBytesMax = 16 * ByteSizes.MiB, TruncateChunk = 2000;

    /// <summary>The codes with which a document is refused: a bad value or name, an invalid or changed <c>_id</c>, a validator, parallel
    /// arrays in an index, its size, a unique index, and invalid coordinates.</summary>
    private static readonly int[] DocumentErrors = [2, 15, 52, 53, 56, 57, 66, 121, 171, 10334, 11000, 16755, 17419, 17420];
    private readonly MongoConnection _mongo = new(context, "to");
    private readonly RowDocuments _documents = new(context.Settings);
    private readonly Dictionary<string, WaitingDocuments> _waiting = [];
    private readonly Dictionary<string, TtlIndexes?> _ttl = [];
    private bool _hasTransactions;

    /// <summary>The limit of a collection's <see cref="WaitingDocuments"/>, because every batch tries them all.</summary>
    public int WaitingMax { get; init; } = 10_000;

    public string Address => context.Settings.Unresolved("to");

    public TopicModes Modes { get; } = new(context);

    public bool TakesOpaqueValues => false;

    public async Task OpenAsync(CancellationToken ct)
    {
        _ttl.Clear();
        var hello = await _mongo.HelloAsync(ct);
        _hasTransactions = hello.Contains("setName") || hello.GetValue("msg", "") == "isdbgrid";
        await CreateAsync(Positions, ct);
        await WithRoleAsync(() => CollectionOf(Positions).DeleteOneAsync(new BsonDocument(Id, "none"), ct));
    }

    public IStoreReader CreateReader() => new MongoStoreReader(_mongo, context);

    public async Task<string> PrepareAsync(string target, string? known, CancellationToken ct)
    {
        if (target is Positions or "" || target.StartsWith("system.", StringComparison.Ordinal) || target.AsSpan().ContainsAny('$', '\0'))
        {
            throw new ConnectorException($"{target} cannot be the name of a collection: give another one with the setting routes.TOPIC");
        }

        if (known is null) await CreateAsync(target, ct);
        var found = await _mongo.ListAsync(target, ct) is [var one] && one["type"] == "collection" ? one : null;
        if (found is not null && !_waiting.ContainsKey(target))
        {
            _waiting[target] = new(CollectionOf(target), CollectionOf(Positions), $"{context.Name}.{context.OffsetsId} {target}")
            {
                HasCollation = found["options"].AsBsonDocument.Contains("collation"),
            };
        }

        if (found is not null && !_ttl.ContainsKey(target)) _ttl[target] = await TtlIndexes.ReadAsync(CollectionOf(target), ct);
        if (found is not null && _ttl[target] is { HasUniqueIndex: true }) _waiting[target].HadUniqueIndex = true;
        var id = found is null ? null : MongoConnection.IdOf(found);
        if (id is not null && (known ?? id) == id) return id;
        throw known is null
            ? new($"{target} is a view or a time series, and has no keys: give another name with the setting routes.TOPIC")
            : new ConnectorException(
                $"the collection {target} lacks what was written to it: it was dropped or replaced",
                new SinkLossException(SinkLoss.Replaced, note => note == StoreSink.Targets[target].Name || LastKeys.IsOf(target, note)));
    }

    public async Task<string?> ReadPositionAsync(TopicPartition partition, CancellationToken ct) =>
        (await CollectionOf(Positions).Find(new BsonDocument(Id, KeyOf(partition))).FirstOrDefaultAsync(ct))?[PositionField].AsString
            is { Length: > 0 } position ? position : null;

    public Task<bool> HasRowsAsync(string target, TopicPartition? partition, CancellationToken ct) => CollectionOf(target)
        .Find(partition is null ? [] : new BsonDocument(Origin, new BsonDocument("$in", new BsonArray { $"{partition}", BsonNull.Value })))
        .AnyAsync(ct);

    public LastKey KeyOf(StoreChange change)
    {
        var id = _documents.IdOf(change);
        return change.Row.Action != RowAction.Upsert ? new(TextOf(id))
            : KeyOf(change.Target, id, () => _documents.DocumentOf(change, id), change.Keeps);
    }

    public async Task<bool> IsEmptiedAsync(string target, LastKey last, CancellationToken ct)
    {
        if (await HasRowsAsync(target, null, ct)) return false;

        // The last document may have expired, or still wait although the key is free now.
        return (await TtlIndexes.ReadAsync(CollectionOf(target), ct))?.ToString() == last.ExpiryRules
            && await WriteWaitingAsync(target, isCheck: false, ct) is null && !await HasRowsAsync(target, null, ct)
            && (last.ExpiresMs ?? long.MaxValue) > (await _mongo.HelloAsync(ct))["localTime"].AsBsonDateTime.MillisecondsSinceEpoch;
    }

    public async Task<LastKey?> FindKeyAsync(string target, TopicPartition partition, CancellationToken ct) =>
        await CollectionOf(target).Aggregate().Sort(new BsonDocument(Id, -1)).Limit(LastKeys.SampleRows)
            .Match(new BsonDocument(Origin, $"{partition}")).FirstOrDefaultAsync(ct) is { } found
            ? KeyOf(target, found[Id], () => found, _ => false)
            : null;

    public async Task<Refusal?> WriteAsync(
        ArraySegment<StoreChange> changes, PositionUpdate position, bool needsWholeRows, CancellationToken ct)
    {
        var refusal = await WriteAsync(changes, position, needsWholeRows, firstWaits: false, ct);
        if (refusal is not { Index: 0, IsDuplicate: true } || !changes[0].Row.IsDatabaseChange) return refusal;
        _waiting[changes[0].Target].HadUniqueIndex = true;
        return await WriteAsync(changes, position, needsWholeRows, firstWaits: true, ct);
    }

    public async Task<RowWait?> WriteWaitingAsync(string target, bool isCheck, CancellationToken ct)
    {
        if (!_waiting.TryGetValue(target, out var waiting)) return null;
        var left = await waiting.WriteAsync(_hasTransactions, ct);
        var (isOverdue, documents) = (isCheck && waiting.Ages.Count(left.Keys), MessageFormat.Count(left.Count, "document"));
        return left.Count == 0 ? null : new(
            $"collection {target} waits with {documents} for the changes that free their keys or unique values",
            $"collection {target} lacks {documents}, because " + (left.ContainsValue(true)
                ? "it has equal keys of another spelling, like a and A. If this lasts, the source has both: drop the collection with its "
                    + $"collation, and run {KnownLosses.ResetCommand(context.Name)}"
                : "others have their values in a unique index. If this lasts, change those values in the source, or drop the unique index"),
            isOverdue);
    }

    public async Task TruncateAsync(string target, PositionUpdate position, CancellationToken ct)
    {
        await AtPositionAsync(position with { Next = position.Expected ?? "" }, async session =>
        {
            await _waiting[target].TruncateAsync(session, $"{position.Partition}", ct);
            return null;
        }, ct);
        var origin = new BsonElement(Origin, $"{position.Partition}");
        using var found = await CollectionOf(target).Find(new BsonDocument(origin), new() { BatchSize = TruncateChunk })
            .Project(new BsonDocument(Id, 1)).ToCursorAsync(ct);
        while (await found.MoveNextAsync(ct))
        {
            BsonDocument filter = new(origin) { [Id] = new BsonDocument("$in", new BsonArray(found.Current.Select(each => each[Id]))) };
            await AtPositionAsync(position with { Next = position.Expected ?? "" }, async session =>
            {
                await CollectionOf(target).DeleteManyAsync(session, filter, cancellationToken: ct);
                return null;
            }, ct);
        }
    }

    public ValueTask DisposeAsync()
    {
        _mongo.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Without <c>$eq</c>, a key such as <c>{"$ne": 1}</c> would be a query.</summary>
    public static BsonDocument FilterOf(BsonValue id) => new(Id, new BsonDocument("$eq", id));

    /// <summary>Takes the unchanged fields from the stored document. Those that it lacks stay listed as unchanged.</summary>
    private static void Complete(BsonDocument document, StoreChange change, BsonDocument? stored)
    {
        foreach (var field in (stored ?? []).Where(field => change.Keeps(field.Name))) document[field.Name] = field.Value;
        var unknown = new BsonArray(change.Row.Unchanged.Where(name =>
            stored is null || (stored.GetValue(RowChange.UnchangedField, null) as BsonArray)?.Contains(name) == true));
        if (unknown.Count > 0) document[RowChange.UnchangedField] = unknown;
    }

    /// <summary>The driver fails the whole batch for a document that is too large. Only those that could be are measured: an array of
    /// digits grows the most.</summary>
    private static void CheckSize(BsonDocument document, StoreChange change)
    {
        const int GrowthMax = 16;
        if (change.Row.Unchanged.Count == 0 && change.Content.Value?.Length < DocumentBytesMax / GrowthMax) return;
        var bytes = document.ToBson(writerSettings: new() { MaxDocumentSize = int.MaxValue }).Length;
        if (bytes > DocumentBytesMax) throw new FormatException($"it has {bytes} bytes as BSON, and MongoDB takes {DocumentBytesMax}");
    }

    /// <summary>Numbers of different types are one <c>_id</c>.</summary>
    private static string TextOf(BsonValue id) => id is BsonDocument fields ? string.Join(' ', fields.Values.Select(TextOf))
        : id.IsNumeric ? double.Parse(id.ToString()!, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture)
        : BsonText.Canonical(id);

    /// <param name="firstWaits">A unique index has refused the first change.</param>
    private async Task<Refusal?> WriteAsync(
        ArraySegment<StoreChange> changes, PositionUpdate position, bool needsWholeRows, bool firstWaits, CancellationToken ct)
    {
        List<(int Index, string Target, WriteModel<BsonDocument> Model)> writes = [];
        Dictionary<(string, BsonValue), BsonDocument?> written = [];
        List<(WaitingDocuments Waiting, (RowChange, BsonValue) Key)> superseded = [];
        for (var i = 0; i < changes.Count; i++)
        {
            try
            {
                var (change, id) = (changes[i], _documents.IdOf(changes[i]));
                var document = change.Row.Action == RowAction.Delete ? null : _documents.DocumentOf(change, id);
                var waiting = _waiting[change.Target] is var ofTarget && ofTarget.Concerns(change.Row, id) ? ofTarget : null;
                if (change.Row.Unchanged.Count > 0)
                {
                    var stored = written.TryGetValue((change.Target, id), out var earlier) ? earlier
                        : waiting is not null ? await waiting.FindAsync(change.Row, id, ct)
                        : await CollectionOf(change.Target).Find(FilterOf(id)).FirstOrDefaultAsync(ct);
                    if (stored is null && needsWholeRows) return new(i, SinkBatch.IncompleteRow);
                    Complete(document!, change, stored);
                }

                if (document is not null) CheckSize(document, change);
                written[(change.Target, id)] = document;
                var filter = waiting is null ? FilterOf(id)
                    : document is null ? waiting.ExactFilterOf(change.Row, id)
                    : firstWaits && i == 0 ? null
                    : await waiting.UpsertFilterOfAsync(change.Row, document, isFirst: i == 0, ct);
                if (filter is null) await AllowWaitingAsync(change, waiting!, id, ct);
                else if (waiting is not null) superseded.Add((waiting, (change.Row, id)));
                writes.Add(filter is null ? (i, Positions, waiting!.Put(change.Row, document!)) : (i, change.Target, document is null
                    ? new DeleteOneModel<BsonDocument>(filter)
                    : new ReplaceOneModel<BsonDocument>(filter, document) { IsUpsert = true }));
            }
            catch (FormatException invalid)
            {
                return new(i, invalid.Message);
            }
        }

        return await AtPositionAsync(position, async session =>
        {
            foreach (var (target, all) in writes.GroupBy(write => write.Target, (target, all) => (target, all.ToArray())))
            {
                try
                {
                    await CollectionOf(target).BulkWriteAsync(session, all.Select(write => write.Model), cancellationToken: ct);
                }
                catch (MongoBulkWriteException failed) when (failed.WriteErrors is [var error, ..] && DocumentErrors.Contains(error.Code))
                {
                    return new(all[error.Index].Index, $"the collection {target} refuses it: {error.Message}")
                    {
                        IsDuplicate = error.Code == DuplicateKey,
                    };
                }
            }

            var removals = superseded.GroupBy(each => each.Waiting, each => each.Key, (waiting, keys) => waiting.Remove(keys));
            if (superseded.Count > 0) await CollectionOf(Positions).BulkWriteAsync(session, removals, cancellationToken: ct);
            return null;
        }, ct);
    }

    private LastKey KeyOf(string target, BsonValue id, Func<BsonDocument> document, Func<string, bool> isUnknown) =>
        _ttl.GetValueOrDefault(target) is { } ttl ? new(TextOf(id), ttl.ExpiryMsOf(document, isUnknown), $"{ttl}") : new(TextOf(id));

    private async Task AllowWaitingAsync(StoreChange change, WaitingDocuments waiting, BsonValue id, CancellationToken ct)
    {
        if (await waiting.CountOthersAsync(change.Row, id, ct) < WaitingMax) return;
        throw new FormatException($"collection {change.Target} has another document with its unique value, or with its key in another "
            + $"spelling, and only {WaitingMax} documents can wait: drop the unique index, or the collection with its collation");
    }

    private IMongoCollection<BsonDocument> CollectionOf(string name) => _mongo.Database.GetCollection<BsonDocument>(name);

    private string KeyOf(TopicPartition partition) => $"{context.Name}.{context.OffsetsId} {partition}";

    private Task CreateAsync(string collection, CancellationToken ct) => WithRoleAsync(async () =>
    {
        try
        {
            if (await _mongo.ListAsync(collection, ct) is [])
            {
                await _mongo.Database.CreateCollectionAsync(collection, cancellationToken: ct);
            }
        }
        catch (MongoCommandException raced) when (raced.Code == NamespaceExists)
        {
            // Another task has just created it.
        }
    });

    private async Task WithRoleAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (MongoCommandException denied) when (denied.Code == MongoConnection.Unauthorized)
        {
            throw _mongo.Denied(Role);
        }
    }

    /// <summary>Runs writes and advances the position, in one transaction if the server has them.</summary>
    private async Task<Refusal?> AtPositionAsync(
        PositionUpdate position, Func<IClientSessionHandle, Task<Refusal?>> write, CancellationToken ct)
    {
        using var session = await _mongo.Client.StartSessionAsync(cancellationToken: ct);
        if (_hasTransactions) session.StartTransaction();
        await SetPositionAsync(_hasTransactions ? position.Next : position.Expected ?? "");
        if (await write(session) is { } refusal)
        {
            if (_hasTransactions) await session.AbortTransactionAsync(ct);
            return refusal;
        }

        await (_hasTransactions ? session.CommitTransactionAsync(ct) : SetPositionAsync(position.Next));
        return null;

        // The counter makes it a write even if the position stays, so that a concurrent transaction conflicts with it.
        async Task SetPositionAsync(string next)
        {
            BsonDocument filter = new() { [Id] = KeyOf(position.Partition), [PositionField] = position.Expected ?? "" };
            BsonDocument update = new() { ["$set"] = new BsonDocument(PositionField, next), ["$inc"] = new BsonDocument("writes", 1L) };
            var options = new UpdateOptions { IsUpsert = position.Expected is null };
            try
            {
                var result = await CollectionOf(Positions).UpdateOneAsync(session, filter, update, options, ct);
                if (result is { MatchedCount: 0, UpsertedId: null }) throw position.Conflict();
            }
            catch (MongoWriteException other) when (other.WriteError?.Category == ServerErrorCategory.DuplicateKey)
            {
                throw position.Conflict();
            }
        }
    }
}
