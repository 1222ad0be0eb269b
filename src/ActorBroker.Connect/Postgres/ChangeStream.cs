using System.Runtime.CompilerServices;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>The replication connection of a run: batches its changes, confirms those that are stored, and gives the heartbeats and the
/// snapshots their turns.</summary>
/// <remarks>It stays open when tables come and go. A new connection would decode the WAL again from the oldest open transaction.</remarks>
internal sealed class ChangeStream(CaptureContext capture, CapturePlan plan, IncrementalSnapshots snapshots)
{
    private const long ReleaseWalBytes = 8 * ByteSizes.MiB;
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyTime = TimeSpan.FromSeconds(1);

    /// <summary>The least time between two checks that an alteration has asked for.</summary>
    private static readonly TimeSpan CheckPause = TimeSpan.FromMilliseconds(500);
    private readonly ChangeDecoder _decoder = new(capture, plan, snapshots);
    private readonly LayoutReview _review = new(capture);
    private readonly TimeProvider _clock = capture.Clock;
    private long _heartbeatAt;
    private (ulong Place, long At) _released = (capture.Progress.Next!.Value.Commit, 0);

    private bool IsLogBusy => _clock.GetElapsedTime(_released.At) < BusyTime;

    private bool IsHeartbeatDue => !_review.IsPending && _clock.GetElapsedTime(_heartbeatAt) is var since
        && (since >= capture.Settings.Heartbeat || (plan.WantsCheck && since >= CheckPause));

    /// <summary>Change path 1/10: reads the slot, and confirms what is stored. Next: <see cref="ChangeDecoder.TakeAsync"/>.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var (settings, progress) = (capture.Settings, capture.Progress);
        await capture.Slot.AwaitIdleAsync(ct);
        await using var replication = new LogicalReplicationConnection(settings.Address);
        await replication.Open(ct);
        var options = new PgOutputReplicationOptions(settings.Publication, PgOutputProtocolVersion.V1, messages: true);
        var messages = replication.StartReplication(new PgOutputReplicationSlot(settings.Slot), options, ct);
        await using var feed = new Feed<PgOutputReplicationMessage>(messages, _clock, ct);
        await capture.Slot.HeartbeatAsync(ct);
        _heartbeatAt = _clock.GetTimestamp();
        while (true)
        {
            if (!snapshots.HoldsStream) await FillAsync(feed, replication, ct);
            await snapshots.EmitAsync(_decoder.Reached, _decoder.IsInTransaction, ct);
            if (!_decoder.IsInTransaction && _review.IsDue(_decoder.Reached)) await _review.ApplyAsync(ct);
            if (progress.HasMoved || progress.Batch.Records.Count > 0) yield return progress.TakeBatch();

            // Confirms only whole transactions that are stored. A busy server reports its position only in response to a status update.
            if (_decoder.Reached > (ulong)replication.LastFlushedLsn || IsLogBusy)
            {
                Check.That(progress.Batch.Records.Count == 0 && _decoder.Reached <= progress[ChangePosition.Entry]?.Commit);
                replication.SetReplicationStatus(new NpgsqlLogSequenceNumber(_decoder.Reached));
                await replication.SendStatusUpdate(ct);
            }

            await plan.Publisher.AdvanceAsync();
            if (_decoder.IsInTransaction) continue;
            await ReleaseWalAsync(ct);
            if (IsHeartbeatDue) await HeartbeatAsync(ct);
            await snapshots.ReadAsync(ct);
        }
    }

    private async Task ReleaseWalAsync(CancellationToken ct)
    {
        if (_decoder.Reached <= _released.Place + ReleaseWalBytes) return;
        _released = (_decoder.Reached, _clock.GetTimestamp());
        await capture.Slot.ReleaseWalAsync(ct);
    }

    private async Task HeartbeatAsync(CancellationToken ct)
    {
        var before = plan.Tables;
        var now = await plan.RecheckAsync(ct);
        if (plan.Tables != before)
        {
            _decoder.OnRescheduled();
            snapshots.OnRescheduled();
        }

        await _review.ReadAsync(now ?? [], ct);
        _heartbeatAt = _clock.GetTimestamp();
    }

    private async Task FillAsync(Feed<PgOutputReplicationMessage> feed, ReplicationConnection replication, CancellationToken ct)
    {
        var (batch, isBusy) = (capture.Progress.Batch, IsLogBusy || snapshots.IsReading);
        for (var startedAt = _clock.GetTimestamp(); !batch.IsFull && !snapshots.HoldsStream;)
        {
            if (!await feed.WaitAsync((batch.Records.Count > 0 || isBusy ? Linger : IdlePause) - _clock.GetElapsedTime(startedAt)))
            {
                // The position of the last keepalive. It cannot exceed the commit position of a transaction that is about to arrive.
                if (!_decoder.IsInTransaction) _decoder.AdvanceTo((ulong)replication.LastReceivedLsn);
                return;
            }

            var message = feed.Take();
            if (message is BeginMessage begin) await _decoder.Replay.CheckAsync(begin, ct);
            await _decoder.TakeAsync(message, ct);
            if (_decoder.IsInTransaction) continue;

            // Snapshots and heartbeats run only between transactions. Under load a full batch rarely ends there, so end the batch early.
            if (snapshots.IsDue(_decoder.Reached) || _review.IsDue(_decoder.Reached) || IsHeartbeatDue) return;
        }
    }
}
