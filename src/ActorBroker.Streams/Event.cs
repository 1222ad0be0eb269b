using ActorBroker.Log;

namespace ActorBroker.Streams;

/// <summary>A record as seen by the operators of a <see cref="Topology"/>.</summary>
/// <param name="Value"><c>default</c> if the record's value is null.</param>
/// <param name="TimestampMs">Event time in Unix milliseconds. Derived events inherit it.</param>
public readonly record struct Event<TKey, TValue>(TKey Key, TValue Value, long TimestampMs)
{
    private readonly IReadOnlyList<RecordHeader>? _headers;

    /// <summary>The source record's headers. Derived events inherit them.</summary>
    public IReadOnlyList<RecordHeader> Headers
    {
        get => _headers ?? [];
        init => _headers = value;
    }

    public DateTimeOffset Timestamp => DateTimeOffset.FromUnixTimeMilliseconds(TimestampMs);

    /// <summary>Returns an event with a new value and the same key, timestamp and headers.</summary>
    public Event<TKey, T> With<T>(T value) => new(Key, value, TimestampMs) { Headers = Headers };
}
