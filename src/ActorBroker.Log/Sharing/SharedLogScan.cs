using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Reads the entries of a shared log that are still needed, and tells damage from a write that a crash has interrupted.</summary>
internal sealed class SharedLogScan
{
    private const int SectorsPerRead = 512;

    private readonly Dictionary<long, List<Entry>> _entries = [];

    /// <summary>The first sector after the last whole group.</summary>
    private long _end;

    private (long First, long End, int Found, byte[] Payload) _group = (0, 0, 0, []);

    private SharedLogScan()
    {
    }

    /// <summary>Entries that were durable may be missing.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>The process whose tokens the file is for. 0 if no log was enrolled when it was emptied.</summary>
    public int Process { get; private init; }

    /// <summary>A file that is missing counts as damaged.</summary>
    /// <exception cref="LogIOException">The file cannot be read.</exception>
    public static SharedLogScan Read(ILogFiles files, string path)
    {
        using var file = files.FileExists(path) ? files.OpenExisting(path) : null;
        if (file is null || SharedLogFile.ReadHeader(file) is not var (sectors, firstNeeded, process)) return new() { IsDamaged = true };

        var scan = new SharedLogScan { _end = firstNeeded, Process = process };
        var buffer = new byte[Math.Min(sectors, SectorsPerRead) * SharedLogSector.Bytes];
        for (var (number, end) = (firstNeeded, firstNeeded + sectors); number < end;)
        {
            var count = Math.Min(SectorsPerRead, Math.Min(end - number, sectors - (number % sectors)));
            var part = buffer.AsSpan(0, (int)count * SharedLogSector.Bytes);
            part[file.Read(part, SharedLogFile.PositionOf(number, sectors))..].Fill(byte.MaxValue);    // what is cut off is damaged
            for (; !part.IsEmpty; part = part[SharedLogSector.Bytes..])
            {
                scan.Add(part[..SharedLogSector.Bytes], number++, sectors);
            }
        }

        return scan;
    }

    /// <summary>The entries of one log, in the order in which they were written.</summary>
    public IReadOnlyList<Entry> EntriesOf(long token) => _entries.GetValueOrDefault(token) ?? [];

    private void Add(ReadOnlySpan<byte> sector, long number, long sectorsPerLap)
    {
        if (SharedLogSector.Read(sector, number) is not var (index, count))
        {
            var mayBelongToGroup = number == _end || number < _group.End;
            IsDamaged |= mayBelongToGroup && !SharedLogSector.IsUnwritten(sector, number, sectorsPerLap);
            return;
        }

        var first = number - index;
        IsDamaged |= first > _end;    // a group is written only when the one before it is durable
        if (first != _group.First) _group = (first, first + count, 0, new byte[count * SharedLogSector.PayloadBytes]);
        if (first + count != _group.End) return;

        sector[..SharedLogSector.PayloadBytes].CopyTo(_group.Payload.AsSpan(index * SharedLogSector.PayloadBytes));
        if (++_group.Found < count) return;

        AddEntries(_group.Payload);
        _end = _group.End;
    }

    private void AddEntries(ReadOnlyMemory<byte> payload)
    {
        while (payload.Length >= SharedLogSector.EntryHeaderBytes)
        {
            var (token, position, length) = SharedLogSector.ReadEntryHeader(payload.Span);
            payload = payload[SharedLogSector.EntryHeaderBytes..];
            if (length <= 0 || length > payload.Length || position < 0) return;

            _entries.TryAdd(token, []);
            _entries[token].Add(new Entry(position, payload[..length]));
            payload = payload[length..];
        }
    }

    /// <summary>Bytes of a segment, and their place in it.</summary>
    public readonly record struct Entry(int Position, ReadOnlyMemory<byte> Bytes);
}
