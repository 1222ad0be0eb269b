using System.Text.Json.Serialization;

namespace ActorBroker.Connect.Files;

/// <summary>The read offset in a file, with a fingerprint that identifies the file after a rename: hashes of its first bytes and of the
/// bytes before the offset.</summary>
/// <param name="Format">The format in which the file is read. It stays the same if the file is renamed.</param>
internal sealed record FileCheckpoint(string Format, long Offset = 0, long HeadBytes = 0, string Head = "", string Tail = "")
{
    /// <summary>By path.</summary>
    public static readonly StateFamily<FileCheckpoint?> All = new("", StateJson.Of<FileCheckpoint>());

    /// <summary>The offset is within a line that was too long.</summary>
    public bool IsSkipping { get; init; }

    /// <summary>The modification time, recorded once it is a few seconds old. The file is not reopened while its modification time and
    /// length are unchanged.</summary>
    public DateTime? Written { get; init; }

    /// <summary>Part of a CSV file's layout. It is detected when the first record is read, and stored so that rows appended later cannot
    /// change it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public char? Separator { get; init; }

    /// <inheritdoc cref="Separator"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? HeaderRow { get; init; }

    /// <summary>Null if an earlier release has written the checkpoint. Such a release ignores this member.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReadContent? Content { get; init; }

    /// <summary>The start of the bytes that <see cref="After"/> needs.</summary>
    public long TailStart() => Math.Max(0, Offset - OpenFile.SampleBytes);

    /// <summary>The checkpoint of another offset, without <see cref="Content"/>.</summary>
    public FileCheckpoint At(OpenFile file, long offset) => At(file, offset, file.HashBefore(offset));

    /// <param name="read">From <see cref="TailStart"/> to the new offset. They are not read again, as the file may have changed.</param>
    public FileCheckpoint After(OpenFile file, ReadOnlySpan<byte> read)
    {
        var blockStart = (int)(Offset - (Offset % OpenFile.SampleBytes) - TailStart());
        var tail = OpenFile.HashOf(read[Math.Max(0, read.Length - OpenFile.SampleBytes)..]);
        return At(file, TailStart() + read.Length, tail) with { Content = Content?.Extended(read[blockStart..]) };
    }

    /// <param name="id">See <see cref="FileIds"/>.</param>
    public bool CanBeOf(long id) => Content is null || Content.Seen.Id == id;

    public bool MatchesHead(OpenFile file) => file.HashBefore(HeadBytes) == Head;

    public bool Matches(OpenFile file) => MatchesHead(file) && file.HashBefore(Offset) == Tail;

    public bool IsFullyRead(ListedFile file) => file.Length == Offset && file.Written == Written;

    private FileCheckpoint At(OpenFile file, long offset, string tail)
    {
        var headBytes = Math.Min(file.Length, OpenFile.SampleBytes);
        return new(Format, offset, headBytes, file.HashBefore(headBytes), tail) { Separator = Separator, HeaderRow = HeaderRow };
    }
}
