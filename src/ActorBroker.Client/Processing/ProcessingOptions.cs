using System.Collections.Immutable;

namespace ActorBroker.Client;

/// <summary>What <see cref="BrokerClient.ProcessAsync"/> reads, and how much of it at a time.</summary>
public sealed record ProcessingOptions<TKey, TValue>
{
    /// <summary>Topics to subscribe to.</summary>
    public required ImmutableArray<string> Topics { get; init; }

    /// <summary>The consumer's options, with its group ID and optionally <see cref="ConsumerOptions{TKey, TValue}.Retry"/>. It must deliver
    /// at least once, commit periodically, and have no rebalance callbacks.</summary>
    public required ConsumerOptions<TKey, TValue> Consumer { get; init; }

    /// <summary>Number of keys processed concurrently, from 1 to 100,000. Records without a key are unordered.</summary>
    public int ConcurrencyByKey { get; init; } = 1;

    /// <summary>If true, a failed record goes to the retry topic, and the later records of its key overtake it. By default they wait, as
    /// does the committed offset, until it succeeds or becomes a dead letter.</summary>
    public bool AllowsOvertaking { get; init; }

    /// <summary>Reading pauses at this many buffered records or unfinished keys. At least twice <see cref="ConcurrencyByKey"/>.
    /// <see cref="ConsumerOptions{TKey, TValue}.BufferBytes"/> bounds their size.</summary>
    public int MaxPending { get; init; } = 10_000;

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Verify()
    {
        var wrong = this switch
        {
            { Topics.IsDefaultOrEmpty: true } => "There is no topic to subscribe to.",
            { Consumer.GroupId: null or "" } => "Processing needs a GroupId.",
            { Consumer.Delivery: not Delivery.AtLeastOnce } or { Consumer.CommitMode.Interval: null } =>
                "Processing delivers at least once, and commits periodically.",
            { Consumer.OnAssigned: not null } or { Consumer.OnRevoked: not null } =>
                "Processing handles rebalances itself: OnAssigned and OnRevoked cannot be set.",
            { ConcurrencyByKey: < 1 or > 100_000 } => $"ConcurrencyByKey is {ConcurrencyByKey}; it must be 1 to 100,000.",
            _ when MaxPending < 2 * ConcurrencyByKey =>
                $"MaxPending is {MaxPending}; it must be at least twice ConcurrencyByKey, which is {2 * ConcurrencyByKey}.",
            { AllowsOvertaking: true, Consumer.Retry: null } =>
                "AllowsOvertaking applies to retried records: set Retry in the consumer's options.",
            _ => null,
        };
        if (wrong is not null) throw new ArgumentException(wrong);
        foreach (var topic in Topics)
        {
            TopicNameRule.Require(topic);
        }
    }
}
