using System.Runtime.CompilerServices;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Gives a new connector its position, and the rows of all tables as they are there. What its <see cref="DatabaseView"/> has to
/// leave is read by the <see cref="IncrementalSnapshots"/>.</summary>
internal static class FirstSnapshot
{
    public static async IAsyncEnumerable<SourceBatch> ReadAsync(
        CaptureContext capture, SourceTable[] tables, [EnumeratorCancellation] CancellationToken ct)
    {
        var progress = capture.Progress;
        await using var view = new DatabaseView(capture.Settings, capture.Clock);
        var origin = capture.SnapshotAt((progress.Next = await view.BeginAtPositionAsync(ct)).Value);
        view.StartReading(tables);
        SourceTable? table = null;
        await foreach (var chunk in view.Chunks.ReadAllAsync(ct))
        {
            if (!ReferenceEquals(table, chunk.Table))
            {
                table = chunk.Table;
                await capture.Layouts.PrepareSnapshotAsync(table, chunk.Layout, ct);
            }

            foreach (var row in chunk.Rows)
            {
                capture.Add(new(table, origin, "r", After: row));
                if (!progress.Batch.IsFull && progress.Batch.Records.Count < capture.Settings.ChunkRows) continue;
                progress[table] = progress[table] with { After = table.KeyOf(row) };
                yield return progress.TakeBatch();
            }

            progress[table] = progress[table].Following(chunk);
            if (chunk.IsLast) yield return progress.TakeBatch();
        }
    }
}
