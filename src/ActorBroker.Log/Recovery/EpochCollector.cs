namespace ActorBroker.Log;

/// <summary>Rebuilds the leader epochs from batches whose epoch field may be damaged, since no checksum covers it.</summary>
/// <remarks>Epochs never decrease, so a batch that disagrees with both its neighbors is ignored. Verifying the batches against the result
/// then finds it.</remarks>
/// <param name="epochMax">The owner's highest epoch. It is only one more witness, and two batches in a row outvote it.</param>
internal sealed class EpochCollector(EpochHistory epochs, int epochMax)
{
    /// <summary>The previous batch, if it was ignored because its epoch exceeds the highest one.</summary>
    private (Offset BaseOffset, LeaderEpoch Epoch)? _tooHigh;

    /// <summary>The last epoch is known from one batch only.</summary>
    private bool _isUnconfirmed;
    private Offset _first = Offset.None;
    private bool _hasLastOwnEpoch = true;

    /// <summary>Whether the log may end in another epoch than the history says, because the last batch does not tell its own.</summary>
    /// <remarks>Only a log whose owner votes is opened with a highest epoch, and only a vote depends on the answer.</remarks>
    public bool IsLastEpochGuessed => !_hasLastOwnEpoch && epochMax != int.MaxValue;

    /// <summary>Adds the batches of a segment whose end is known.</summary>
    public void AddAll(Segment segment)
    {
        var extent = new DamageExtent(segment.Log, segment.SizeInBytes, segment.End);
        for (var next = new BatchPosition(0, segment.BaseOffset); next.BaseOffset < segment.End;)
        {
            using var walk = segment.Walk(next.Position, next.BaseOffset, BatchWalk.SequentialChunkBytes);
            while (walk.MoveNextVerified(segment.End, epochs: null)) Add(walk.Current.BaseOffset, walk.Current.Epoch);
            if (walk.Problem is not { } problem) return;
            var range = extent.Measure(walk.Position, walk.NextOffset, problem);
            Add(range.From, extent.EpochOf(range), extent.HasOwnHeader(range));
            next = new BatchPosition(range.Position + range.Bytes, range.End);
        }
    }

    /// <param name="epoch"><see cref="LeaderEpoch.None"/> for a batch whose header is lost.</param>
    /// <param name="isOwnHeader">False if the epoch may be that of another batch, as after a misdirected write.</param>
    public void Add(Offset baseOffset, LeaderEpoch epoch, bool isOwnHeader = true)
    {
        var previous = _tooHigh;
        _tooHigh = isOwnHeader && epoch.Value > epochMax ? (baseOffset, epoch) : null;
        if (previous is var (previousOffset, previousEpoch) && _tooHigh is not null && previousEpoch <= epoch)
        {
            epochMax = epoch.Value;
            Add(previousOffset, previousEpoch);
        }

        var isOnlyPossibleEpoch = epochs.Last.Value == epochMax && !_isUnconfirmed;
        _hasLastOwnEpoch = isOnlyPossibleEpoch
            || (isOwnHeader && epoch >= LeaderEpoch.Zero && epoch >= epochs.Last && epoch.Value <= epochMax);
        if (_first == Offset.None) _first = baseOffset;
        if (epoch < LeaderEpoch.Zero || epoch.Value > epochMax) return;
        if (epoch >= epochs.Last)
        {
            _isUnconfirmed = epoch > epochs.Last;
            epochs.Assign(epoch, epochs.Count == 0 ? _first : baseOffset);
        }
        else if (_isUnconfirmed && (epochs.Count == 1 || epoch >= epochs[epochs.Count - 2].Epoch))
        {
            var start = epochs[epochs.Count - 1].Start;
            epochs.TruncateTo(start);
            _isUnconfirmed = epoch > epochs.Last;
            epochs.Assign(epoch, start);
        }
    }
}
