using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Tests.Support;

/// <summary>The real disk, with failures injected for paths that contain given substrings below their temporary directory.</summary>
/// <param name="isDurable">False skips fsync.</param>
internal sealed class FailingFiles(bool isDurable = true) : ILogFiles
{
    private readonly DiskFiles _disk = new(isDurable);
    private volatile string? _broken;
    private volatile string? _unflushable;
    private volatile string? _unreadable;
    private volatile string? _unopenable;

    public string? Boot { get; set; } = "the first";

    /// <summary>Writes fail, as on a full disk, for paths that contain this substring. Null means that no write fails.</summary>
    public string? Broken
    {
        get => _broken;
        set => _broken = value;
    }

    /// <summary>Flushes fail for paths that contain this substring.</summary>
    public string? Unflushable
    {
        get => _unflushable;
        set => _unflushable = value;
    }

    /// <summary>Reads of open files fail for paths that contain this substring.</summary>
    public string? Unreadable
    {
        get => _unreadable;
        set => _unreadable = value;
    }

    /// <summary>Opening a file fails for paths that contain this substring.</summary>
    public string? Unopenable
    {
        get => _unopenable;
        set => _unopenable = value;
    }

    /// <summary>The reported disk space; null: the real values.</summary>
    public (long Total, long Usable)? DiskSpace { get; set; }

    /// <summary>The reported size of a disk that holds only the data directory. Writes beyond it succeed.</summary>
    public long? DiskBytes { get; set; }

    /// <summary>Called with a path before it is renamed; may throw any exception.</summary>
    public Action<string>? Renaming { get; set; }

    /// <summary>Called with a directory before it is deleted; may throw any exception.</summary>
    public Action<string>? DeletingFolder { get; set; }

    /// <summary>Called with a path before each fsync, replacement and deletion of a file or directory.</summary>
    public Action<string>? WaitingForDisk { get; set; }

    /// <summary>While set, no segment is in the page cache, and this is called before each read of one.</summary>
    public Action? ReadingCold { get; set; }

    /// <summary>How often the disk space was queried.</summary>
    public int Measures { get; private set; }

    public ILogFile Open(string path)
    {
        Fail(_unopenable, path, "too many open files");
        return new FailingFile(this, _disk.Open(path));
    }

    public ILogFile OpenExisting(string path)
    {
        Fail(_unopenable, path, "too many open files");
        return new FailingFile(this, _disk.OpenExisting(path));
    }

    public bool FileExists(string path) => _disk.FileExists(path);

    public bool FolderExists(string path) => _disk.FolderExists(path);

    public void CreateFolder(string path) => _disk.CreateFolder(path);

    public IReadOnlyList<string> ListFiles(string folder) => _disk.ListFiles(folder);

    public IReadOnlyList<string> ListFolders(string folder) => _disk.ListFolders(folder);

    public void DeleteFile(string path)
    {
        WaitingForDisk?.Invoke(path);
        _disk.DeleteFile(path);
    }

    public void DeleteFolder(string path)
    {
        DeletingFolder?.Invoke(path);
        _disk.DeleteFolder(path);
    }

    public void Rename(string from, string to)
    {
        Renaming?.Invoke(from);
        _disk.Rename(from, to);
    }

    public void FlushFolder(string folder)
    {
        Fail(_unflushable, folder, "input/output error");
        WaitingForDisk?.Invoke(folder);
        _disk.FlushFolder(folder);
    }

    public (long Total, long Usable) MeasureDisk(string folder)
    {
        Fail(_broken, folder);
        Measures++;
        return DiskBytes is { } total ? (total, Math.Max(0, total - BytesIn(folder))) : DiskSpace ?? _disk.MeasureDisk(folder);
    }

    public byte[]? ReadAll(string path) => _disk.ReadAll(path);

    public void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        Fail(_broken, path);
        WaitingForDisk?.Invoke(path);
        _disk.Replace(path, bytes);
    }

    private static long BytesIn(string folder)
    {
        try
        {
            return new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            return BytesIn(folder);    // a file was moved meanwhile
        }
    }

    private static void Fail(string? part, string path, string why = "no space left")
    {
        if (part is not null && BelowTemporaryFolder(path).Contains(part, StringComparison.Ordinal))
        {
            throw new LogIOException($"{path}: {why} (test)", path);
        }
    }

    /// <summary>The directory's random name must not match: <c>actorbroker-test-1f…</c> contains <c>t-1</c>.</summary>
    private static ReadOnlySpan<char> BelowTemporaryFolder(string path)
    {
        var root = Path.GetTempPath();
        if (!path.StartsWith(root, StringComparison.Ordinal))
        {
            return path;
        }

        var end = path.IndexOf(Path.DirectorySeparatorChar, root.Length);
        return end < 0 ? [] : path.AsSpan(end);
    }

    private sealed class FailingFile(FailingFiles files, ILogFile file) : ILogFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public long LastWriteMs => file.LastWriteMs;

        public int Read(Span<byte> buffer, long position)
        {
            Fail(files._unreadable, Path, "input/output error");
            if (!IsCached(position))
            {
                files.ReadingCold?.Invoke();
            }

            return file.Read(buffer, position);
        }

        public bool IsCached(long position) => files.ReadingCold is null || !Path.EndsWith(".log", StringComparison.Ordinal);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            Fail(files._broken, Path);
            file.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            Fail(files._broken, Path);
            file.Write(buffers, position);
        }

        public void SetLength(long length)
        {
            Fail(files._broken, Path);
            file.SetLength(length);
        }

        public void Flush()
        {
            Fail(files._broken, Path);
            Fail(files._unflushable, Path, "input/output error");
            files.WaitingForDisk?.Invoke(Path);
            file.Flush();
        }

        public void Dispose() => file.Dispose();
    }
}
