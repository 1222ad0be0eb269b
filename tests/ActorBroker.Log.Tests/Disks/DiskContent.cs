namespace ActorBroker.Testing;

/// <summary>The cached and the durable bytes of one file of a <see cref="MemoryDisk"/>.</summary>
internal sealed class DiskContent
{
    public const int SectorBytes = 512;

    private readonly List<Change> _unflushed = [];
    private readonly List<byte> _durable = [];
    private readonly List<Change> _dropped = [];
    private byte[] _current = [];

    public DiskContent()
    {
    }

    public DiskContent(ReadOnlySpan<byte> durable) => (_durable, _current, Length) = ([.. durable], durable.ToArray(), durable.Length);

    public int Length { get; private set; }

    public long LastWriteMs { get; set; }

    public ReadOnlySpan<byte> Bytes => _current.AsSpan(0, Length);

    public byte[] Durable => [.. _durable];

    public void Write(ReadOnlySpan<byte> bytes, int position)
    {
        Apply(bytes, position);
        var end = position + bytes.Length;
        _dropped.RemoveAll(lost => lost.Position >= position && Math.Min(lost.Position + lost.Bytes!.Length, Length) <= end);
        _unflushed.Add(new Change(position, bytes.ToArray()));
    }

    /// <summary>Changes the cached bytes, and the durable ones as far as they exist.</summary>
    public void Corrupt(ReadOnlySpan<byte> bytes, int position)
    {
        for (var at = position; at < Math.Min(position + bytes.Length, Length); at++)
        {
            _current[at] = bytes[at - position];
            if (at < _durable.Count) _durable[at] = _current[at];
        }
    }

    public void SetLength(int length)
    {
        Resize(length);
        _unflushed.Add(new Change(length, null));
    }

    /// <summary>What is unflushed stays readable, but no flush stores it unless it is written again. The disk keeps what it had there:
    /// the old bytes of a file that is only overwritten, and otherwise zeros.</summary>
    public void DropUnflushed()
    {
        var isInPlace = _unflushed.TrueForAll(change => change.Position + change.Bytes?.Length <= _durable.Count);
        _dropped.AddRange(_unflushed.Where(change => change.Bytes is not null).Select(lost => lost with
        {
            Bytes = isInPlace ? [.. _durable.GetRange(lost.Position, lost.Bytes!.Length)] : new byte[lost.Bytes!.Length],
        }));
    }

    public void Flush()
    {
        // Copy only the bytes from the first changed position on: copying the whole file would make a log's flushes quadratic.
        var unchanged = _unflushed.Aggregate(Math.Min(_durable.Count, Length), (first, change) => Math.Min(first, change.Position));
        _durable.RemoveRange(unchanged, _durable.Count - unchanged);
        _durable.AddRange(Bytes[unchanged..]);
        _unflushed.Clear();
    }

    /// <summary>Chooses the bytes that survive the crash, and makes them durable.</summary>
    public void Crash(CrashKind kind, Random random)
    {
        if (_unflushed.Count > 0 && kind == CrashKind.LoseUnflushed) Restore(_durable);
        if (_unflushed.Count > 0 && kind == CrashKind.TearWrites) Tear(random);
        if (_unflushed.Count > 0 && kind == CrashKind.LoseSectors) LoseSectors(random);
        if (kind != CrashKind.LoseNothing)
        {
            foreach (var lost in _dropped.Where(lost => lost.Position < Length).ToArray())
            {
                Write(lost.Bytes.AsSpan(0, Math.Min(lost.Bytes!.Length, Length - lost.Position)), lost.Position);
            }
        }

        Flush();
    }

    private void Tear(Random random)
    {
        var changes = _unflushed.ToArray();
        var whole = random.Next(changes.Length + 1);
        Restore(_durable);
        for (var i = 0; i < whole; i++)
        {
            if (changes[i].Bytes is { } bytes)
            {
                Apply(bytes, changes[i].Position);
            }
            else
            {
                Resize(changes[i].Position);
            }
        }

        if (whole < changes.Length && changes[whole].Bytes is { } torn)
        {
            Apply(torn.AsSpan(0, random.Next(torn.Length + 1)), changes[whole].Position);
        }
    }

    private void LoseSectors(Random random)
    {
        var written = Bytes.ToArray();
        var shorter = Math.Min(written.Length, _durable.Count);
        var longer = Math.Max(written.Length, _durable.Count);
        Restore(_durable);
        Resize(random.Next(3) switch { 0 => shorter, 1 => longer, _ => random.Next(shorter, longer + 1) });
        for (var at = 0; at < Math.Min(written.Length, Length); at += SectorBytes)
        {
            if (random.Next(2) == 0) continue;
            var end = Math.Min(at + SectorBytes, Math.Min(written.Length, Length));
            written.AsSpan(at, end - at).CopyTo(_current.AsSpan(at));
        }
    }

    private void Restore(List<byte> bytes) => (_current, Length) = (bytes.ToArray(), bytes.Count);

    private void Apply(ReadOnlySpan<byte> bytes, int position)
    {
        if (bytes.IsEmpty) return;
        if (position + bytes.Length > Length) Resize(position + bytes.Length);
        bytes.CopyTo(_current.AsSpan(position));
    }

    private void Resize(int length)
    {
        if (length > _current.Length) Array.Resize(ref _current, Math.Max(length, _current.Length * 2));
        if (length < Length) Array.Clear(_current, length, Length - length);
        Length = length;
    }

    /// <param name="Position">Where the bytes went; without bytes, the new length.</param>
    private sealed record Change(int Position, byte[]? Bytes);
}
