using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The indexes by which the server deletes a collection's documents.</summary>
internal sealed class TtlIndexes((string Path, long Seconds)[] indexes)
{
    private const string Lifetime = "expireAfterSeconds";

    /// <summary>Whether the same listing has shown a unique index besides that of <c>_id</c>, which is not marked as one.</summary>
    public bool HasUniqueIndex { get; private init; }

    /// <returns>Null if the user may not list them.</returns>
    public static async Task<TtlIndexes?> ReadAsync(IMongoCollection<BsonDocument> collection, CancellationToken ct)
    {
        try
        {
            using var listing = await collection.Indexes.ListAsync(ct);
            var all = await listing.ToListAsync(ct);
            return new([.. all.Where(index => index.Contains(Lifetime))
                .Select(index => (index["key"].AsBsonDocument.Names.First(), index[Lifetime].ToInt64()))])
            {
                HasUniqueIndex = all.Exists(index => index.GetValue("unique", false).ToBoolean()),
            };
        }
        catch (MongoCommandException denied) when (denied.Code == MongoConnection.Unauthorized)
        {
            return null;
        }
    }

    /// <summary>A time before which a document stays. Every date under the first name of an index's path counts.</summary>
    /// <param name="document">Is called only if there is an index.</param>
    /// <param name="isUnknown">Tells whether the stored document may have another value in a field.</param>
    /// <returns>Null if it never expires.</returns>
    public long? ExpiryMsOf(Func<BsonDocument> document, Func<string, bool> isUnknown) => indexes.Min(index =>
        index.Path.Split('.')[0] is var name && isUnknown(name) ? 0 : EarliestMs(document().GetValue(name, null)) + (index.Seconds * 1000));

    public override string ToString() => string.Join(' ', indexes);

    private static long? EarliestMs(BsonValue? value) => value switch
    {
        BsonDateTime date => date.MillisecondsSinceEpoch,
        BsonArray items => items.Min(EarliestMs),
        BsonDocument fields => fields.Values.Min(EarliestMs),
        _ => null,
    };
}
