using System.Text.Json.Serialization;
using ActorBroker.Log;

namespace ActorBroker.Storage;

/// <summary>A time that a data directory has durably recorded. Only an older copy of that directory can have an earlier one.</summary>
internal sealed record DiskStamp([property: JsonPropertyName("Folder")] Guid Folder, [property: JsonPropertyName("AtMs")] long AtMs);

/// <summary>The stamps that this node writes with each probe of its disk. The other nodes remember the last one that they were told, and
/// so can show after a restart that the directory has gone back in time.</summary>
/// <remarks>One actor writes; any thread reads. The previous release overwrites the file's first byte, which voids the stamp.</remarks>
internal sealed class DiskStamps(NodeStorage storage)
{
    public const string FileName = "disk.probe";

    private long? _atStartMs;
    private long _firstOwnMs = long.MaxValue;

    /// <summary>The last stamp that this process has flushed, if any.</summary>
    public DiskStamp? Last { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private string FilePath => Path.Combine(storage.DataFolder, FileName);

    /// <summary>Call it before any other member. A missing or damaged file shows nothing.</summary>
    public void Load()
    {
        try
        {
            _atStartMs = Checkpoint.Read(storage.Files, FilePath, CheckpointKind.DiskProbe, 1, out _)?[0];
        }
        catch (LogIOException)
        {
            // The node can run without this evidence.
        }
    }

    /// <summary>Opens, overwrites and flushes the file. Stamps grow even if the clock goes back.</summary>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public void Write()
    {
        var atMs = Math.Max((Last?.AtMs ?? _atStartMs ?? 0) + 1, RetentionTime.Of(storage.Clock).NowMs);
        using var file = storage.Files.Open(FilePath);
        file.Write(Checkpoint.Encode(CheckpointKind.DiskProbe, atMs), position: 0);
        file.Flush();
        if (Last is null) Volatile.Write(ref _firstOwnMs, atMs);
        Last = new(storage.Identity?.Id ?? Guid.Empty, atMs);
    }

    /// <summary>Whether an earlier process has flushed this stamp to this directory, although the directory lacked it at the start.
    /// </summary>
    public bool WasLost(DiskStamp stamp) =>
        stamp.Folder == storage.Identity?.Id && stamp.AtMs > _atStartMs && stamp.AtMs < Volatile.Read(ref _firstOwnMs);
}
