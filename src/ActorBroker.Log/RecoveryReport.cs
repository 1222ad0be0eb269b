namespace ActorBroker.Log;

/// <summary>What recovery found and repaired when opening a log, for the owner to report.</summary>
/// <param name="WasClean">The log was closed properly and nothing had changed since: nothing was scanned.</param>
/// <param name="CutBytes">The bytes truncated from the end because the last write before a crash was torn.</param>
/// <param name="End">The end offset after recovery.</param>
/// <param name="File">The path of the truncated file, or null.</param>
/// <param name="Position">The byte position at which <paramref name="File"/> was truncated.</param>
/// <param name="Reason">Why the file was truncated there.</param>
/// <param name="SegmentsScanned">Segments whose batches were read, all or in part.</param>
/// <param name="BytesScanned">Bytes of log whose CRC was checked.</param>
/// <param name="RebuiltIndexes">The names of missing or corrupt side files that were rebuilt from the log.</param>
internal sealed record RecoveryReport(
    bool WasClean,
    long CutBytes,
    Offset End,
    string? File,
    long Position,
    string? Reason,
    int SegmentsScanned,
    long BytesScanned,
    IReadOnlyList<string> RebuiltIndexes)
{
    /// <summary>The names of the files that keep what lay after the truncation point, unless that was only a torn write, and of
    /// leftover segments that a compacted one covers.</summary>
    public IReadOnlyList<string> SetAside { get; init; } = [];

    /// <summary>A flush had failed earlier, so unflushed records may be missing although the machine has kept running.</summary>
    public bool HadFailedFlush { get; init; }

    /// <summary>Damage has taken records off the end, or may have, and a crash alone does not explain it; or the leader epoch of the
    /// last records is lost. Reported at every opening until the log is appended to or closed.</summary>
    public bool MayLackTail { get; init; }

    /// <summary>Damage has shortened the log, not a torn write: batches are missing, or bytes were cut off that no longer tell how many
    /// records they held. Reported as long as <see cref="MayLackTail"/>.</summary>
    public bool HasCutDamage { get; init; }

    /// <summary>The end offset that the log is known to have reached before damage shortened it; otherwise null. It is reported at each
    /// opening until the next append or <see cref="LogDamage.SetCutTail"/>.</summary>
    public Offset? LostEnd { get; init; }

    /// <summary>The log was longer before a reboot or a failed flush. Known only with <see cref="LogSettings.TracksWrittenEnd"/>, and
    /// only if that note has survived.</summary>
    public bool HasLostWrites { get; init; }

    /// <summary>The committed offset before the crash, even if the log now ends earlier. Known only
    /// with <see cref="RecoveryOptions.WrittenEndPath"/>.</summary>
    public Offset Committed { get; init; }

    /// <summary>No note of <see cref="Committed"/> was kept when the log was last written. False if a power failure may have taken the
    /// note.</summary>
    public bool HasUntrackedCommit { get; init; }
}
