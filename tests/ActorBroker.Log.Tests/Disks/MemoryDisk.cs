using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Testing;

/// <summary>A disk in memory that can fail, fill up, and crash: what was not flushed may be lost, torn or kept in part.</summary>
/// <remarks><see cref="ILogFile.Flush"/> makes contents durable, and only <see cref="FlushFolder"/> makes names durable. Name changes reach
/// the disk in order, as on a journaling file system. All randomness comes from the generator passed to <see cref="Crash"/>.
/// Thread-safe.</remarks>
internal sealed class MemoryDisk : ILogFiles
{
    private readonly Lock _gate = new();
    private readonly List<Fault> _faults = [];
    private readonly List<Action<Names>> _unflushedNames = [];

    /// <summary>One entry for each open handle.</summary>
    private readonly List<DiskContent> _handles = [];
    private readonly Dictionary<DiskContent, string> _deletePending = [];
    private ILogFiles? _files;
    private Names _names = new();
    private Names _durableNames = new();
    private int _generation;
    private int _changesLeft = int.MaxValue;
    private int _boot;

    /// <summary>An upper bound on <see cref="BytesUsed"/>, which is too slow to compute for each write.</summary>
    private long _usedMax = long.MaxValue / 2;

    public string? Boot => $"boot {_boot}";

    /// <summary>The disk's capacity. A write that would not fit writes what does, and fails with ENOSPC.</summary>
    public long Size { get; set; } = long.MaxValue;

    /// <summary>A lower limit than <see cref="Size"/> for all files together, as if another program had taken the rest.</summary>
    public long BytesMax { get; set; } = long.MaxValue;

    public long BytesUsed
    {
        get
        {
            lock (_gate) return _usedMax = _names.Files.Values.Sum(file => (long)file.Length);
        }
    }

    /// <summary>Behaves like Linux after an injected flush fault: see <see cref="DiskContent.DropUnflushed"/>.</summary>
    public bool DropsPagesOfFailedFlush { get; set; }

    /// <summary>Flushes of the files whose path begins with this succeed but do nothing: an injected bug that node-level tests must
    /// detect.</summary>
    public string? IgnoresFlushesIn { get; set; }

    /// <summary>The source of file modification times.</summary>
    public TimeProvider Clock { get; set; } = TimeProvider.System;

    /// <summary>Called with the path before a file is flushed, on the flushing thread. Block here to simulate a slow disk.</summary>
    public Action<string> Flushing { get; set; } = _ => { };

    /// <summary>Called with the path for every operation that takes an fsync on a real disk.</summary>
    public Action<string>? Syncing { get; set; }

    /// <summary>Called before each operation. <see cref="FailAfter"/> already applies to that operation if it is called here.</summary>
    public Action<DiskOperation, string>? Calling { get; set; }

    /// <summary>Whether a later power failure can still take what a killed process has not flushed.</summary>
    public bool CachesAcrossKills { get; init; }

    /// <summary>Decides whether a call fails with an I/O error. Unlike the faults of <see cref="Fail"/>, it outlasts a crash.</summary>
    public Func<DiskOperation, string, bool>? Fails { get; set; }

    /// <summary>Calls so far, by operation.</summary>
    public Dictionary<DiskOperation, int> Calls { get; } = [];

    public long BytesRead { get; private set; }

    /// <summary>The number of open files, excluding those opened before a crash.</summary>
    public int OpenFiles { get; private set; }

    /// <summary>Applies Windows' rules for open files, and puts <see cref="WindowsFiles"/> in front of the disk, as on Windows.</summary>
    /// <remarks>These are the rules for files that are open with every sharing mode, as the broker opens them. An open file can be renamed,
    /// but nothing can be renamed onto it, and its folder can be neither renamed nor deleted. If it is deleted, its name stays and cannot
    /// be opened until the last handle is closed: NTFS frees the name at once only since Windows 10 1903, and FAT and Wine do not.
    /// </remarks>
    public bool HasWindowsRules { get; init; } = true;

    /// <summary>The disk as the operating system offers it, until the next crash.</summary>
    public ILogFiles Direct => new DirectAccess(this, _generation);

