namespace ActorBroker.Log;

/// <summary>What a log cannot derive from its batches. Its owner keeps a copy elsewhere, which may lag behind the files.</summary>
/// <remarks>Encoded as a <see cref="Checkpoint"/> of the five offsets, followed by <see cref="Producers"/>.</remarks>
/// <param name="DelayedFrom">See <see cref="WaitingRecords.Kept"/>.</param>
/// <param name="CutTail">See <see cref="LogDamage.CutTail"/>.</param>
internal sealed record LogFacts(Offset Start, Offset FirstBatch, Offset FirstSegment, Offset? DelayedFrom, Offset? CutTail)
{
    /// <summary>The facts are stored often, so they hold only the producers that wrote last, which are the ones that may retry.</summary>
    public const int ProducersMax = 16;

    private const int ValueCount = 5;

    public static LogFacts None { get; } = new(Offset.Zero, Offset.Zero, Offset.Zero, null, null);

    /// <summary>A producer snapshot at <see cref="FirstSegment"/>; empty if no known producer wrote before it.</summary>
    public byte[] Producers { get; init; } = [];

    public byte[] Encoded => field ??=
    [
        .. Checkpoint.Encode(
            CheckpointKind.Facts, Start.Value, FirstBatch.Value, FirstSegment.Value, DelayedFrom?.Value ?? -1, CutTail?.Value ?? -1),
        .. Producers,
    ];

    public static LogFacts Of(RecoveryOptions? options)
    {
        var size = Checkpoint.SizeOf(ValueCount);
        var values = options?.Facts?.Length >= size ? Checkpoint.Decode(options.Facts[..size], CheckpointKind.Facts, ValueCount) : null;
        return values is [var start, var batch, var segment, var delayed, var cut]
            ? new(new(start), new(batch), new(segment), Optional(delayed), Optional(cut)) { Producers = options!.Facts![size..] }
            : options is null ? None
            : new(options.KnownStart.Start, options.KnownStart.FirstBatch, Offset.Zero, null, null);
    }

    /// <returns>This instance if nothing has changed, without allocating.</returns>
    public LogFacts Refresh(PartitionLog log, ProducerTable producers)
    {
        var (start, segment) = (log.Offsets.Start, log.Segments.First.BaseOffset);
        if ((Start, FirstSegment, DelayedFrom, CutTail) == (start, segment, log.DelayedRecords?.Kept, log.Damage.CutTail)) return this;
        var earlier = producers.Before(segment, ProducersMax);
        return new(start, log.FirstBatch, segment, log.DelayedRecords?.Kept, log.Damage.CutTail)
        {
            Producers = earlier.Count > 0 ? ProducerSnapshot.Encode(earlier, segment) : [],
        };
    }

    private static Offset? Optional(long value) => value < 0 ? null : new Offset(value);
}
