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

    public FileCheckpoint At(OpenFile file, long offset)
    {
        var headBytes = Math.Min(file.Length, OpenFile.SampleBytes);
        return new(Format, offset, headBytes, file.HashBefore(headBytes), file.HashBefore(offset))
        {
            Separator = Separator,
            HeaderRow = HeaderRow,
        };
    }

    public bool MatchesHead(OpenFile file) => file.HashBefore(HeadBytes) == Head;

    public bool Matches(OpenFile file) => MatchesHead(file) && file.HashBefore(Offset) == Tail;

    public bool IsFullyRead(ListedFile file) => file.Length == Offset && file.Written == Written;
}