    /// <summary>Counts the crashes.</summary>
    internal int Generation => _generation;

    private ILogFiles Files
    {
        get
        {
            lock (_gate) return _files ??= HasWindowsRules ? new WindowsFiles(Direct) : Direct;
        }
    }

    /// <summary>Makes a later call fail.</summary>
    /// <param name="nameEnding">Only calls on paths with this suffix count.</param>
    /// <param name="after">Number of such calls that still succeed.</param>
    /// <param name="bytesWritten">For a write: the number of bytes written before it fails.</param>
    public void Fail(DiskOperation operation, string nameEnding = "", int after = 0, int bytesWritten = 0)
    {
        lock (_gate) _faults.Add(new Fault(operation, nameEnding, bytesWritten) { Left = after });
    }

    /// <summary>Fails every change after this many, until <see cref="Crash"/>.</summary>
    public void FailAfter(int changes)
    {
        lock (_gate) _changesLeft = changes;
    }

    public void ClearFaults()
    {
        lock (_gate)
        {
            _faults.Clear();
            _changesLeft = int.MaxValue;
        }
    }

    /// <summary>Invalidates all open files and chooses the data that survives.</summary>
    public void Crash(CrashKind kind, Random random)
    {
        lock (_gate)
        {
            _generation++;
            _boot += kind == CrashKind.LoseNothing ? 0 : 1;
            OpenFiles = 0;
            ForgetHandles();
            _faults.Clear();
            _changesLeft = int.MaxValue;
            if (kind == CrashKind.LoseNothing && CachesAcrossKills) return;
            var kept = kind switch
            {
                CrashKind.LoseNothing => _unflushedNames.Count,
                CrashKind.LoseUnflushed => 0,
                _ => random.Next(_unflushedNames.Count + 1),
            };
            foreach (var change in _unflushedNames.Take(kept)) change(_durableNames);
            _unflushedNames.Clear();
            foreach (var content in _durableNames.Files.Values.Distinct()) content.Crash(kind, random);
            _names = _durableNames.Copy();
            _ = BytesUsed;
        }
    }

    /// <summary>Changes stored bytes as a faulty disk does, without growing the file or telling its writer.</summary>
    public void Corrupt(string path, int position, ReadOnlySpan<byte> bytes)
    {
        lock (_gate) _names.Files[Native(path)].Corrupt(bytes, position);
    }

    /// <summary>Durably cuts off a file as a faulty file system does, without counting as a call or failing.</summary>
    public void Shorten(string path, int length)
    {
        lock (_gate)
        {
            var content = _names.Files[Native(path)];
            content.SetLength(length);
            content.Flush();
        }
    }

    /// <summary>A file's content, without counting as a call or failing; empty if it is missing.</summary>
    /// <param name="isDurable">Only what has been flushed.</param>
    public byte[] Peek(string path, bool isDurable = false)
    {
        path = Native(path);
        lock (_gate) return !_names.Files.TryGetValue(path, out var content) ? [] : isDurable ? content.Durable : content.Bytes.ToArray();
    }

    /// <summary>Copies the current contents to a new disk, on which they are durable.</summary>
    public MemoryDisk Copy()
    {
        lock (_gate)
        {
            var copy = new MemoryDisk { Clock = Clock, HasWindowsRules = HasWindowsRules };
            foreach (var folder in _names.Folders) copy._names.Folders.Add(folder);
            foreach (var (path, content) in _names.Files)
            {
                copy._names.Files.Add(path, new DiskContent(content.Bytes) { LastWriteMs = content.LastWriteMs });
            }

            copy._durableNames = copy._names.Copy();
            return copy;
        }
    }

    /// <summary>Content of every file, for comparing.</summary>
    public SortedDictionary<string, byte[]> Contents()
    {
        lock (_gate)
        {
            var contents = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
            foreach (var (path, content) in _names.Files) contents.Add(path, content.Bytes.ToArray());
            return contents;
        }
    }

    public ILogFile Open(string path) => Files.Open(Native(path));

