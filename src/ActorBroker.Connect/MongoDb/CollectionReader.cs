using System.Globalization;
using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Driver;
using static ActorBroker.Connect.MongoDb.RowDocuments;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Reads documents as they were at a cluster time, or later if the server no longer has that version.</summary>
internal sealed class CollectionReader(MongoConnection mongo)
{
    private const int SnapshotTooOld = 239, SnapshotUnavailable = 246;

    /// <summary>The next documents in the order of the <c>_id</c> index.</summary>
    /// <remarks>Uses an index bound, because <c>$gt</c> matches only values of the same type, and would skip the other keys.</remarks>
    public async Task<CursorPage> ChunkAsync(string collection, RawField? after, int count, ulong time, CancellationToken ct)
    {
        BsonDocument find = new() { { "find", collection }, { "hint", new BsonDocument(Id, 1) }, { "batchSize", count } };
        if (after is not { } key)
        {
            // A view or a time series can take the name of a dropped collection.
            var isOther = await mongo.ListAsync(collection, ct) is [var listed] && listed["type"] != "collection";
            return isOther ? new(0, [], null) : await FindAsync(find, time, ct);
        }

        if (key.Type == BsonType.MaxKey) return new(0, [], null);
        using RawBsonDocument min = new(RawField.DocumentOf([(Id, key)])), other = new(RawField.DocumentOf([("$ne", key)]));
        (find["min"], find["filter"]) = (min, new BsonDocument(Id, other));
        var page = await FindAsync(find, time, ct);
        if (page.Cursor != 0) return page;

        // A lower bound implies an upper one, which excludes MaxKey.
        var last = await FindAsync(new() { { "find", collection }, { "filter", new BsonDocument(Id, BsonMaxKey.Value) } }, time, ct);
        return page with { Documents = [.. page.Documents, .. last.Documents] };
    }

    /// <returns>Null if the documents do not fit into one reply.</returns>
    public async Task<CursorPage?> LookUpAsync(string collection, IReadOnlyCollection<RawField> ids, ulong time, CancellationToken ct)
    {
        const int FilterBytesMax = 15 * ByteSizes.MiB;
        var bytes = RawField.DocumentOf(ids.Select((id, at) => (at.ToString(CultureInfo.InvariantCulture), id)));
        if (ids.Count > 1 && bytes.Length > FilterBytesMax) return null;
        using var keys = new RawBsonArray(new ByteArrayBuffer(bytes, isReadOnly: true));
        var filter = new BsonDocument(Id, new BsonDocument("$in", keys));
        var page = await FindAsync(new() { { "find", collection }, { "filter", filter }, { "batchSize", ids.Count + 1 } }, time, ct);
        return page.Cursor == 0 || ids.Count == 1 ? page : null;
    }

    /// <summary>Reads the first page, and closes the cursor. Its ID still tells whether there may be more documents.</summary>
    private async Task<CursorPage> FindAsync(BsonDocument find, ulong time, CancellationToken ct)
    {
        using var session = await mongo.Client.StartSessionAsync(new() { CausalConsistency = false }, ct);
        CursorPage page;
        try
        {
            page = await ReadAsync("snapshot", "atClusterTime");
        }
        catch (MongoCommandException gone) when (gone.Code is SnapshotTooOld or SnapshotUnavailable)
        {
            page = await ReadAsync("majority", "afterClusterTime");
        }

        await mongo.CloseCursorAsync(session, find["find"].AsString, page.Cursor, ct);
        return page;

        Task<CursorPage> ReadAsync(string level, string bound)
        {
            find["readConcern"] = new BsonDocument { { "level", level }, { bound, new BsonTimestamp((long)time) } };
            return CursorPage.ReadAsync(mongo.Database, session, find, ct);
        }
    }
}
