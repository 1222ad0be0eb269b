using System.Runtime.CompilerServices;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;
using Npgsql.Replication.PgOutput.Messages;
using NpgsqlTypes;

namespace ActorBroker.Connect.Postgres;

/// <summary>One replication connection: batches its changes, confirms those that are stored, and sends the heartbeats.</summary>
/// <param name="until">The stream ends before the first commit at or after this WAL position. If null, the stream ends when
/// <paramref name="plan"/> is out of date.</param>
internal sealed class ChangeStream(CaptureContext capture, CapturePlan plan, ulong? until)
{
    private const long ReleaseWalBytes = 8 * ByteSizes.MiB;
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BusyTime = TimeSpan.FromSeconds(1);
    private readonly IncrementalSnapshot _incremental = new(capture, until is null ? plan.Tables : []);

    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken ct)
    {
        var (settings, slot, progress, clock) = (capture.Settings, capture.Slot, capture.Progress, capture.Clock);
        var decoder = new ChangeDecoder(capture, plan.Tables, _incremental);
        await slot.AwaitIdleAsync(ct);
        await using var replication = new LogicalReplicationConnection(settings.Address);
        await replication.Open(ct);
        var options = new PgOutputReplicationOptions(settings.Publication, PgOutputProtocolVersion.V1, messages: true);
        var messages = replication.StartReplication(new PgOutputReplicationSlot(settings.Slot), options, ct);
        await using var feed = new Feed<PgOutputReplicationMessage>(messages, clock, ct);
        await slot.HeartbeatAsync(ct);
        var (heartbeatAt, released) = (clock.GetTimestamp(), (Place: progress.Next!.Value.Commit, At: 0L));
        for (var isOver = false; !isOver;)
        {
            var isLogBusy = clock.GetElapsedTime(released.At) < BusyTime;
            isOver = await FillAsync(feed, decoder, replication, isLogBusy, heartbeatAt, ct);
            if (!decoder.IsInTransaction) _incremental.Emit(decoder.Reached);
            if (progress.HasMoved) yield return progress.TakeBatch();

            // Confirms only whole transactions that are stored. A busy server reports its position only in response to a status update.
            if (decoder.Reached > (ulong)replication.LastFlushedLsn || isLogBusy)
            {
                replication.SetReplicationStatus(new NpgsqlLogSequenceNumber(decoder.Reached));
                await replication.SendStatusUpdate(ct);
            }

            if (decoder.IsInTransaction) continue;
            if (decoder.Reached > released.Place + ReleaseWalBytes)
            {
                released = (decoder.Reached, clock.GetTimestamp());
                await slot.ReleaseWalAsync(ct);
            }

            if (clock.GetElapsedTime(heartbeatAt) >= settings.Heartbeat)
            {
                await slot.HeartbeatAsync(ct);
                isOver |= await plan.RecheckAsync(mayReschedule: until is null, ct);
                heartbeatAt = clock.GetTimestamp();
            }

            if (!isOver) await _incremental.ReadAsync(ct);
        }
    }

    /// <returns>Whether the stream is over.</returns>
    private async Task<bool> FillAsync(
        Feed<PgOutputReplicationMessage> feed,
        ChangeDecoder decoder,
        ReplicationConnection replication,
        bool isLogBusy,
        long heartbeatAt,
        CancellationToken ct)
    {
        var (batch, clock) = (capture.Progress.Batch, capture.Clock);
        for (var startedAt = clock.GetTimestamp(); !batch.IsFull;)
        {
            if (!await feed.WaitAsync((batch.Records.Count > 0 || isLogBusy ? Linger : IdlePause) - clock.GetElapsedTime(startedAt)))
            {
                // The position of the last keepalive. It cannot exceed the commit position of a transaction that is about to arrive.
                if (!decoder.IsInTransaction) decoder.AdvanceTo(Math.Min((ulong)replication.LastReceivedLsn, until ?? ulong.MaxValue));
                break;
            }

            var message = feed.Take();
            if (message is BeginMessage begin)
            {
                await decoder.Replay.CheckAsync(begin, ct);
                if ((ulong)begin.TransactionFinalLsn >= until) return true;
            }

            await decoder.TakeAsync(message, ct);
            if (decoder.IsInTransaction) continue;
            if (until is null && decoder.WantsSnapshot) return true;

            // Incremental snapshots and heartbeats run only between transactions. Under load a full batch rarely ends there, so end the
            // batch early when a snapshot chunk or a heartbeat is due.
            if (_incremental.IsDue(decoder.Reached) || clock.GetElapsedTime(heartbeatAt) >= capture.Settings.Heartbeat) break;
        }

        return false;
    }
}
