namespace ActorBroker.Log.Files;

/// <summary>The real disk. The one place in the product that opens a file.</summary>
/// <remarks>Thread-safe. Messages name the file, what was tried and what the operating system said.</remarks>
internal sealed class DiskFiles : ILogFiles
{
    /// <summary>Ending of a file that <see cref="Replace"/> has not finished; a crash may leave one behind.</summary>
    public const string TemporarySuffix = ".tmp";

    private readonly OpenFiles _open;
    private readonly ILogFiles _files;

    /// <param name="isDurable">False skips fsync, for files that are deleted when the process exits.</param>
    /// <param name="openMax">Files that are open at a time; more are opened and closed as they are used.</param>
    public DiskFiles(bool isDurable = true, int openMax = int.MaxValue)
    {
        _open = new OpenFiles(openMax);
        var system = new SystemFiles(isDurable, _open);
        _files = OperatingSystem.IsWindows() ? new WindowsFiles(system) : system;
    }

    public string? Boot => _files.Boot;

    /// <summary>Files that hold a descriptor now.</summary>
    public int OpenFileCount => _open.Count;

    public ILogFile Open(string path) => _files.Open(path);

    public ILogFile OpenExisting(string path) => _files.OpenExisting(path);

    public bool FileExists(string path) => _files.FileExists(path);

    public bool FolderExists(string path) => _files.FolderExists(path);

    public void CreateFolder(string path) => _files.CreateFolder(path);

    public IReadOnlyList<string> ListFiles(string folder) => _files.ListFiles(folder);

    public IReadOnlyList<string> ListFolders(string folder) => _files.ListFolders(folder);

    public void DeleteFile(string path) => _files.DeleteFile(path);

    public void DeleteFolder(string path) => _files.DeleteFolder(path);

    public void Rename(string from, string to) => _files.Rename(from, to);

    public void FlushFolder(string folder) => _files.FlushFolder(folder);

    public (long Total, long Usable) MeasureDisk(string folder) => _files.MeasureDisk(folder);

    public byte[]? ReadAll(string path) => _files.ReadAll(path);

    public void Replace(string path, ReadOnlySpan<byte> bytes) => _files.Replace(path, bytes);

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
}
