using ActorBroker.Log;

namespace ActorBroker.Streams;

/// <summary>Something that happened: what operators of a <see cref="Topology"/> get.</summary>
/// <param name="Value"><c>default</c> where the record has a null.</param>
/// <param name="TimestampMs">When it happened, in milliseconds since 1970, UTC. What is made of an event has its time.</param>
public readonly record struct Event<TKey, TValue>(TKey Key, TValue Value, long TimestampMs)
{
    private readonly IReadOnlyList<RecordHeader>? _headers;

    /// <summary>Of the record that it came with; what is made of an event has them, too.</summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get => _headers ?? [];
        init => _headers = value;
    }

    public DateTimeOffset Timestamp => DateTimeOffset.FromUnixTimeMilliseconds(TimestampMs);

    /// <summary>Another value, with the key, time and headers of this one.</summary>
    public Event<TKey, T> With<T>(T value) => new(Key, value, TimestampMs) { Headers = Headers };
}