    public IReadOnlyList<string> ListFiles(string folder) => Files.ListFiles(Native(folder));

    public IReadOnlyList<string> ListFolders(string folder) => Files.ListFolders(Native(folder));

    public void DeleteFile(string path) => Files.DeleteFile(Native(path));

    public void DeleteFolder(string path) => Files.DeleteFolder(Native(path));

    public void Rename(string from, string to) => Files.Rename(Native(from), Native(to));

    public void Replace(string path, ReadOnlySpan<byte> bytes) => Files.Replace(Native(path), bytes);

    /// <summary>Windows takes both separators, and the tests write their paths with slashes.</summary>
    public static string Native(string path) => path.Replace('/', Path.DirectorySeparatorChar);

    internal ILogFile OpenDirectly(string path)
    {
        lock (_gate)
        {
            Call(DiskOperation.Open, path);
            RefuseIfDeletePending("open", path);
            if (!_names.Files.TryGetValue(path, out var content))
            {
                content = new DiskContent();
                ChangeNames(names => names.Files[path] = content);
            }

            OpenFiles++;
            _handles.Add(content);
            return new OpenFile(this, path, content, _generation);
        }
    }

    public bool FileExists(string path)
    {
        lock (_gate) return _names.Files.ContainsKey(Native(path));
    }

    public bool FolderExists(string path)
    {
        lock (_gate) return _names.Folders.Contains(Native(path));
    }

    public void CreateFolder(string path)
    {
        lock (_gate)
        {
            for (var folder = Native(path); !string.IsNullOrEmpty(folder); folder = Path.GetDirectoryName(folder))
            {
                var created = folder;
                if (!_names.Folders.Contains(created)) ChangeNames(names => names.Folders.Add(created));
            }
        }
    }

    internal string[] ListFilesDirectly(string folder)
    {
        lock (_gate) return NamesIn(_names.Files.Keys, folder);
    }

    internal string[] ListFoldersDirectly(string folder)
    {
        lock (_gate) return NamesIn(_names.Folders, folder);
    }

    internal void DeleteFileDirectly(string path)
    {
        lock (_gate)
        {
            Call(DiskOperation.Delete, path);
            if (_names.Files.ContainsKey(path)) Unlink(path);
        }
    }

    internal void DeleteFolderDirectly(string path)
    {
        lock (_gate)
        {
            // Each file is removed in a separate step, so that a crash may leave the folder partly deleted.
            Call(DiskOperation.Delete, path);
            foreach (var file in _names.Files.Keys.Where(file => IsIn(file, path)).ToArray())
            {
                Unlink(file);
            }

            RefuseIfOpen("delete folder", path);
            ChangeNames(names => names.Folders.RemoveWhere(folder => folder == path || IsIn(folder, path)));
        }
    }

    internal void RenameDirectly(string from, string to)
    {
        lock (_gate)
        {
            Call(DiskOperation.Rename, from);
            if (!_names.Files.ContainsKey(from) && !_names.Folders.Contains(from)) throw Refused("rename", from, "it does not exist");
            RefuseIfDeletePending("rename", from);
            RefuseIfOpen("rename", to);
            if (_names.Folders.Contains(from)) RefuseIfOpen("rename", from);
            ChangeNames(names => names.Rename(from, to));
        }
    }

    public void FlushFolder(string folder)
    {
        lock (_gate)
        {
            Call(DiskOperation.FlushFolder, folder);
            FlushNames();
        }
    }

    public byte[]? ReadAll(string path)
    {
        path = Native(path);
        lock (_gate)
        {
            Call(DiskOperation.Read, path);
            RefuseIfDeletePending("read", path);
            return _names.Files.TryGetValue(path, out var content) ? content.Bytes.ToArray() : null;
        }
    }

    public (long Total, long Usable) MeasureDisk(string folder) =>
        (Size, Math.Min(Size, BytesMax) is < long.MaxValue and var limit ? Math.Max(0, limit - BytesUsed) : long.MaxValue);

