using System.Text;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>The first event of a transaction.</summary>
/// <param name="TimeMs">Its commit time. MariaDB records whole seconds.</param>
internal readonly record struct GtidEvent(Gtid Gtid, long TimeMs)
{
    /// <summary>Whether a commit ends the transaction, and not its first statement. MySQL says so with a <c>BEGIN</c> instead.</summary>
    public bool HasCommit { get; init; }

    /// <summary>An <c>ALTER</c> that has only begun or was rolled back (<c>binlog_alter_two_phase</c>).</summary>
    public bool IsUnfinishedAlter { get; init; }

    public static GtidEvent Parse(in BinlogEvent first) => first.Type switch
    {
        EventType.MariaDbGtid => OfMariaDb(first),
        EventType.TaggedGtid => OfTagged(first),
        _ => OfMySql(first),
    };

    private static GtidEvent OfMySql(in BinlogEvent first)
    {
        const int LogicalClockBytes = 17, TimeBytes = 7;
        var reader = new EventReader(first.Body.Span);
        reader.Byte();
        var gtid = new Gtid($"{new Guid(reader.Bytes(16), bigEndian: true)}:", (ulong)reader.LittleEndian(8));
        if (reader.Rest.Length < LogicalClockBytes + TimeBytes) return new(gtid, first.Seconds * 1000L);
        reader.Bytes(LogicalClockBytes);

        // The top bit says that the time of the commit on the original server follows.
        var microseconds = reader.LittleEndian(TimeBytes);
        return new(gtid, (microseconds >> 55 == 0 ? microseconds : reader.LittleEndian(TimeBytes)) / 1000);
    }

    /// <summary>After a header of three numbers, each field has its ID before it: flags, UUID, number and tag.</summary>
    private static GtidEvent OfTagged(in BinlogEvent first)
    {
        var reader = new EventReader(first.Body.Span);
        for (var i = 0; i < 3; i++) reader.Varint();
        Field(ref reader, 0);
        Span<byte> uuid = stackalloc byte[16];
        for (var i = 0; i < uuid.Length; i++) uuid[i] = (byte)(i == 0 ? Field(ref reader, 1) : reader.Varint());
        var number = Field(ref reader, 2) >> 1;
        var length = (long)Field(ref reader, 3);
        var tag = Encoding.ASCII.GetString(reader.Bytes(length));
        return new(new($"{new Guid(uuid, bigEndian: true)}:{(tag.Length > 0 ? $"{tag}:" : "")}", number), first.Seconds * 1000L);

        static ulong Field(ref EventReader reader, ulong id) =>
            reader.Varint() == id ? reader.Varint() : throw EventReader.Malformed($"a tagged GTID lacks its field {id}");
    }

    private static GtidEvent OfMariaDb(in BinlogEvent first)
    {
        const int Standalone = 1, HasCommitId = 2, PreparedXa = 64, CompletedXa = 128, StartAlter = 2, RollbackAlter = 8;
        var reader = new EventReader(first.Body.Span);
        var (number, domain, flags) = ((ulong)reader.LittleEndian(8), reader.LittleEndian(4), reader.Byte());
        if ((flags & HasCommitId) != 0) reader.Bytes(8);
        var hasXid = (flags & (PreparedXa | CompletedXa)) != 0;
        return new(new($"{domain}-{first.ServerId}-", number), first.Seconds * 1000L)
        {
            HasCommit = (flags & Standalone) == 0,
            IsUnfinishedAlter = !hasXid && !reader.IsAtEnd && (reader.Byte() & (StartAlter | RollbackAlter)) != 0,
        };
    }
}
