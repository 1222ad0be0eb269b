using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Messages;
using MongoDB.Bson;
using MongoDB.Driver;
using static ActorBroker.Connect.MongoDb.RowDocuments;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The documents whose <c>_id</c> is taken by an equal one of another spelling: another case under a collation, or another type of
/// number. Also those whose value in a unique index is taken. They wait in the collection of positions, for the reason that
/// <see cref="Sql.WaitingRows"/> gives.</summary>
/// <param name="owner">Identifies the connector's offsets and the collection.</param>
internal sealed class WaitingDocuments(IMongoCollection<BsonDocument> target, IMongoCollection<BsonDocument> positions, string owner)
{
    private const string OwnerField = "waiting";

    /// <summary>Saves most batches a query. Another task's documents matter only after a delete.</summary>
    private bool _mayHaveAny = true;

    public bool HasCollation { get; init; }

    /// <summary>Stays true when the index is dropped, because documents may still wait.</summary>
    public bool HadUniqueIndex { get; set; }

    public Running.WaitAges Ages { get; } = new();

    /// <summary>Whether a key's document can wait, or make another wait.</summary>
    public bool Concerns(RowChange row, BsonValue id)
    {
        var isAmbiguous = HasCollation || HasTypedNumbers(row, id);
        _mayHaveAny |= HadUniqueIndex || (isAmbiguous && row.Action == RowAction.Delete);
        return isAmbiguous || HadUniqueIndex;
    }

    /// <summary>Finds an <c>_id</c> in its own spelling. Only the collation can use the index, and a hash ignores the collation.</summary>
    public BsonDocument ExactFilterOf(RowChange row, BsonValue id)
    {
        var filter = HasTypedNumbers(row, id) ? OwnFilterOf(id, row.Record.TopicPartition) : MongoStore.FilterOf(id);
        return !HasCollation ? filter
            : filter.Add("$expr", new BsonDocument("$eq", new BsonArray { HashOf($"${Id}"), HashOf(new BsonDocument("$literal", id)) }));

        static BsonDocument HashOf(BsonValue value) => new("$toHashedIndexKey", value);
    }

    /// <summary>Chooses the filter of an upsert, with which the server refuses to replace another spelling.</summary>
    /// <param name="isFirst">Only the first change of a write is looked up. A later one becomes the first when it is refused.</param>
    /// <returns>Null if the document must wait.</returns>
    public async Task<BsonDocument?> UpsertFilterOfAsync(RowChange row, BsonDocument document, bool isFirst, CancellationToken ct)
    {
        if (!row.IsDatabaseChange || (isFirst && !await IsTakenAsync(document, row.HasDecimalKey, ct)))
        {
            return MongoStore.FilterOf(document[Id]);
        }

        return isFirst ? null : OwnFilterOf(document[Id], row.Record.TopicPartition);
    }

    /// <summary>Counts the waiting documents of other keys.</summary>
    public Task<long> CountOthersAsync(RowChange row, BsonValue id, CancellationToken ct) => positions.CountDocumentsAsync(
        new BsonDocument(OwnerField, owner) { [Id] = new BsonDocument("$ne", EntryOf(row, id)[Id]) }, cancellationToken: ct);

    /// <summary>Finds a key's document, whether it waits or not.</summary>
    public async Task<BsonDocument?> FindAsync(RowChange row, BsonValue id, CancellationToken ct) =>
        (await positions.Find(EntryOf(row, id)).FirstOrDefaultAsync(ct))?[Document].AsBsonDocument
        ?? await target.Find(ExactFilterOf(row, id)).FirstOrDefaultAsync(ct);

    public WriteModel<BsonDocument> Put(RowChange row, BsonDocument document)
    {
        _mayHaveAny = true;
        BsonDocument entry = new(OwnerField, owner) { [Document] = document };
        return new ReplaceOneModel<BsonDocument>(EntryOf(row, document[Id]), entry) { IsUpsert = true };
    }

    public WriteModel<BsonDocument> Remove(IEnumerable<(RowChange Row, BsonValue Id)> keys) => new DeleteManyModel<BsonDocument>(
        new BsonDocument(Id, new BsonDocument("$in", new BsonArray(keys.Select(key => EntryOf(key.Row, key.Id)[Id])))));

