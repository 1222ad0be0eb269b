namespace ActorBroker.Log;

/// <summary>Everything that opening a folder yields.</summary>
/// <param name="HasCleanMarker">The clean-close marker still exists, and must be invalidated before the first change.</param>
internal sealed record OpenedLog(
    SegmentList Segments,
    LogOffsets Offsets,
    EpochHistory Epochs,
    ProducerTable Producers,
    SnapshotStore Snapshots,
    LogCheckpoints Checkpoints,
    RecoveryReport Report,
    bool HasCleanMarker)
{
    /// <summary>See <see cref="LogDamage.Save"/>.</summary>
    public bool HasDamageFile { get; init; }

    /// <summary>See <see cref="LogDamage.CutTail"/>.</summary>
    public bool HasCutTailFile { get; init; }

    /// <summary>Null unless <see cref="LogSettings.TracksWrittenEnd"/>.</summary>
    public WrittenEnd? WrittenEnd { get; init; }

    /// <summary>See <see cref="RecoveryOptions.SharedLog"/>.</summary>
    public SharedLog? SharedLog { get; init; }

    /// <summary>See <see cref="RecoveryOptions.Facts"/>.</summary>
    public required LogFacts Facts { get; init; }
}
