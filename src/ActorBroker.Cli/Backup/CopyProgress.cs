using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Backup;

/// <summary>Counts what is copied, and shows it on the error stream while a person watches.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="recordsTotal">As far as it is known; a part of them may not exist any more.</param>
internal sealed class CopyProgress(CliIo io, long recordsTotal) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private readonly Lock _gate = new();
    private readonly long _started = io.Clock.GetTimestamp();
    private TimeSpan _shown;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public TimeSpan Elapsed => io.Clock.GetElapsedTime(_started);

    /// <summary>For the last line: records, bytes, seconds and bytes a second.</summary>
    public string Summary => $"{Words.Count(Records, "record")}, {Words.Size(Bytes)} in {Elapsed.TotalSeconds:0.0} s ({Words.Size(Bytes / Elapsed.TotalSeconds)}/s)";

    public void Add(long records, long bytes)
    {
        lock (_gate)
        {
            (Records, Bytes) = (Records + records, Bytes + bytes);
            var now = Elapsed;
            if (!io.IsInteractive || now - _shown < Pause) return;
            _shown = now;
            io.Error.Write($"\r{Bar.Of(Records, recordsTotal, io.ErrorPalette)} of {Words.Count(recordsTotal, "record")}, {Words.Size(Bytes)}, {Words.Size(Bytes / now.TotalSeconds)}/s    ");
        }
    }

    /// <summary>Writes a line of its own, not over the one that is shown.</summary>
    public void Tell(string line)
    {
        lock (_gate)
        {
            EndLine();
            io.Error.WriteLine(line);
        }
    }

    public void Dispose()
    {
        lock (_gate) EndLine();
    }

    private void EndLine()
    {
        if (_shown > TimeSpan.Zero) io.Error.WriteLine();
        _shown = TimeSpan.Zero;
    }
}
