using ActorBroker.Log.Files;

namespace ActorBroker.Backup;

/// <summary>A part of a backup in a directory, where files are appended to and the operating system holds the lock.</summary>
internal sealed record DiskPath(string Text) : BackupPath
{
    /// <summary>Lets a restore or a verification read while a backup appends, replaces and deletes, on Windows too.</summary>
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    public override string Name => Path.GetFileName(Text);

    public override BackupPath Parent => Path.GetDirectoryName(Text)!;

    public override long? Length => File.Exists(Text) ? new FileInfo(Text).Length : null;

    public override bool IsFolder => Directory.Exists(Text);

    public override bool CanAppend => true;

    private string Folder => Path.GetDirectoryName(Path.GetFullPath(Text))!;

    public override BackupPath[] Children() => IsFolder ? [.. Directory.GetFileSystemEntries(Text)] : [];

    public override Stream OpenRead() =>
        new FileStream(Text, FileMode.Open, FileAccess.Read, Shared, 0, FileOptions.Asynchronous | FileOptions.SequentialScan);

    public override FileStream OpenWrite(long position)
    {
        CreateDurably(Folder);
        var file = OwnerOnly.Open(Text, new()
        {
            Mode = position == 0 ? FileMode.Create : FileMode.Open,
            Access = FileAccess.Write,
            BufferSize = 0,
            Options = FileOptions.Asynchronous,
        });
        file.Position = position;
        return file;
    }

    public override Task CommitAsync(FileStream written)
    {
        DiskFlush.File(written);
        DiskFlush.Folder(Folder);
        return Task.CompletedTask;
    }

    public override string ReadText()
    {
        using var reader = new StreamReader(SharingRetry.Run(() => new FileStream(Text, FileMode.Open, FileAccess.Read, Shared)));
        return reader.ReadToEnd();
    }

    public override void Replace(byte[] content)
    {
        using (var file = OwnerOnly.Open($"{Text}.new", new() { Mode = FileMode.Create, Access = FileAccess.Write }))
        {
            file.Write(content);
            DiskFlush.File(file);
        }

        SharingRetry.Run(() => File.Move($"{Text}.new", Text, overwrite: true));
        DiskFlush.Folder(Folder);
    }

    public override void Truncate(long length)
    {
        using var file = new FileStream(Text, FileMode.Open, FileAccess.Write);
        file.SetLength(length);
        DiskFlush.File(file);
    }

    public override void Delete()
    {
        if (IsFolder)
        {
            SharingRetry.Run(() => Directory.Delete(Text, recursive: true));
        }
        else if (File.Exists(Text))
        {
            SharingRetry.Run(() => File.Delete(Text));
        }
    }

    public override IDisposable Lock() =>
        OwnerOnly.Open(Text, new() { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.None });

    public override string ToString() => Text;

    protected override BackupPath Child(string name) => Path.Combine(Text, name);

    /// <summary>A flushed file is lost in a power failure unless the names of all its directories are flushed too.</summary>
    private static void CreateDurably(string folder)
    {
        if (!Directory.Exists(folder) && Path.GetDirectoryName(folder) is { } parent)
        {
            CreateDurably(parent);
            OwnerOnly.CreateFolder(folder);
            DiskFlush.Folder(parent);
        }
    }
}
