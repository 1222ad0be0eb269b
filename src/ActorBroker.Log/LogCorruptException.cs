namespace ActorBroker.Log;

/// <summary>
/// Data that was once durable is corrupt, as opposed to a torn tail. Nothing is truncated or skipped; the partition stays offline until an
/// operator intervenes.
/// </summary>
public sealed class LogCorruptException(string path, long position, string reason)
    : LogIOException(
        $"{path}: damaged at byte {position}: {reason}. Nothing was changed. Restore the file from a backup, or delete the partition.",
        path)
{
    /// <summary>Byte position in the file where the damaged batch begins.</summary>
    public long Position { get; } = position;

    public string Reason { get; } = reason;
}
