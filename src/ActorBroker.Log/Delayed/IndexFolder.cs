using System.Buffers.Binary;
using System.Globalization;
using ActorBroker.Log.Files;

namespace ActorBroker.Log.Delayed;

/// <summary>The files of the delayed record index: numbered data files, and a state file that lists the live ones.</summary>
/// <remarks>Nothing is flushed, so the index is rebuilt from the log after a reboot.</remarks>
internal sealed class IndexFolder(ILogFiles files, string logFolder)
{
    private const string StateName = "state";
    private const int Version = 2;

    private readonly string _folder = Path.Combine(logFolder, "waiting");
    private readonly List<long> _obsolete = [];
    private long _lastNumber;

    /// <summary>Files that wait for the next <see cref="Save"/> to be deleted.</summary>
    public int ObsoleteCount => _obsolete.Count;

    /// <summary>A data file has failed its check. Until <see cref="Clear"/>, no state is saved that would name it again.</summary>
    public bool IsDamaged { get; private set; }

    public bool Exists => files.FolderExists(_folder);

    private string StatePath => Path.Combine(_folder, StateName);

    /// <summary>Allocates an unused file number.</summary>
    public long NewNumber()
    {
        files.DeleteFile(PathOf(++_lastNumber));    // may be left by a process that was killed before it saved
        return _lastNumber;
    }

    public ILogFile Open(long number) => files.Open(PathOf(number));

    /// <exception cref="InvalidDataException">The file is not as the saved state says.</exception>
    public void Expect(long number, long bytes)
    {
        using var file = Open(number);
        if (file.Length != bytes) throw new InvalidDataException($"{file.Path} has {file.Length} bytes, not {bytes}");
    }

    /// <summary>Invalidates the index, and returns an exception that makes the log's owner reopen the log, which rebuilds the
    /// index.</summary>
    /// <remarks>A rebuild while the log stays open would forget which due records are being delivered, and so deliver them twice.</remarks>
    public LogIOException Damaged(ILogFile file, long position)
    {
        IsDamaged = true;
        Invalidate();
        return new LogIOException(
            $"{file.Path}: is damaged at byte {position}; the index of delayed records is rebuilt from the log", file.Path);
    }

    /// <summary>Deletes a file as soon as the saved state does not name it.</summary>
    public void Retire(long number) => _obsolete.Add(number);

    public void Save(Action<BinaryWriter> write)
    {
        if (IsDamaged) return;
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(files.Boot ?? "");
        writer.Write(_lastNumber);
        writer.Write(_obsolete.Count);
        _obsolete.ForEach(writer.Write);
        write(writer);
        writer.Write(Crc32C.Of(bytes.GetBuffer().AsSpan(0, (int)bytes.Length)));

        var temporary = StatePath + DiskFiles.TemporarySuffix;
        using (var file = files.Open(temporary))
        {
            file.SetLength(0);
            file.Write(bytes.GetBuffer().AsSpan(0, (int)bytes.Length), 0);
        }

        files.Rename(temporary, StatePath);
        _obsolete.ForEach(number => files.DeleteFile(PathOf(number)));
        _obsolete.Clear();
    }

    /// <returns>The data written by <see cref="Save"/>, or null if it is missing, corrupt or from an earlier boot.</returns>
    public BinaryReader? Load()
    {
        if (files.ReadAll(StatePath) is not { Length: > sizeof(uint) } bytes) return null;
        if (Crc32C.Of(bytes.AsSpan(..^sizeof(uint))) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)))) return null;
        var reader = new BinaryReader(new MemoryStream(bytes));
        if (reader.ReadInt32() != Version || reader.ReadString() != files.Boot) return null;
        _lastNumber = reader.ReadInt64();
        for (var left = reader.ReadInt32(); left > 0; left--) _obsolete.Add(reader.ReadInt64());
        return reader;
    }

    /// <summary>Forces a rebuild when the log is next opened.</summary>
    public void Invalidate() => files.DeleteFile(StatePath);

    /// <summary>Leaves an empty folder.</summary>
    public void Clear()
    {
        Delete();
        files.CreateFolder(_folder);
        IsDamaged = false;
    }

    public void Delete()
    {
        Invalidate();
        files.DeleteFolder(_folder);
        _obsolete.Clear();
    }

    private string PathOf(long number) => Path.Combine(_folder, number.ToString(CultureInfo.InvariantCulture));
}
