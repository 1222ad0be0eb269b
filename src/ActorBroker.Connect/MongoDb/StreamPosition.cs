using System.Globalization;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>How far a change stream has been published. Times are cluster times.</summary>
/// <param name="Through">Every change up to this time is published.</param>
/// <param name="LastEvent">The time of the last event that was read, or 0. A server that has no event then is not the same.</param>
/// <param name="Token">The resume token as JSON; null before the first reply.</param>
internal sealed record StreamPosition(ulong Through, ulong LastEvent = 0, string? Token = null)
{
    public static readonly StateEntry<StreamPosition?> Entry = new("changes", StateJson.Of<StreamPosition>());

    /// <summary>The time of the last write before the connector was created. The stream begins with that write, which is skipped.</summary>
    public ulong Start { get; init; }

    /// <summary>At least this many events with the time <see cref="LastEvent"/> were read, which makes them one transaction.</summary>
    public long TransactionEvents { get; init; }

    public static ulong TimeOf(BsonValue timestamp) => (ulong)timestamp.AsBsonTimestamp.Value;

    /// <param name="hello">The server's reply to <c>hello</c>.</param>
    public static ulong LastWriteOf(BsonDocument hello, bool isMajority) =>
        TimeOf(hello["lastWrite"][isMajority ? "majorityOpTime" : "opTime"]["ts"]);

    /// <summary>The time at which a read sees every published change.</summary>
    public ulong ReadTime() => Math.Max(Through, LastEvent);

    /// <summary>Where the search for the oldest unread change begins. Inside a large transaction that is its start, which has the same
    /// time, because the server finds a token only by reading all earlier events of its transaction.</summary>
    public StreamPosition ForLag()
    {
        const int LargeTransactionEvents = 20_000;
        return Through < LastEvent && TransactionEvents > LargeTransactionEvents ? new(LastEvent, LastEvent) : this;
    }

    /// <summary>The changes of a transaction share their time, so more of them may follow.</summary>
    /// <param name="count">The number of events since this position, of which <paramref name="change"/> is the last.</param>
    public StreamPosition After(in ChangeEvent change, int count) => this with
    {
        Through = Math.Max(Through, change.Time - 1),
        LastEvent = change.Time,
        TransactionEvents = change.Time == LastEvent ? TransactionEvents + count : 0,
        Token = BsonText.Canonical(change.Raw.Id.ToValue()),
    };

    /// <summary>A token begins with a type byte and its time, in hexadecimal digits.</summary>
    public StreamPosition After(CursorPage page)
    {
        if (page.Token is not { } token) return this;
        var time = ulong.Parse(token["_data"].AsString.AsSpan(2, 16), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return this with { Through = Math.Max(Through, page.Documents is [] ? time : time - 1), Token = BsonText.Canonical(token) };
    }
}
