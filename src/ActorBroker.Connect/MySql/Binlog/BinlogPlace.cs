using System.Globalization;
using System.Text;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>A place in the binlog of one server. Unlike a GTID, it means nothing on another server.</summary>
internal readonly record struct BinlogPlace(string File, long Offset)
{
    public static readonly BinlogPlace None = new("", 0);

    /// <summary>The extension of the file's name, which grows beyond its six digits.</summary>
    private long Sequence =>
        long.TryParse(File.AsSpan(File.LastIndexOf('.') + 1), CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>The place at which the binlog continues after a rotate event.</summary>
    public static BinlogPlace Of(in BinlogEvent rotate)
    {
        var reader = new EventReader(rotate.Body.Span);
        var offset = reader.LittleEndian(8);
        return new(Encoding.UTF8.GetString(reader.Rest), offset);
    }

    public bool IsBefore(BinlogPlace other) => File == other.File ? Offset < other.Offset : Sequence < other.Sequence;

    public bool IsInFileAfter(BinlogPlace other) => Sequence == other.Sequence + 1;

    public override string ToString() => $"{File}:{Offset}";
}
