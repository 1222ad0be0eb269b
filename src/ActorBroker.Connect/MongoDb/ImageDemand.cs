using ActorBroker.Connect.Capture;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Decides whether the change stream asks for the documents before and after each update.</summary>
/// <remarks>Asking triples the server's work for an update, even in a collection that keeps no such images. The decision is among the
/// offsets, because a collection may have had images at the stream's position, and have none now.</remarks>
internal sealed class ImageDemand(MongoConnection mongo, MongoSettings settings, SourceProgress progress)
{
    private const string Option = "changeStreamPreAndPostImages";
    private static readonly StateEntry<bool> Asks = new("images", StateFormat.FlagOf("on"));

    /// <summary>A time by which no selected collection had images any more; 0 if none is known.</summary>
    private ulong _endedAt;

    public bool IsOn => progress[Asks];

    /// <summary>Starts asking if a collection has images, and stops when the stream has passed the last of them.</summary>
    public async Task ReviewAsync(StreamPosition position, CancellationToken ct)
    {
        var listed = await mongo.ListAsync(null, ct);
        if (listed.Any(each => settings.Selects(each["name"].AsString) && Enables(each.GetValue("options", null))))
        {
            Begin();
        }
        else if (IsOn)
        {
            if (_endedAt == 0) _endedAt = StreamPosition.LastWriteOf(await mongo.HelloAsync(ct), isMajority: false);
            if (position.Through >= _endedAt) (progress[Asks], _endedAt) = (false, 0);
        }
    }

    /// <summary>Starts asking at the first event that may give a selected collection images.</summary>
    /// <returns>The number of events up to that one, after which the stream must be opened again; null if all can be used.</returns>
    public int? Observe(ChangeEvent[] changes)
    {
        var (wasOn, at) = (IsOn, Array.FindIndex(changes, MayEnable));
        if (at < 0) return null;
        Begin();
        return wasOn ? null : at + 1;
    }

    private static bool Enables(BsonValue? options) =>
        ((options as BsonDocument)?.GetValue(Option, null) as BsonDocument)?.GetValue("enabled", false).ToBoolean() == true;

    private void Begin() => (progress[Asks], _endedAt) = (true, 0);

    /// <summary>A rename does not tell which options the collection has.</summary>
    private bool MayEnable(ChangeEvent change) => change.Operation is "create" or "modify"
        ? settings.Selects(change.Collection!) && Enables(change.Raw["operationDescription"u8].Document?.Parse())
        : change.RenamedTo is { } target && settings.Selects(target);
}
