using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Where a partition is copied from and to. An address is null while that side has no leader.</summary>
internal sealed record CopyRoute(string? SourceLeader, string? TargetLeader, bool WithDelayed);

/// <summary>One attempt to copy a partition, for one source leader epoch. After a failure the link replaces it with a new one.</summary>
/// <remarks>Its <see cref="CopyLane"/> drives it; the link only reads its progress. The target's log end is the only checkpoint.</remarks>
internal sealed class LinkedPartition(
    BrokerAdmin source, BrokerAdmin target, TopicPartition name, (CopyRoute Route, string Token, int Epoch) term, LinkedPartition? previous)
{
    private const string Remedy = "delete the topic here to copy it again, or keep it with `migrate promote --force`";
    private readonly CopyTarget _target = new(target, name, term.Token) { EpochMin = term.Epoch };
    private volatile BrokerException? _failure;
    private volatile BrokerException? _problem = previous?.Problem;
    private volatile bool _hasCaughtUp = previous?.HasCaughtUp == true;
    private long _copied = previous?.Copied ?? -1;
    private long _sourceStart = previous?._sourceStart ?? 0;
    private long _sourceEnd = previous?._sourceEnd ?? -1;
    private long _next;
    private long _startSent;

    public TopicPartition Name => name;

    public (CopyRoute Route, string Token, int Epoch) Term => term;

    /// <summary>Set by the lane to its call of <see cref="OpenAsync"/>.</summary>
    public Task? Opening { get; set; }

    public bool HasFailed => _failure is not null;

    /// <summary>The last failure, until this attempt or a later one makes progress.</summary>
    public BrokerException? Problem => _failure ?? _problem;

    /// <summary>Names offsets that the source deleted before they were copied.</summary>
    public string? Skipped { get; private set; } = previous?.Skipped;

    public bool HasCaughtUp => _hasCaughtUp;

    /// <summary>The committed end of the copy; −1 until it is known.</summary>
    public long Copied => Volatile.Read(ref _copied);

    public long Lag => Math.Max(0, Volatile.Read(ref _sourceEnd) - Math.Max(Copied, Volatile.Read(ref _sourceStart)));

    public void Fail(BrokerException cause) => _failure ??= cause;

    /// <summary>Finds where the copy ends, and verifies that the source's log still continues it.</summary>
    public async Task OpenAsync(CancellationToken ct)
    {
        try
        {
            _next = await _target.WriteAsync(CopySlice.None, 0, ct);
            var start = await SourceOffsetAsync(OffsetSpec.Earliest, ct);
            var end = await SourceOffsetAsync(OffsetSpec.ConfirmedLatest, ct);
            if (end < _next)
            {
                throw new LinkException($"the source was truncated to offset {end}, and the copy ends at {_next}: {Remedy}");
            }

            if (await new LogComparison(source, target, name).FindDivergenceAsync(_next, ct) is { } offset)
            {
                throw new LinkException($"the source was truncated and rewritten: its record at offset {offset} differs; {Remedy}");
            }

            if (_next > 0 && _next < start)
            {
                Skipped = $"the source deleted offsets {_next} to {start - 1} of {name} before they were copied";
                _next = await _target.AbortOpenAsync(_next, start, ct);    // their markers may be among them
            }

            Volatile.Write(ref _sourceStart, start);
            Volatile.Write(ref _sourceEnd, end);
            Volatile.Write(ref _copied, _next);
        }
        catch (BrokerException failure)
        {
            Fail(failure);
        }
    }

    public FetchRequest.FetchPartition NextFetch(int bytesMax) => new()
    {
        Partition = name.Partition,
        CurrentLeaderEpoch = term.Epoch,    // a new leader may have another log
        FetchOffset = Math.Max(_next, _sourceStart),
        PartitionMaxBytes = bytesMax,
    };

    /// <returns>What to send to the target, or null.</returns>
    public ProduceRequest.PartitionProduceData? OnFetched(FetchResponse.PartitionData fetched)
    {
        try
        {
            KafkaErrors.ThrowIf(fetched.ErrorCode, "Could not fetch from the source", PartitionBatches.RemedyFor(fetched));
            Volatile.Write(ref _sourceEnd, fetched.HighWatermark);
            var slice = CopySlice.Of(fetched.Records.GetValueOrDefault(), _next, fetched.HighWatermark <= _sourceStart ? _sourceStart : 0);
            var start = Math.Min(fetched.LogStartOffset, _next);
            if (slice.End == _next && start <= _startSent)
            {
                Progressed(_next);
                return null;
            }

            var request = _target.RequestFor(slice, start > _startSent ? start : 0);
            (_next, _startSent) = (slice.End, start);
            return request;
        }
        catch (BrokerException failure)
        {
            Fail(failure);
            return null;
        }
    }

    public void OnWritten(ProduceResponse.PartitionProduceResponse written)
    {
        var error = written.ErrorCode.ToSessionError();
        if (error != SessionError.None)
        {
            Fail(new BrokerException(error, $"Could not write the copy: {KafkaErrors.Explain(written.ErrorCode, written.ErrorMessage)}"));
        }
        else if (written.BaseOffset != _next)
        {
            Fail(new BrokerException(SessionError.NotLeader, $"Another run of the link has copied up to offset {written.BaseOffset}"));
        }
        else
        {
            Progressed(_next);
        }
    }

    private void Progressed(long end)
    {
        Volatile.Write(ref _copied, end);
        (_problem, _hasCaughtUp) = (null, _hasCaughtUp || end >= _sourceEnd);
    }

    private async Task<long> SourceOffsetAsync(OffsetSpec spec, CancellationToken ct) =>
        (await source.OffsetsAsync([name], spec, ct: ct))[name].Offset.Value;
}
