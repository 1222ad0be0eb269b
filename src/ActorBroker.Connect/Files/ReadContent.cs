using System.IO.Hashing;

namespace ActorBroker.Connect.Files;

/// <summary>What a file was when it was last opened.</summary>
/// <param name="Id">See <see cref="FileIds"/>.</param>
internal readonly record struct FileVersion(long Id, long Length, DateTime Written);

/// <summary>A hash of what was read from a file, which shows whether the file still begins with that.</summary>
/// <remarks>A comparison reads the file again. It is made at once if the file is another one, or has changed without growing. A file that
/// was overwritten with more looks like a log that was appended to, so there it waits for its share of
/// <see cref="ComparedBytesPerSecond"/>.</remarks>
/// <param name="Hash">Of the whole blocks before the offset, each seeded with the hash before it, so that reading on extends it. The
/// checkpoint's tail covers the rest.</param>
/// <param name="IsUncompared">The file may have changed since <paramref name="Compared"/>.</param>
internal sealed record ReadContent(long Hash, FileVersion Seen, DateTime Compared, bool IsUncompared)
{
    /// <summary>Two writes within this interval may give a file the same modification time.</summary>
    public static readonly TimeSpan TimestampGranularity = TimeSpan.FromSeconds(3);

    private const int BlockBytes = OpenFile.SampleBytes;
    private const int ComparedBytesPerSecond = 128 * ByteSizes.KiB;

    /// <summary>Takes the bytes before an offset for what was read.</summary>
    public static ReadContent Of(OpenFile file, long offset, DateTime now)
    {
        var (seen, hash) = (file.Version, 0L);
        for (var at = 0L; at < offset; at += ByteSizes.MiB) hash = Chain(hash, file.Read(at, (int)Math.Min(ByteSizes.MiB, offset - at)));
        return new(hash, seen, now, IsUncompared: IsRecent(seen, now));
    }

    /// <param name="bytes">From the start of the block that has the old offset, up to the new offset.</param>
    public ReadContent Extended(ReadOnlySpan<byte> bytes) => this with { Hash = Chain(Hash, bytes) };

    /// <summary>Whether there is nothing to compare or to store.</summary>
    public bool IsCurrent(FileVersion version, long offset, DateTime now) =>
        version == Seen && (!IsUncompared || IsRecent(version, now) || !IsDue(offset, now));

    /// <returns>Null if the file does not begin with what was read.</returns>
    public ReadContent? Confirm(OpenFile file, long offset, DateTime now)
    {
        var version = file.Version;
        if (IsCurrent(version, offset, now)) return this;
        var hasGrown = version.Id == Seen.Id && version.Length > Seen.Length;
        if (hasGrown && !IsDue(offset, now)) return this with { Seen = version, IsUncompared = true };
        return Of(file, offset, now) is var found && found.Hash == Hash ? found : null;
    }

    private static bool IsRecent(FileVersion version, DateTime now) => (now - version.Written).Duration() < TimestampGranularity;

    private static long Chain(long hash, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= BlockBytes; bytes = bytes[BlockBytes..]) hash = (long)XxHash3.HashToUInt64(bytes[..BlockBytes], hash);
        return hash;
    }

    private bool IsDue(long offset, DateTime now) => offset <= ComparedBytesPerSecond * (1 + (now - Compared).Duration().TotalSeconds);
}
