namespace ActorBroker.Backup;

/// <summary>Restricts a backup on a disk to its owner, because it holds records and password hashes. On Windows, files inherit the
/// permissions of their folder.</summary>
internal static class OwnerOnly
{
    private const UnixFileMode OfFile = UnixFileMode.UserRead | UnixFileMode.UserWrite, OfFolder = OfFile | UnixFileMode.UserExecute;

    public static FileStream Open(string path, FileStreamOptions options)
    {
        if (!OperatingSystem.IsWindows() && options.Mode != FileMode.Open) options.UnixCreateMode = OfFile;
        return new(path, options);
    }

    public static void CreateFolder(string path) =>
        _ = OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, OfFolder);

    /// <summary>Takes all permissions from the group and from others, also below a folder. It follows no link below it.</summary>
    public static void Restrict(FileSystemInfo entry)
    {
        if (OperatingSystem.IsWindows()) return;
        const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
            | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        var mode = File.GetUnixFileMode(entry.FullName);
        if ((mode & Others) != 0) File.SetUnixFileMode(entry.FullName, mode & ~Others);
        var children = (entry as DirectoryInfo)?.EnumerateFileSystemInfos("*", new EnumerationOptions
        {
            AttributesToSkip = FileAttributes.ReparsePoint,
        });
        foreach (var child in children ?? []) Restrict(child);
    }
}
