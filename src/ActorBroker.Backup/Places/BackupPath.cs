namespace ActorBroker.Backup;

/// <summary>A file or folder of a backup, on a disk or in an object store. Its text is its path or URL.</summary>
internal closed record BackupPath
{
    public abstract string Name { get; }

    public abstract BackupPath Parent { get; }

    /// <summary>Null if there is no such file.</summary>
    public abstract long? Length { get; }

    public abstract bool IsFolder { get; }

    /// <summary>False in an object store, where each run starts new files.</summary>
    public abstract bool CanAppend { get; }

    public static implicit operator BackupPath(string path) => new DiskPath(path);

    public static BackupPath operator /(BackupPath folder, string name) => folder.Child(name);

    /// <summary>The files and folders in this folder; none if it does not exist.</summary>
    public abstract BackupPath[] Children();

    /// <summary>A seekable stream, to be read asynchronously.</summary>
    public abstract Stream OpenRead();

    /// <summary>Creates the file, or continues it at <paramref name="position"/>. Finish with <see cref="CommitAsync"/>.</summary>
    public abstract FileStream OpenWrite(long position);

    /// <summary>Makes all that was written to a stream of <see cref="OpenWrite"/> durable.</summary>
    public abstract Task CommitAsync(FileStream written);

    public abstract string ReadText();

    /// <summary>Replaces a small file atomically and durably.</summary>
    public abstract void Replace(byte[] content);

    public abstract void Truncate(long length);

    /// <summary>Deletes the file, or the folder with its content. A missing one is no error.</summary>
    public abstract void Delete();

    /// <summary>Takes the exclusive lock of this name.</summary>
    /// <exception cref="IOException">Another command holds it.</exception>
    public abstract IDisposable Lock();

    protected abstract BackupPath Child(string name);
}
