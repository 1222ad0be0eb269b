using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>What the binlog has of the time between two starts of a server.</summary>
/// <param name="CreatedAt">The Unix time of its first file that was read.</param>
/// <param name="IsWhole">Whether the server started with that file.</param>
internal sealed record ServerRun(long CreatedAt, bool IsWhole)
{
    /// <summary>Null after a crash.</summary>
    public long? StoppedAt { get; private set; }

    /// <summary>Those of which it has logged rows, if it is whole.</summary>
    public HashSet<string> Databases { get; } = [];

    /// <summary>Reads the binlog from a place into the present run, which is the last result.</summary>
    /// <param name="startedAt">The Unix time of the server's last start.</param>
    public static async Task<List<ServerRun>> ReadAllAsync(
        MySqlCapture capture, BinlogPlace from, string lastFile, long startedAt, CancellationToken ct)
    {
        List<ServerRun> runs = [];
        await using var binlog = capture.NewConnection();
        await binlog.StartAsync(from, ct);
        try
        {
            for (var file = from.File; ;)
            {
                ct.ThrowIfCancellationRequested();
                if (!binlog.TryRead(out var next)) await binlog.WaitAsync(ct);
                else if (next.Type == EventType.Rotate) file = BinlogPlace.Of(next).File;
                else runs.LastOrDefault()?.Take(next, capture.Server.IsMariaDb);
                if (next.Type != EventType.FormatDescription) continue;
                if (runs.Count == 0 || IsFirstOfRun(next)) runs.Add(new(next.Seconds, IsFirstOfRun(next)));
                if (file == lastFile || next.Seconds > startedAt) break;
            }
        }
        catch (Exception cause) when (cause is BinlogRefusedException { IsEnd: true } or BinlogRefusedException { IsUnreadable: true }
            or InvalidDataException)
        {
            // The stream reports a damaged file, if it needs any of it.
        }

        return runs;
    }

    /// <summary>Only the file that a server opens at its start has a creation time after the versions in its format description.</summary>
    private static bool IsFirstOfRun(in BinlogEvent format)
    {
        const int VersionsBytes = 52;
        var reader = new EventReader(format.Body.Span);
        reader.Bytes(VersionsBytes);
        return reader.LittleEndian(4) != 0;
    }

    private void Take(in BinlogEvent next, bool isMariaDb)
    {
        if (next.Type == EventType.Stop) StoppedAt = next.Seconds;
        if (next.Type == EventType.TableMap && IsWhole) Databases.Add(TableMap.Parse(next.Body.ToArray(), isMariaDb).Database);
    }
}
