using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>The last event by which the connector recognizes the history of a server: the first of a transaction or of a file.</summary>
internal sealed record BinlogMark(BinlogPlace Place, ulong Fingerprint, bool IsTransaction);

/// <summary>The source offset before which all changes are in the topics.</summary>
/// <param name="Gtids">The transactions that are complete. The connector resumes after them, also on another server.</param>
/// <param name="Server">The server in whose binlog <paramref name="Reached"/> and <paramref name="Mark"/> are.</param>
/// <param name="Partial">The number of changes that are in the topics, by the GTID of an incomplete transaction and by table.</param>
internal sealed record BinlogPosition(
    string Gtids, bool IsMariaDb, string Server, BinlogPlace Reached, BinlogMark? Mark,
    Dictionary<string, Dictionary<string, long>> Partial)
{
    public static readonly StateEntry<BinlogPosition?> Entry = new("changes", StateJson.Of<BinlogPosition>());
}

/// <summary>The source offsets of a run, with its position in the binlog.</summary>
internal sealed class BinlogProgress : SourceProgress
{
    private readonly ServerInfo _server;

    public BinlogProgress(StateView stored, ServerInfo server)
        : base(stored)
    {
        _server = server;
        if (stored[BinlogPosition.Entry] is not { } position) return;
        (Gtids, Partial) = (GtidSet.Parse(position.Gtids, position.IsMariaDb), position.Partial);
        if (position.Server == server.Id) (Reached, Mark) = (position.Reached, position.Mark);
    }

    /// <summary>Null until the capture has a starting point.</summary>
    public GtidSet? Gtids { get; set; }

    public BinlogPlace Reached { get; private set; } = BinlogPlace.None;

    public BinlogMark? Mark { get; set; }

    public Dictionary<string, Dictionary<string, long>> Partial { get; } = [];

    public BinlogPosition? Position => Gtids is null ? null : new($"{Gtids}", Gtids is MariaDbGtidSet, _server.Id, Reached, Mark, Partial);

    public bool HasMoved => Differs(BinlogPosition.Entry, Position);

    /// <summary>Records that every transaction before a place is complete. A new connection starts before the last such place.</summary>
    public void AdvanceTo(BinlogPlace place)
    {
        if (Reached.IsBefore(place)) Reached = place;
    }

    public override SourceBatch TakeBatch()
    {
        this[BinlogPosition.Entry] = Position;
        return base.TakeBatch();
    }
}
