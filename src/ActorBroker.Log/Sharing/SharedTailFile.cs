using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The file that says which entries of the shared log belong to the log in this folder. Deleting it voids them, whatever becomes
/// of the shared log.</summary>
/// <param name="Segment">The base offset of the segment that the entries continue.</param>
internal sealed record SharedTailFile(long Token, Offset Segment)
{
    public const string FileName = "shared-log.checkpoint";

    /// <summary>The log has depended on entries that may not all have been replayed.</summary>
    public static SharedTailFile Unconfirmed { get; } = new(Token: 0, Offset.Zero);

    public bool IsUnconfirmed => Token == Unconfirmed.Token;

    /// <returns>Null if there is none. A damaged one is <see cref="Unconfirmed"/>.</returns>
    public static SharedTailFile? Read(ILogFiles files, string folder) =>
        Checkpoint.Read(files, Path.Combine(folder, FileName), CheckpointKind.SharedTail, 2, out var isDamaged) switch
        {
            [var token, >= 0 and var segment] => new(token, new Offset(segment)),
            null when !isDamaged => null,
            _ => Unconfirmed,
        };

    /// <summary>Durable.</summary>
    public static void Delete(ILogFiles files, string folder)
    {
        files.DeleteFile(Path.Combine(folder, FileName));
        files.FlushFolder(folder);
    }

    /// <summary>Durable.</summary>
    public void Write(ILogFiles files, string folder) =>
        files.Replace(Path.Combine(folder, FileName), Checkpoint.Encode(CheckpointKind.SharedTail, Token, Segment.Value));
}
