using System.Globalization;

namespace ActorBroker.Log.Files;

/// <summary>Lets open files be deleted, replaced and moved on Windows as they can be on Unix: a flush, an upload or a check that still
/// has a segment open keeps its content, and the name is free at once.</summary>
/// <remarks>Windows refuses to rename onto an open file, and to rename or delete a folder that has one. Outside recent NTFS, a deleted
/// file also keeps its name until it is closed. So the handles are closed for the change and reopened after it, and a file that has lost
/// its name lives on as <c>N.removed</c> until its last handle is closed. Each change to a name is still one atomic operation.
/// Thread-safe.</remarks>
/// <param name="disk">A file system with Windows' rules, whose files are opened only through this instance.</param>
internal sealed class WindowsFiles(ILogFiles disk) : ILogFiles
{
    private const string RemovedSuffix = ".removed";

    private readonly Lock _gate = new();

    /// <summary>The open handles, by the current path of their file.</summary>
    private readonly Dictionary<string, List<MovableFile>> _open = new(StringComparer.Ordinal);
    private long _lastNumber;

    public string? Boot => disk.Boot;

    public ILogFile Open(string path) => Track(path, disk.Open);

    public ILogFile OpenExisting(string path) => Track(path, disk.OpenExisting);

    public bool FileExists(string path) => disk.FileExists(path);

    public bool FolderExists(string path) => disk.FolderExists(path);

    public void CreateFolder(string path) => disk.CreateFolder(path);

    public void FlushFolder(string folder) => disk.FlushFolder(folder);

    public (long Total, long Usable) MeasureDisk(string folder) => disk.MeasureDisk(folder);

    public byte[]? ReadAll(string path) => disk.ReadAll(path);

    /// <remarks>Also deletes the removed files that a crash has left.</remarks>
    public IReadOnlyList<string> ListFiles(string folder)
    {
        var names = disk.ListFiles(folder);
        if (!names.Any(IsRemoved)) return names;
        lock (_gate)
        {
            foreach (var path in names.Where(IsRemoved).Select(name => Path.Combine(folder, name)))
            {
                if (!_open.ContainsKey(path)) TryDelete(path);
            }
        }

        return [.. names.Where(name => !IsRemoved(name))];
    }

    public IReadOnlyList<string> ListFolders(string folder)
    {
        _ = ListFiles(folder);    // DeleteFolder puts removed files here
        return disk.ListFolders(folder);
    }

    public void DeleteFile(string path)
    {
        lock (_gate)
        {
            if (_open.ContainsKey(path))
            {
                Move(path, NewRemovedPath(beside: path));
            }
            else
            {
                disk.DeleteFile(path);
            }
        }
    }

    public void DeleteFolder(string path)
    {
        lock (_gate)
        {
            foreach (var file in OpenPathsIn(path)) Move(file, NewRemovedPath(beside: path));
        }

        disk.DeleteFolder(path);
    }

    public void Rename(string from, string to)
    {
        lock (_gate) Overwrite(to, () => Move(from, to));
    }

    public void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (_open.ContainsKey(path))
            {
                var content = bytes.ToArray();
                Overwrite(path, () => disk.Replace(path, content));
                return;
            }
        }

        disk.Replace(path, bytes);    // outside the lock, because it flushes
    }

    private static bool IsRemoved(string path) => path.EndsWith(RemovedSuffix, StringComparison.Ordinal)
        && long.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out _);

    private MovableFile Track(string path, Func<string, ILogFile> open)
    {
        lock (_gate)
        {
            var file = new MovableFile(path, open(path), Close);
            Add(file);
            return file;
        }
    }

    private void Add(MovableFile file)
    {
        if (!_open.TryGetValue(file.CurrentPath, out var handles)) _open[file.CurrentPath] = handles = [];
        handles.Add(file);
    }

    private void Close(MovableFile file)
    {
        lock (_gate)
        {
            file.Close();
            if (!_open.TryGetValue(file.CurrentPath, out var handles) || !handles.Remove(file) || handles.Count > 0) return;
            _open.Remove(file.CurrentPath);
            if (IsRemoved(file.CurrentPath)) TryDelete(file.CurrentPath);
        }
    }

    private string[] OpenPathsIn(string folder)
    {
        var prefix = folder + Path.DirectorySeparatorChar;
        return [.. _open.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Renames a file or a folder. Its handles follow it.</summary>
    private void Move(string from, string to)
    {
        string[] paths = _open.ContainsKey(from) ? [from] : disk.FolderExists(from) ? OpenPathsIn(from) : [];
        WhileClosed(paths, () => disk.Rename(from, to), path => to + path[from.Length..]);
    }

    /// <summary>Replaces a file. Its handles continue on a copy: moving the file aside first would lose it in a crash.</summary>
    private void Overwrite(string path, Action replace)
    {
        if (!_open.ContainsKey(path))
        {
            replace();
            return;
        }

        var copy = NewRemovedPath(beside: path);
        try
        {
            WhileClosed([path], CopyAndReplace, _ => copy);
        }
        catch (LogIOException)
        {
            TryDelete(copy);
            throw;
        }

        void CopyAndReplace()
        {
            Copy(path, copy);
            replace();
        }
    }

    /// <summary>Closes the handles of some files for a change. They are reopened at their new paths, or at the old ones if it fails.
    /// </summary>
    private void WhileClosed(string[] paths, Action change, Func<string, string> newPathOf)
    {
        MovableFile[] handles = [.. paths.SelectMany(path => _open[path])];
        Array.ForEach(paths, path => _open.Remove(path));
        Array.ForEach(handles, handle => handle.Suspend());
        var hasChanged = false;
        try
        {
            change();
            hasChanged = true;
        }
        finally
        {
            foreach (var handle in handles)
            {
                handle.Resume(disk, hasChanged ? newPathOf(handle.CurrentPath) : handle.CurrentPath);
                Add(handle);
            }
        }
    }

    private void Copy(string from, string to)
    {
        using var source = disk.OpenExisting(from);
        using var target = disk.Open(to);
        var buffer = BufferPool<byte>.Shared.Rent(ByteSizes.MiB);
        try
        {
            for (var position = 0L; source.Read(buffer, position) is > 0 and var read; position += read)
            {
                target.Write(buffer.AsSpan(0, read), position);
            }
        }
        finally
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }

    private string NewRemovedPath(string beside)
    {
        while (true)
        {
            var name = (++_lastNumber).ToString(CultureInfo.InvariantCulture) + RemovedSuffix;
            var path = Path.Combine(Path.GetDirectoryName(beside) ?? "", name);
            if (!disk.FileExists(path)) return path;
        }
    }

    private void TryDelete(string removed)
    {
        try
        {
            disk.DeleteFile(removed);
        }
        catch (LogIOException)
        {
            // The file is no part of any log, and the next listing of its folder tries again.
        }
    }
}
