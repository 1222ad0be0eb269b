using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Files;

/// <summary>Tails files that grow and are rotated. Its source offsets are a <see cref="FileCheckpoint"/> for each path.</summary>
internal sealed class FileSource(ConnectorContext context) : SourceConnector
{
    /// <summary>Two writes within this interval may give a file the same modification time.</summary>
    private static readonly TimeSpan TimestampGranularity = TimeSpan.FromSeconds(3);
    private readonly FileSelection _selection = new(context.Settings);
    private readonly LineReader _reader = new(context.Settings);
    private readonly string _lastLine = context.Settings.Choice("last-line", "auto", "take", "wait");
    private readonly TimeSpan _settle = context.Settings.Duration("settle", TimeSpan.FromSeconds(5), TimeSpan.Zero, TimeSpan.FromDays(1));
    private readonly TimeSpan _interval = context.Settings.Duration(
        "interval", TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1));

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        IReadOnlyDictionary<string, string> positions, [EnumeratorCancellation] CancellationToken ct)
    {
        var marks = MarksOf(positions);
        for (var isFirst = true; ; isFirst = false)
        {
            ct.ThrowIfCancellationRequested();
            var (scan, batch) = (new FolderScan(_selection, marks), new SourceBatch());

            // A scan during a rotation may miss a file or mistake it for a new one, so a change counts only when two scans agree.
            if (scan.Agrees(marks) || new FolderScan(_selection, marks).Agrees(scan.Marks))
            {
                Fill(batch, scan);
                foreach (var gone in marks.Keys.Except(scan.Marks.Keys)) batch.Positions[gone] = null;
                foreach (var (path, mark) in scan.Marks.Except(marks)) batch.Positions[path] = mark.ToSourceOffset();
                marks = scan.Marks;
            }

            if (isFirst || batch.Positions.Count > 0) yield return batch;
            if (!batch.IsFull) await Task.Delay(_interval, context.Clock, ct);
        }
    }

    public override Task<ConnectorLag?> MeasureAsync(IReadOnlyDictionary<string, string> positions, CancellationToken ct)
    {
        var scan = new FolderScan(_selection, MarksOf(positions));
        var bytes = scan.Files.Sum(file => scan.Marks.TryGetValue(file.Path, out var mark) ? Math.Max(0, file.Length - mark.Offset) : 0);
        var isMissing = !scan.Files.Any(file => file.IsSelected) && !Directory.Exists(_selection.From);
        return Task.FromResult<ConnectorLag?>(new(bytes, "bytes", isMissing ? $"there is no text file {_selection.From} yet" : null));
    }

    private static Dictionary<string, FileCheckpoint> MarksOf(IReadOnlyDictionary<string, string> positions) =>
        positions.ToDictionary(each => each.Key, each => FileCheckpoint.Parse(each.Value));

    private void Fill(SourceBatch batch, FolderScan scan)
    {
        foreach (var listed in scan.Files.TakeWhile(_ => !batch.IsFull))
        {
            if (!scan.Marks.TryGetValue(listed.Path, out var mark) || mark.IsDoneWith(listed)) continue;
            using var file = OpenFile.At(listed.Path);
            var age = context.Clock.GetUtcNow().UtcDateTime - listed.Written;
            var mayLackLineEnd = listed.IsRotated || _lastLine == "take" || (_lastLine == "auto" && mark.Format != "lines");
            var takesLastLine = age >= _settle && mayLackLineEnd;
            for (var before = -1L; before < mark.Offset && mark.Offset < listed.Length && !batch.IsFull;)
            {
                // The file was just rotated. Stop, because its remainder must precede the later files.
                if (file is null
                    || _reader.Read(file, listed.Path, mark, takesLastLine ? listed.Length : null, age >= _settle, batch) is not { } after)
                {
                    return;
                }

                before = mark.Offset;
                scan.Marks[listed.Path] = mark = after;
            }

            if (age >= TimestampGranularity) scan.Marks[listed.Path] = mark with { Written = listed.Written };
        }
    }
}
