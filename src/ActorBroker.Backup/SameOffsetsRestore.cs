using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Restores one partition at its original offsets. Until the restore completes, the topic is a linked topic: a copy that refuses
/// producers and accepts batches at given offsets.</summary>
internal sealed class SameOffsetsRestore(BrokerAdmin admin, BackupFolder folder, RestoreTopic topic, int number)
{
    /// <summary>The topic's link setting during the restore, which every write must name. The suffix makes producers retry until the topic
    /// is opened to them.</summary>
    public const string Token = InternalNames.Prefix + "restore" + LinkNames.PromotingSuffix;

    private const int WindowBytes = 4 * ByteSizes.MiB;

    private readonly CopyTarget _target = new(admin, new(topic.State.Name, number), Token);
    private readonly BackedUpPartition _stored = topic.Entry.Partitions[number];

    /// <summary>The source's log start, unless the backup has older records.</summary>
    public long Start => Math.Min(
        number < topic.Entry.Starts.Count ? topic.Entry.Starts[number] : long.MaxValue,
        _stored.Files is [var first, ..] ? first.From : _stored.End);

    /// <summary>The end of the restored partition so far.</summary>
    public long End { get; private set; }

    /// <summary>The number of records that earlier runs have restored.</summary>
    public long Resumed { get; private set; }

    private BackupPath Folder => folder.FolderOf(topic.Entry, number);

    public async Task ResumeAsync(CancellationToken ct)
    {
        End = await _target.WriteAsync(CopySlice.None, 0, ct);
        Resumed = (await OffsetRanks.OfAsync(Folder, _stored, [End], ct))[End];
    }

    /// <param name="copied">Called with the number of records and bytes written.</param>
    public async Task WriteAsync(Action<long, long> copied, CancellationToken ct)
    {
        using var data = new StoredBatches(Folder, _stored);
        using var delayed = new DelayedBatches(folder, topic.Entry, number).Open();
        if (!await data.SkipAsync(Resumed, ct))
        {
            throw new BackupException(
                $"{topic.State.Name}-{number} ends inside a batch of the backup: delete the topic, and repeat the command");
        }

        var (hasData, hasDelayed) = (await data.NextAsync(ct), await delayed.NextAsync(ct));
        var (window, inFlight) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var (sending, erasures) = (Task.CompletedTask, new Queue<byte[]>(_stored.Erasures));
        while (hasData || hasDelayed || erasures.Count > 0)
        {
            long records = 0;
            window.ResetWrittenCount();
            while ((hasData || hasDelayed || erasures.Count > 0) && window.WrittenCount < WindowBytes)
            {
                var (dataAt, delayedAt) = (hasData ? OffsetOf(data) : long.MaxValue, hasDelayed ? OffsetOf(delayed) : long.MaxValue);
                if (erasures.TryPeek(out var erasure) && StoredErasures.OffsetOf(erasure) is var at && at <= Math.Min(dataAt, delayedAt))
                {
                    // The file of delayed records has an indexed topic's erasures too, while the cluster has them.
                    if (at != delayedAt) window.Write(erasure);
                    erasures.Dequeue();
                }
                else if (delayedAt < dataAt)
                {
                    window.Write(delayed.Current.Span);
                    hasDelayed = await delayed.NextAsync(ct);
                }
                else
                {
                    AddCommitted(data.Current.Span, window);
                    records += data.RecordsThroughCurrent - data.RecordsBefore;
                    hasData = await data.NextAsync(ct);
                }
            }

            await sending;
            sending = SendWindowAsync(window.WrittenMemory, records);
            (window, inFlight) = (inFlight, window);
        }

        await sending;
        await SendAsync(default, _stored.End, ct);
        await _target.WriteAsync(CopySlice.None, Start, ct);

        async Task SendWindowAsync(ReadOnlyMemory<byte> batches, long records)
        {
            await SendAsync(batches, 0, ct);
            copied(records, batches.Length);
        }
    }

    private static long OffsetOf(StoredBatches batches) => StoredErasures.OffsetOf(batches.Current.Span);

    private static void AddCommitted(ReadOnlySpan<byte> batch, ArrayBufferWriter<byte> window)
    {
        var copy = window.GetSpan(batch.Length)[..batch.Length];
        batch.CopyTo(copy);
        CopiedBatches.RemoveProducer(copy);
        window.Advance(batch.Length);
    }

    private async Task SendAsync(ReadOnlyMemory<byte> batches, long emptyUntil, CancellationToken ct)
    {
        while (CopySlice.Of(batches, End, emptyUntil) is var slice && slice.End > End)
        {
            var end = await _target.WriteAsync(slice, 0, ct);
            End = end >= End
                ? end
                : throw new BackupException($"{topic.State.Name}-{number} has lost restored records: repeat the command");
        }
    }
}
