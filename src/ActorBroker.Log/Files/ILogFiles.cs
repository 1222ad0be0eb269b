namespace ActorBroker.Log.Files;

/// <summary>The broker's file system abstraction, which tests and the simulation replace.</summary>
/// <remarks>Thread-safe. Every member throws <see cref="LogIOException"/> on an I/O error. An open file may be deleted or
/// replaced, and its folder renamed or deleted: the handle keeps its content, and the name is free at once.</remarks>
internal interface ILogFiles
{
    /// <summary>Identifies the machine's current boot; a change means that unflushed writes may be lost. Null if unavailable.</summary>
    string? Boot { get; }

    /// <summary>Opens a file for reading and writing; creates it when it is missing.</summary>
    ILogFile Open(string path);

    /// <summary>Opens a file that another thread may delete at any time, and never creates it.</summary>
    ILogFile OpenExisting(string path) => FileExists(path) ? Open(path) : throw new LogIOException($"{path} does not exist", path);

    bool FileExists(string path);

    bool FolderExists(string path);

    /// <summary>Creates the folder and its parents; no effect when it is there.</summary>
    void CreateFolder(string path);

    /// <summary>Names (not paths) of the files in a folder, in ordinal order; empty when the folder is missing.</summary>
    IReadOnlyList<string> ListFiles(string folder);

    /// <summary>Names (not paths) of the folders in a folder, in ordinal order; empty when the folder is missing.</summary>
    IReadOnlyList<string> ListFolders(string folder);

    /// <summary>Deletes a file; no effect when it is missing.</summary>
    void DeleteFile(string path);

    /// <summary>Deletes a folder with all it holds; no effect when it is missing.</summary>
    void DeleteFolder(string path);

    /// <summary>Renames a file or a folder, over an existing file if there is one.</summary>
    void Rename(string from, string to);

    /// <summary>Makes creations, renames and deletions in a folder durable (fsync of the directory).</summary>
    void FlushFolder(string folder);

    /// <summary>Bytes of the disk that a folder is on, and how many of them this process could still write.</summary>
    (long Total, long Usable) MeasureDisk(string folder);

    /// <summary>The whole content of a small file, or null when it is missing.</summary>
    byte[]? ReadAll(string path);

    /// <summary>Replaces a small file in one step: after a crash it holds the old bytes or the new ones, and these are durable.</summary>
    void Replace(string path, ReadOnlySpan<byte> bytes);
}
