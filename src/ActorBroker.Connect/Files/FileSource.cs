using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Files;

/// <summary>Tails files that grow and are rotated. Its source offsets are a <see cref="FileCheckpoint"/> for each path.</summary>
internal sealed class FileSource(ConnectorContext context) : BuiltInSource
{
    private readonly FileSelection _selection = new(context.Settings);
    private readonly LineReader _reader = new(context.Settings);
    private readonly string _lastLine = context.Settings.Choice("last-line", "auto", "take", "wait");
    private readonly TimeSpan _settleTime = context.Settings.Duration(
        "settle", TimeSpan.FromSeconds(5), TimeSpan.Zero, TimeSpan.FromDays(1));
    private readonly TimeSpan _interval = context.Settings.Duration(
        "interval", TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1));

    internal override string? KeyedTopic => _reader.KeyedTopic;

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var checkpoints = CheckpointsOf(positions);
        for (var isFirst = true; ; isFirst = false)
        {
            ct.ThrowIfCancellationRequested();
            var (scan, batch) = (Scan(checkpoints), new SourceBatch());

            // A scan during a rotation may miss a file or mistake it for a new one, so a change counts only when two scans agree.
            if (scan.HasSameCheckpoints(checkpoints) || Scan(checkpoints).HasSameCheckpoints(scan.Checkpoints))
            {
                Fill(batch, scan);
                foreach (var gone in checkpoints.Keys.Except(scan.Checkpoints.Keys)) batch.Changes[FileCheckpoint.All[gone]] = null;
                foreach (var (path, checkpoint) in scan.Checkpoints.Except(checkpoints))
                {
                    batch.Changes[FileCheckpoint.All[path]] = checkpoint;
                }

                checkpoints = scan.Checkpoints;
            }

            if (isFirst || batch.Positions.Count > 0) yield return batch;
            if (!batch.IsFull) await Task.Delay(_interval, context.Clock, ct);
        }
    }

    protected override Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct)
    {
        var scan = new FolderScan(_selection, CheckpointsOf(positions), now: null);
        var bytes = scan.Files.Sum(
            file => scan.Checkpoints.TryGetValue(file.Path, out var checkpoint) ? Math.Max(0, file.Length - checkpoint.Offset) : 0);
        var isMissing = !scan.Files.Any(file => file.IsSelected) && !Directory.Exists(_selection.From);
        return Task.FromResult<ConnectorLag?>(new(bytes, "bytes", isMissing ? $"there is no text file {_selection.From} yet" : null));
    }

    private static Dictionary<string, FileCheckpoint> CheckpointsOf(StateView state) =>
        state.KeysOf(FileCheckpoint.All).ToDictionary(path => path, path => state[FileCheckpoint.All[path]]!);

    private FolderScan Scan(Dictionary<string, FileCheckpoint> checkpoints) =>
        new(_selection, checkpoints, context.Clock.GetUtcNow().UtcDateTime);

    private void Fill(SourceBatch batch, FolderScan scan)
    {
        foreach (var listed in scan.Files.TakeWhile(_ => !batch.IsFull))
        {
            if (!scan.Checkpoints.TryGetValue(listed.Path, out var checkpoint) || checkpoint.IsFullyRead(listed)) continue;
            using var file = OpenFile.At(listed.Path);
            var age = context.Clock.GetUtcNow().UtcDateTime - listed.Written;
            var mayLackLineEnd = listed.IsRotated || _lastLine == "take" || (_lastLine == "auto" && checkpoint.Format != "lines");
            var takesLastLine = age >= _settleTime && mayLackLineEnd;
            for (var before = -1L; before < checkpoint.Offset && checkpoint.Offset < listed.Length && !batch.IsFull;)
            {
                // The file was just rotated. Stop, because its remainder must precede the later files.
                if (file is null
                    || _reader.Read(
                        file, listed.Path, checkpoint, takesLastLine ? listed.Length : null, age >= _settleTime, batch) is not { } after)
                {
                    return;
                }

                before = checkpoint.Offset;
                scan.Checkpoints[listed.Path] = checkpoint = after;
            }

            if (age >= ReadContent.TimestampGranularity) scan.Checkpoints[listed.Path] = checkpoint with { Written = listed.Written };
        }
    }
}
