using System.Runtime.CompilerServices;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>Gives a new connector its position, and the rows of all tables as they are there. What it has to leave is read by the
/// <see cref="IncrementalSnapshots"/>.</summary>
/// <remarks>A later run uses it for added tables whose rows are skipped. They must have their place before the run counts as
/// started.</remarks>
internal static class FirstSnapshot
{
    /// <summary>Makes one attempt.</summary>
    public static async IAsyncEnumerable<SourceBatch> ReadAsync(
        MySqlCapture capture, TablePlan plan, SnapshotTargets targets, [EnumeratorCancellation] CancellationToken ct)
    {
        var progress = capture.Progress;
        var names = plan.AwaitingSnapshot.Where(table => targets.IsFirstStart || targets.SkipsRows(table)).Select(TableName.Of).ToList();
        if (names is [] && !targets.IsFirstStart) yield break;
        if (progress.Position is { } position) await capture.Binlog.AwaitVisibleAsync(position, capture.Clock, ct);
        await using var view = new SnapshotView(capture);
        if (!await view.TryOpenAsync(names, [], ct))
        {
            names.ForEach(plan.Forget);
            yield break;
        }

        view.Watch();
        progress.Gtids ??= view.Before is null ? await capture.Binlog.BeforeAsync(view.Start, ct) : new MySqlGtidSet($"{view.Before}");
        var window = capture.Window = targets.WindowOf(view, []);
        await foreach (var due in new BinlogStream(capture, plan, null).ReadAsync(ct))
        {
            if (!targets.IsFirstStart) yield return due.TakeBatch();
        }

        capture.Window = null;
        await using var snapshot = new ViewSnapshot(capture, targets, view, window, await targets.BeginAsync(view.Tables, window, ct));
        yield return progress.TakeBatch();
        while (snapshot.Current is not null)
        {
            await snapshot.FillAsync(ct);
            if (snapshot.Current is null) await snapshot.DisposeAsync();
            if (progress.Batch.Positions.Count > 0 || progress.Batch.Records.Count > 0) yield return progress.TakeBatch();
        }
    }
}
