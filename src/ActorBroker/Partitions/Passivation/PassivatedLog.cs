using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Passivation;

/// <summary>What is known of a log that its partition closed cleanly: enough to lead again, to answer the usual questions and to see when
/// retention has something to do, without opening it.</summary>
/// <param name="Epoch">In which the partition leads.</param>
/// <param name="StartEpoch">Of the batch at <paramref name="Start"/>.</param>
/// <param name="End">All before it is committed.</param>
/// <param name="OldestMs">Largest timestamp of the oldest segment that holds records.</param>
/// <param name="OldestBytes">Of that segment; 0: there is none.</param>
/// <param name="Bytes">Of all segments.</param>
/// <param name="IsNew">There is no folder: the partition was made and has had no message yet. Its first term is begun with the first one.</param>
internal sealed record PassivatedLog(
    LeaderEpoch Epoch, Offset Start, LeaderEpoch StartEpoch, Offset End, long OldestMs, long OldestBytes, long Bytes, bool IsNew)
{
    /// <summary>Records wait in it, and no message will come when they are due: it is closed only with its node, and opened with it.</summary>
    public bool HasWaiting { get; init; }

    /// <summary>A partition that nobody has used.</summary>
    public static PassivatedLog New(LeaderEpoch epoch) => new(epoch, Offset.Zero, LeaderEpoch.None, Offset.Zero, -1, 0, 0, IsNew: true);

    /// <summary>Of a leader's log, with nothing staged and all of it committed; before it is closed.</summary>
    public static PassivatedLog Of(PartitionLog log, LeaderEpoch epoch)
    {
        var oldest = log.Oldest;
        return new PassivatedLog(
            epoch, log.Offsets.Start, log.EpochAt(log.Offsets.Start), log.Offsets.End, oldest?.NewestMs ?? -1, oldest?.Bytes ?? 0, log.SizeInBytes, IsNew: false)
        {
            HasWaiting = log.Waiting is not null,
        };
    }

    /// <summary>Whether retention would delete the oldest segment, or might: opening the log tells.</summary>
    public bool IsRetentionDue(TopicSettings topic, long nowMs) =>
        OldestBytes > 0
        && ((topic.AgeMax is { } age && nowMs - OldestMs > age.TotalMilliseconds) || (topic.BytesMax is { } kept && Bytes - OldestBytes >= kept));

    /// <summary>The answer to a question that needs no look into the log; null to every other message.</summary>
    public IReply? Answer(object message) => message switch
    {
        FindOffset question => Answer(question),
        MeasureLog question => new LogMeasured(question.Id, Bytes),
        _ => null,
    };

    private OffsetFound? Answer(FindOffset question) =>
        question.CurrentEpoch != LeaderEpoch.None && question.CurrentEpoch != Epoch ? null
        : question is { Question: OffsetQuestion.Latest, IsCommittedOnly: true } ? null    // a transaction may have been open when it was closed
        : question.Question == OffsetQuestion.Latest ? new OffsetFound(question.Id, End, -1, Epoch)
        : question.Question == OffsetQuestion.Earliest ? new OffsetFound(question.Id, Start, -1, StartEpoch)
        : null;
}