    public Task TruncateAsync(IClientSessionHandle session, string origin, CancellationToken ct) =>
        positions.DeleteManyAsync(session, new BsonDocument(OwnerField, owner) { [$"{Document}.{Origin}"] = origin }, null, ct);

    /// <summary>Moves the documents whose keys have become free.</summary>
    /// <returns>Those that still wait, and whether they wait for their keys.</returns>
    public async Task<Dictionary<string, bool>> WriteAsync(bool hasTransactions, CancellationToken ct)
    {
        if (!_mayHaveAny) return [];
        BsonDocument keys = new() { [$"{Document}.{Id}"] = 1, [$"{Document}.{Origin}"] = 1 };
        Dictionary<string, bool> left = [];
        foreach (var entry in await positions.Find(new BsonDocument(OwnerField, owner)).Project(keys).ToListAsync(ct))
        {
            var isTaken = await IsTakenAsync(entry[Document], hasDecimalKey: false, ct);
            if (isTaken || !await TryMoveAsync(new(Id, entry[Id]), hasTransactions, ct)) left[$"{entry[Id]}"] = isTaken;
        }

        _mayHaveAny = left.Count > 0;
        return left;
    }

    /// <summary>A MongoDB source keeps the types of the numbers in an <c>_id</c>, unless that is a plain number in its record.</summary>
    private static bool HasTypedNumbers(RowChange row, BsonValue id) => row.HasDecimalKey
        || (row.Key[Id] is { } given && (id.IsBsonDocument || (id.IsNumeric && given.GetValueKind() != JsonValueKind.Number)));

    /// <summary>No filter tells the types of nested numbers apart. But within a partition the changes are in order, so it is enough to
    /// leave out the topic's other partitions.</summary>
    private static BsonDocument OwnFilterOf(BsonValue id, TopicPartition partition) => MongoStore.FilterOf(id).Add(
        Origin, new BsonDocument("$not", new BsonRegularExpression($"^{Regex.Escape(partition.Topic)}-(?!{partition.Partition}$)[0-9]+$")));

    private string KeyOf(BsonValue id) => $"{OwnerField} {owner} {BsonText.Canonical(id)}";

    private BsonDocument EntryOf(RowChange row, BsonValue id) =>
        new(Id, row.HasDecimalKey ? $"{KeyOf(id)} {row.Record.Partition}" : KeyOf(id));

    private async Task<bool> IsTakenAsync(BsonValue document, bool hasDecimalKey, CancellationToken ct) =>
        await target.Find(MongoStore.FilterOf(document[Id])).Project(new BsonDocument(Origin, 1)).FirstOrDefaultAsync(ct) is { } other
        && (hasDecimalKey || KeyOf(other[Id]) != KeyOf(document[Id]))
        && (other[Id].CompareTo(document[Id]) != 0 || other.GetValue(Origin, document[Origin]) != document[Origin]);

    private async Task<bool> TryMoveAsync(BsonDocument entryKey, bool hasTransactions, CancellationToken ct)
    {
        using var session = await target.Database.Client.StartSessionAsync(cancellationToken: ct);
        try
        {
            return await (hasTransactions ? session.WithTransactionAsync((_, _) => MoveAsync(), cancellationToken: ct) : MoveAsync());
        }
        catch (MongoWriteException)
        {
            return false;    // another task has taken the key, or the collection refuses the document
        }

        async Task<bool> MoveAsync()
        {
            if (await positions.Find(session, entryKey).FirstOrDefaultAsync(ct) is not { } entry) return true;

            // Matches no document of another partition, which another task may just have written.
            var filter = MongoStore.FilterOf(entry[Document][Id]).Add(Origin, entry[Document][Origin]);
            await target.ReplaceOneAsync(session, filter, entry[Document].AsBsonDocument, new ReplaceOptions { IsUpsert = true }, ct);
            await positions.DeleteOneAsync(session, entryKey, cancellationToken: ct);
            return true;
        }
    }
}
