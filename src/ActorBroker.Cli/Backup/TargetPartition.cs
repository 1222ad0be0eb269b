using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Backup;

/// <summary>A partition that is restored. It says itself how far that has come, whatever became of the process that wrote: the sequence number of each batch
/// is the number of records before it. So a restore that is repeated goes on behind the last batch, and what of the earlier one is still on its way
/// to the broker is a duplicate there. A state file could not know of that.</summary>
/// <remarks>Offsets differ from these numbers where replicas write records of their own, as each new leader does.</remarks>
internal sealed class TargetPartition(BrokerAdmin admin, TopicPartition name, ProducerIdentity producer)
{
    private const int OneBatch = 1;    // brokers send at least one, whatever its size
    private long? _shift;

    /// <summary>For writing.</summary>
    public PartitionBatches Batches { get; } = new(admin, name);

    /// <summary>The records that it has.</summary>
    public long Records { get; private set; }

    /// <summary>Behind the last of them.</summary>
    public Offset End { get; private set; }

    /// <summary>Finds out how many records it has.</summary>
    /// <exception cref="CliException">They are not only those of the restore.</exception>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        (Records, End) = (0, Offset.Zero);
        var start = (await admin.OffsetsAsync([name], OffsetSpec.Earliest, ct: cancellationToken))[name].Offset;
        var end = (await admin.OffsetsAsync([name], OffsetSpec.ConfirmedLatest, ct: cancellationToken))[name].Offset;
        for (var at = end.Value - 1; at >= start.Value; at--)    // past what replicas have written behind the last record
        {
            if (await ReadAsync(at, last: true, cancellationToken) is not { } batch) continue;
            (Records, End) = (batch.End.Value - batch.Shift, batch.End);
            return;
        }

        if (start > Offset.Zero) throw new CliException($"{name} has lost the records that were restored: delete the topic, and repeat the command");
    }

    /// <summary>The offset of the record that has so many before it.</summary>
    /// <param name="rank">At most <see cref="Records"/>, as <see cref="LookAsync"/> has found them; then it is the end.</param>
    public async Task<long> OffsetOfAsync(long rank, CancellationToken cancellationToken)
    {
        if (rank == Records) return End.Value;
        var lastShift = End.Value - Records;
        _shift ??= lastShift == 0 ? 0 : (await FindAsync(0, cancellationToken)).Shift;
        return rank + (_shift == lastShift ? lastShift : (await FindAsync(rank, cancellationToken)).Shift);
    }

    /// <summary>Finds the batch of a record. Each look that misses it tells of more of the replicas' own records before it, of which there are few.</summary>
    private async Task<Found> FindAsync(long rank, CancellationToken cancellationToken)
    {
        for (var at = rank; ;)
        {
            if (await ReadAsync(at, last: false, cancellationToken) is not { } batch)
            {
                at++;
                continue;
            }

            if (rank + batch.Shift < batch.End.Value) return batch;
            at = rank + batch.Shift;
        }
    }

    /// <returns>Null: no record of a user is there.</returns>
    private async Task<Found?> ReadAsync(long at, bool last, CancellationToken cancellationToken)
    {
        var slice = await Batches.ReadAsync(new Offset(at), OneBatch, ct: cancellationToken);
        return slice.Pieces.Count == 0 ? null : Look(slice.Pieces[last ? ^1 : 0].Span, last);
    }

    private Found Look(ReadOnlySpan<byte> batches, bool last)
    {
        while (true)
        {
            Check.That(BatchView.ReadHeader(batches, int.MaxValue, out var batch) == BatchError.None);
            if (batch.ProducerId != producer.Id)
            {
                throw new CliException($"{name} has records at offset {batch.BaseOffset} that this restore has not written: delete the topic, or leave it out with --topics");
            }

            if (!last || batch.SizeInBytes == batches.Length) return new Found(batch.NextOffset, (batch.BaseOffset.Value - batch.BaseSequence) & int.MaxValue);
            batches = batches[batch.SizeInBytes..];
        }
    }

    /// <summary>A batch of the restore.</summary>
    /// <param name="Shift">How many records of the replicas' own are before it.</param>
    private readonly record struct Found(Offset End, long Shift);
}
