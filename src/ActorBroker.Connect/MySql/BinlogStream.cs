using System.Runtime.CompilerServices;
using ActorBroker.Connect.MySql.Binlog;

namespace ActorBroker.Connect.MySql;

/// <summary>One connection to the binlog: batches its changes, and repeats the checks.</summary>
/// <param name="snapshots">They get their turns. If null, the stream ends with the capture's window.</param>
internal sealed class BinlogStream(MySqlCapture capture, TablePlan plan, IncrementalSnapshots? snapshots)
{
    /// <summary>Limits the commits that only skip the changes of other tables.</summary>
    private static readonly TimeSpan PositionInterval = TimeSpan.FromMilliseconds(150);
    private readonly BinlogProgress _progress = capture.Progress;
    private EventDecoder _decoder = null!;
    private long _checkedAt = capture.Clock.GetTimestamp();

    private bool IsSnapshotDue => !_decoder.IsInTransaction && (snapshots?.IsDue ?? !_progress.Reached.IsBefore(capture.Window!.End));

    private bool IsAtEnd => snapshots is null && IsSnapshotDue;

    private bool IsHeartbeatDue => capture.Clock.GetElapsedTime(_checkedAt) >= capture.Settings.Heartbeat;

    private bool IsCheckDue => snapshots is not null && !_decoder.IsInTransaction && (plan.IsOutdated || IsHeartbeatDue);

    /// <summary>Yields whenever the batch of the offsets should be stored. The caller takes it, also after the end.</summary>
    public async IAsyncEnumerable<BinlogProgress> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        await using var reader = new TransactionReader(capture);
        _decoder = new(capture, plan, reader);
        if (IsAtEnd) yield break;
        await reader.StartAsync(_progress.Gtids!, ct);
        for (var (storedAt, isIdle, isQuiet) = (capture.Clock.GetTimestamp(), false, false); !IsAtEnd;)
        {
            // A large transaction needs a wait to go on.
            var hasWork = snapshots is { IsReading: true } && !reader.IsScanning;
            if (snapshots is not { HoldsStream: true }) isIdle = await FillAsync(reader, waits: isIdle && !hasWork && !IsSnapshotDue, ct);
            if (IsCheckDue)
            {
                // While events are on their way, the server may purge the files that they came from.
                var checksHistory = IsHeartbeatDue && isQuiet && !reader.IsScanning && !_progress.HasMoved;
                if (checksHistory) await capture.Binlog.ThrowIfInvalidAsync(_progress.Position!, ct);
                await plan.CheckAsync(ct);
                _checkedAt = capture.Clock.GetTimestamp();
                snapshots!.Reschedule();
            }

            if (snapshots is not null) _decoder.ForgetMaps(await snapshots.EmitAsync(_decoder.IsInTransaction, ct));
            var hasNews = _progress.Batch.Records.Count > 0 || _progress.Batch.Positions.Count > 0;
            isQuiet = isIdle && !hasNews;
            if (hasNews || (capture.Clock.GetElapsedTime(storedAt) >= PositionInterval && _progress.HasMoved))
            {
                _decoder.RecordPartial();
                yield return _progress;
                storedAt = capture.Clock.GetTimestamp();
            }

            if (snapshots is not null && !_decoder.IsInTransaction) _decoder.ForgetMaps(await snapshots.ReadAsync(ct));
        }
    }

    /// <returns>Whether it has taken all events that have arrived.</returns>
    private async Task<bool> FillAsync(TransactionReader reader, bool waits, CancellationToken ct)
    {
        const int EventsMax = 200_000;
        try
        {
            if (waits) await reader.WaitAsync(ct);
            for (var count = 0; count < EventsMax && !_progress.Batch.IsFull; count++)
            {
                ct.ThrowIfCancellationRequested();
                if (capture.Window is not null && IsSnapshotDue) break;
                if (!reader.TryRead(out var next)) return true;
                _decoder.Approach(next);
                if (capture.Window is not null && IsSnapshotDue)
                {
                    reader.Unread(next);
                    break;
                }

                await _decoder.TakeAsync(next, ct);
                if (IsSnapshotDue || IsCheckDue) break;
            }

            return false;
        }
        catch (Exception cause) when (cause is BinlogRefusedException { IsUnreadable: true } or InvalidDataException)
        {
            await capture.Binlog.CheckAsync(_progress.Position!, capture.NewConnection, ct);
            throw new ConnectorException(
                $"the binlog cannot be read after {_progress.Gtids}: {cause.Message}. If that lasts, begin a new file "
                + $"(FLUSH BINARY LOGS), and then {capture.Binlog.Remedy}");
        }
    }
}
