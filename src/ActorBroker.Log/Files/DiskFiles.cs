namespace ActorBroker.Log.Files;

#pragma warning disable RS0030 // the implementation of ILogFiles for a real disk

/// <summary>The real disk. The one place in the product that opens a file.</summary>
/// <remarks>Safe from any thread: its state does not change. Messages name the file, what was tried and what the operating system
/// said.</remarks>
/// <param name="isDurable">False skips fsync, for files that are deleted when the process exits.</param>
/// <param name="openMax">Files that are open at a time; more are opened and closed as they are used.</param>
public sealed class DiskFiles(bool isDurable = true, int openMax = int.MaxValue) : ILogFiles
{
    /// <summary>Ending of a file that <see cref="Replace"/> has not finished; a crash may leave one behind.</summary>
    public const string TemporarySuffix = ".tmp";

    /// <summary>The Linux boot ID, see random(4). Other systems have no equivalent that survives a clock change.</summary>
    private const string BootFile = "/proc/sys/kernel/random/boot_id";

    private readonly OpenFiles _open = new(openMax);
    private readonly FileDeleter _deleter = new();

    public string? Boot { get; } = File.Exists(BootFile) ? File.ReadAllText(BootFile).Trim() : null;

    /// <summary>Files that hold a descriptor now.</summary>
    public int OpenFileCount => _open.Count;

    public ILogFile Open(string path) =>
        new DiskFile(path, Attempt("open", path, static path => Handle(path, FileMode.OpenOrCreate)), isDurable, _open);

    public bool FileExists(string path) => File.Exists(path);

    public bool FolderExists(string path) => Directory.Exists(path);

    public void CreateFolder(string path) => Attempt("create folder", path, static path => Directory.CreateDirectory(path));

    public IReadOnlyList<string> ListFiles(string folder) => List(folder, static folder => Directory.GetFiles(folder));

    public IReadOnlyList<string> ListFolders(string folder) => List(folder, static folder => Directory.GetDirectories(folder));

    public void DeleteFile(string path) => Attempt("delete", path, path =>
    {
        _deleter.Delete(path);
        return true;
    });

    public void DeleteFolder(string path) => Attempt("delete folder", path, static path =>
    {
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        return true;
    });

    public void Rename(string from, string to) => Attempt($"rename to {to}", from, from =>
    {
        if (Directory.Exists(from))
        {
            Directory.Move(from, to);
        }
        else
        {
            File.Move(from, to, overwrite: true);
        }

        return true;
    });

    public void FlushFolder(string folder)
    {
        if (isDurable) DiskFlush.Folder(folder);
    }

    public (long Total, long Usable) MeasureDisk(string folder) => Attempt("measure the disk of", folder, static folder =>
    {
        var disk = new DriveInfo(folder);
        return (disk.TotalSize, disk.AvailableFreeSpace);
    });

    public byte[]? ReadAll(string path) => Attempt("read", path, static path => File.Exists(path) ? File.ReadAllBytes(path) : null);

    public void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        var temporary = path + TemporarySuffix;
        using (var file = new DiskFile(
            temporary, Attempt("create", temporary, static path => Handle(path, FileMode.Create)), isDurable, _open))
        {
            file.Write(bytes, 0);
            file.Flush();
        }

        Rename(temporary, path);
        if (Path.GetDirectoryName(path) is { Length: > 0 } folder) FlushFolder(folder);
    }

    /// <summary>Wraps operating system errors in <c>LogIOException</c>.</summary>
    internal static T Attempt<T>(string operation, string path, Func<string, T> work)
    {
        try
        {
            return work(path);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            throw ToLogException(operation, path, cause);
        }
    }

    internal static LogIOException ToLogException(string operation, string path, Exception cause) =>
        new($"{path}: cannot {operation}: {cause.Message}", path, cause);

    // Other processes, such as backup tools, may read or unlink a file while it is open.
    internal static Microsoft.Win32.SafeHandles.SafeFileHandle Handle(string path, FileMode mode) =>
        File.OpenHandle(path, mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    private static string[] List(string folder, Func<string, string[]> paths) => Attempt("list", folder, folder =>
    {
        if (!Directory.Exists(folder)) return [];
        var names = paths(folder);
        for (var i = 0; i < names.Length; i++) names[i] = Path.GetFileName(names[i]);
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    });
}
