namespace ActorBroker.Query;

/// <summary>One query's use of a table's folder in the <see cref="FileCache"/>. At its end, it deletes the files that the table no longer
/// has, because they may hold erased rows.</summary>
/// <remarks>Queries share a lock on a file in the folder, so that none deletes what another is reading. The last one to end does.</remarks>
internal sealed class CachedTable : IDisposable
{
    public const string LockName = "lock";
    private const int LockAttemptsMax = 600;

    /// <summary>While queries keep overlapping, an old file is deleted once none has asked for it for this long.</summary>
    private static readonly TimeSpan QueryTimeMax = TimeSpan.FromHours(1);

    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(50);
    private readonly string _folder;
    private readonly TimeProvider _clock;
    private FileStream? _shared;

    private CachedTable(string folder, TimeProvider clock) => (_folder, _clock) = (folder, clock);

    /// <summary>The paths of the current version's files; null until they are known.</summary>
    public HashSet<string>? Current { get; set; }

    private string LockPath => Path.Combine(_folder, LockName);

    /// <param name="folder">It must exist.</param>
    public static async Task<CachedTable> OpenAsync(string folder, TimeProvider clock, CancellationToken ct)
    {
        var table = new CachedTable(folder, clock);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                table._shared = table.Lock(FileShare.ReadWrite);
                return table;
            }
            catch (IOException) when (attempt < LockAttemptsMax && File.Exists(table.LockPath))
            {
                // Another query is deleting files.
                await Task.Delay(LockPause, clock, ct);
            }
        }
    }

    public void Dispose()
    {
        _shared?.Dispose();
        if (Current is null || !Directory.Exists(_folder)) return;
        using var exclusive = TryLockAlone();
        var usedBefore = exclusive is null ? _clock.GetUtcNow().UtcDateTime - QueryTimeMax : DateTime.MaxValue;
        FileCache.Delete(_folder, file => file.LastWriteTimeUtc < usedBefore && !Current.Contains(file.FullName));
    }

    private FileStream Lock(FileShare share) => new(LockPath, FileMode.OpenOrCreate, FileAccess.Read, share);

    private FileStream? TryLockAlone()
    {
        try
        {
            return Lock(FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
