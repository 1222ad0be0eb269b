namespace ActorBroker.Log;

/// <summary>Data that was once durable is corrupt, as opposed to a torn tail. Nothing is truncated or skipped.</summary>
/// <remarks>With a <see cref="Range"/>, a read has failed and the log stays usable. Otherwise it has to be reopened.</remarks>
internal sealed class LogCorruptException : LogIOException
{
    public LogCorruptException(string path, long position, string reason)
        : base(
            $"{path}: damaged at byte {position}: {reason}. Nothing was changed. "
                + "If it is not repaired from another replica, restore the file from a backup.",
            path) => (Position, Reason) = (position, reason);

    internal LogCorruptException(DamagedRange range)
        : base($"{range} are damaged and await their repair", range.File) =>
        (Position, Reason, Range, Offset) = (range.Position, range.Reason, range, range.From);

    /// <summary>Byte position in the file where the damaged batch begins.</summary>
    public long Position { get; }

    public string Reason { get; }

    /// <summary>The damaged range, or null if the damage is not listed in <see cref="PartitionLog.Damage"/>.</summary>
    public DamagedRange? Range { get; }

    /// <summary>The log cannot be opened and has no intact record, so deleting it loses nothing more.</summary>
    public bool IsWholeLog { get; internal init; }

    /// <summary>The offset at which the damaged batch should begin, if that is known.</summary>
    internal Offset? Offset { get; init; }
}
