namespace ActorBroker.Log.Files;

/// <summary>One open file. Positions and sizes are bytes.</summary>
/// <remarks>Owned by one log; only <see cref="Flush"/> and <see cref="Read"/> may be called from another thread than the owner's.
/// Every member throws <see cref="LogIOException"/> on an I/O error.</remarks>
internal interface ILogFile : IDisposable
{
    string Path { get; }

    long Length { get; }

    /// <summary>The file's modification time in milliseconds since 1970, UTC.</summary>
    long LastWriteMs { get; }

    /// <summary>Reads up to <paramref name="buffer"/>.Length bytes from <paramref name="position"/>; fewer only at the end of the
    /// file.</summary>
    int Read(Span<byte> buffer, long position);

    /// <summary>False if reading this byte would wait for the disk. True if it would not, or if the system cannot tell.</summary>
    bool IsCached(long position) => true;

    /// <summary>Writes all of <paramref name="bytes"/>; the file grows as needed. After an exception the written range is
    /// unknown.</summary>
    void Write(ReadOnlySpan<byte> bytes, long position);

    /// <summary>Writes the buffers back to back with as few system calls as possible.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position);

    /// <summary>Truncates or extends the file.</summary>
    void SetLength(long length);

    /// <summary>Makes everything written so far durable (fsync). Safe from any thread while the file is open.</summary>
    void Flush();

    /// <summary>Like <see cref="Flush"/>, but it may leave out the modification time (fdatasync).</summary>
    void FlushData() => Flush();
}