    internal void ReplaceDirectly(string path, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            Call(DiskOperation.Replace, path);
            RefuseIfOpen("replace", path);
            if (Allocate(bytes.Length) < bytes.Length) throw NoSpace(path);
            var content = new DiskContent(bytes);
            ChangeNames(names => names.Files[path] = content);
            FlushNames();
        }
    }

    internal static bool IsIn(string path, string folder) =>
        path.Length > folder.Length && path.StartsWith(folder, StringComparison.Ordinal)
            && path[folder.Length] == Path.DirectorySeparatorChar;

    private static string[] NamesIn(IEnumerable<string> paths, string folder) =>
        [.. paths.Where(path => Path.GetDirectoryName(path) == folder).Select(path => Path.GetFileName(path)!)
            .Order(StringComparer.Ordinal)];

    private static LogIOException Refused(string operation, string path, string cause) =>
        new($"{path}: cannot {operation}: {cause}", path);

    private void Unlink(string path)
    {
        if (HasWindowsRules && _handles.Contains(_names.Files[path]))
        {
            _deletePending[_names.Files[path]] = path;
        }
        else
        {
            ChangeNames(names => names.Files.Remove(path));
        }
    }

    private void OnClosed(DiskContent content)
    {
        OpenFiles--;
        _handles.Remove(content);
        if (!_handles.Contains(content) && _deletePending.Remove(content, out var path)) Unlink(path);
    }

    private void ForgetHandles()
    {
        _handles.Clear();
        foreach (var path in _deletePending.Values) Unlink(path);
        _deletePending.Clear();
        _files = null;
    }

    private void RefuseIfDeletePending(string operation, string path)
    {
        if (_deletePending.ContainsValue(path)) throw Refused(operation, path, "access denied: its deletion is pending");
    }

    /// <param name="path">A file or a folder.</param>
    private void RefuseIfOpen(string operation, string path)
    {
        if (!HasWindowsRules) return;
        var isOpen = _names.Files.TryGetValue(path, out var content)
            ? _handles.Contains(content)
            : _names.Folders.Contains(path) && _names.Files.Any(file => IsIn(file.Key, path) && _handles.Contains(file.Value));
        if (isOpen) throw Refused(operation, path, "access denied: a file is open");
    }

    private void ChangeNames(Action<Names> change)
    {
        change(_names);
        _unflushedNames.Add(change);
    }

    private void FlushNames()
    {
        foreach (var change in _unflushedNames) change(_durableNames);
        _unflushedNames.Clear();
    }

    private void Call(DiskOperation operation, string path)
    {
        if (operation is DiskOperation.Flush or DiskOperation.FlushFolder or DiskOperation.Replace)
        {
            Syncing?.Invoke(path);
        }

        if (Faulty(operation, path) is not null) throw Refused(operation.ToString(), path, "injected fault");
    }

    private Fault? Faulty(DiskOperation operation, string path)
    {
        Calls[operation] = Calls.GetValueOrDefault(operation) + 1;
        Calling?.Invoke(operation, path);
        if (Fails?.Invoke(operation, path) == true) return new Fault(operation, "", 0);
        if (_changesLeft < int.MaxValue && operation is not (DiskOperation.Open or DiskOperation.Read))
        {
            if (_changesLeft == 0) return new Fault(operation, "", 0);
            _changesLeft--;
        }

        foreach (var fault in _faults)
        {
            if (fault.Operation != operation || !path.EndsWith(fault.NameEnding, StringComparison.Ordinal)) continue;
            if (fault.Left-- > 0) continue;
            _faults.Remove(fault);
            return fault;
        }

        return null;
    }

    private void Write(DiskContent content, string path, ReadOnlySpan<byte> bytes, long position)
    {
        content.LastWriteMs = Clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (Faulty(DiskOperation.Write, path) is { } fault)
        {
            content.Write(bytes[..Math.Min(fault.BytesWritten, bytes.Length)], (int)position);
            throw Refused("write", path, "injected fault");
        }

        var growth = Math.Max(0, position + bytes.Length - content.Length);
        var free = Allocate(growth);
        if (growth > free)
        {
            content.Write(bytes[..(int)Math.Max(0, bytes.Length - (growth - Math.Max(0, free)))], (int)position);
            throw NoSpace(path);
        }

        content.Write(bytes, (int)position);
    }

    /// <returns>How many of these bytes fit.</returns>
    private long Allocate(long bytes)
    {
        var limit = Math.Min(Size, BytesMax);
        var granted = _usedMax + bytes <= limit ? bytes : Math.Clamp(limit - BytesUsed, 0, bytes);
        _usedMax += granted;
        return granted;
    }

    private static LogIOException NoSpace(string path) =>
        new($"{path}: cannot write: no space left", path, new IOException("No space left on device", hresult: 28));

    private sealed record Fault(DiskOperation Operation, string NameEnding, int BytesWritten)
    {
        public int Left { get; set; }
    }

    private sealed class Names
    {
        public HashSet<string> Folders { get; } = [];

        public Dictionary<string, DiskContent> Files { get; } = [];

        public Names Copy()
        {
            var copy = new Names();
            copy.Folders.UnionWith(Folders);
            foreach (var (path, content) in Files) copy.Files.Add(path, content);
            return copy;
        }

        public void Rename(string from, string to)
        {
            if (Files.Remove(from, out var content))
            {
                Files[to] = content;
                return;
            }

            foreach (var folder in Folders.Where(folder => folder == from || IsIn(folder, from)).ToArray())
            {
                Folders.Remove(folder);
                Folders.Add(to + folder[from.Length..]);
            }

            foreach (var path in Files.Keys.Where(path => IsIn(path, from)).ToArray())
            {
                Files.Remove(path, out content);
                Files[to + path[from.Length..]] = content!;
            }
        }
    }

    private sealed class OpenFile(MemoryDisk disk, string path, DiskContent content, int generation) : ILogFile
    {
        private bool _isClosed;

        public string Path { get; } = path;

        public long Length
        {
            get
            {
                lock (disk._gate)
                {
                    EnsureOpen();
                    return content.Length;
                }
            }
        }

        public long LastWriteMs
        {
            get
            {
                lock (disk._gate)
                {
                    EnsureOpen();
                    return content.LastWriteMs;
                }
            }
        }

        public int Read(Span<byte> buffer, long position)
        {
            lock (disk._gate)
            {
                EnsureOpen();
                disk.Call(DiskOperation.Read, Path);
                if (position >= content.Length) return 0;
                var bytes = content.Bytes[(int)position..];
                bytes = bytes[..Math.Min(bytes.Length, buffer.Length)];
                bytes.CopyTo(buffer);
                disk.BytesRead += bytes.Length;
                return bytes.Length;
            }
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            lock (disk._gate)
            {
                EnsureOpen();
                disk.Write(content, Path, bytes, position);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            var bytes = new byte[buffers.Sum(buffer => buffer.Length)];
            var at = 0;
            foreach (var buffer in buffers)
            {
                buffer.CopyTo(bytes.AsMemory(at));
                at += buffer.Length;
            }

            Write(bytes, position);
        }

        public void SetLength(long length)
        {
            lock (disk._gate)
            {
                EnsureOpen();
                disk.Call(DiskOperation.SetLength, Path);
                content.SetLength((int)length);
            }
        }

        public void Flush()
        {
            disk.Flushing(Path);
            lock (disk._gate)
            {
                EnsureOpen();
                try
                {
                    disk.Call(DiskOperation.Flush, Path);
                }
                catch (LogIOException) when (disk.DropsPagesOfFailedFlush)
                {
                    content.DropUnflushed();
                    throw;
                }

                if (disk.IgnoresFlushesIn is not { } ignored || !Path.StartsWith(Native(ignored), StringComparison.Ordinal))
                {
                    content.Flush();
                }
            }
        }

        public void Dispose()
        {
            lock (disk._gate)
            {
                if (!_isClosed && generation == disk._generation) disk.OnClosed(content);
                _isClosed = true;
            }
        }

        private void EnsureOpen()
        {
            if (_isClosed) throw Refused("use", Path, "the file is closed");
            if (generation != disk._generation) throw Refused("use", Path, "the machine crashed since");
        }
    }
}
