using System.Buffers.Binary;
using System.Globalization;
using ActorBroker.Persistence.Storage;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence;

/// <summary>The progress of a query by tag or for all events: the next offset of each partition, and the topic's ID. Store
/// <see cref="Value"/>, and pass <c>new TopicOffset(value)</c> to continue after that event. A query of another topic refuses it.</summary>
public sealed class TopicOffset : Offset, IEquatable<TopicOffset>
{
    /// <summary>A <see cref="Sequence"/> is only a number, so the bits above its offset are a tag for the topic's ID. It stays below
    /// 2^53, because some stores keep numbers as doubles.</summary>
    private const int OffsetBits = 40, TagMax = (1 << (53 - OffsetBits)) - 1;

    private const long OffsetMax = (1L << OffsetBits) - 1;

    private readonly long[] _next;

    /// <summary>Empty if the text has none. Any topic then accepts the offset.</summary>
    private readonly Guid _topicId;

    /// <exception cref="FormatException">The text is not the <see cref="Value"/> of an offset.</exception>
    public TopicOffset(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        var parts = value.Split('@', 2);
        _topicId = parts is [_, var id] ? (Guid.TryParseExact(id, "N", out var parsed) ? parsed : throw Malformed()) : Guid.Empty;
        _next = Array.ConvertAll(
            parts[0].Split(','),
            part => long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var offset) ? offset : throw Malformed());

        FormatException Malformed() =>
            new($"'{value}' is not a query's offset, which has a number per partition and then the topic's ID, as in 17,0,4@ID.");
    }

    private TopicOffset(long[] next, Guid topicId) => (_next, _topicId) = (next, topicId);

    /// <summary>The offsets and the 32 hexadecimal digits of the topic's ID, as in <c>17,0,4@ID</c>.</summary>
    public string Value => _topicId == Guid.Empty ? Numbers : $"{Numbers}@{_topicId:N}";

    private string Numbers => string.Join(',', _next);

    /// <summary>Orders the offsets of one run of a query. Events of different partitions have no order of their own.</summary>
    public override int CompareTo(Offset? other) => other switch
    {
        TopicOffset offset => _next.Sum() == offset._next.Sum()
            ? _next.AsSpan().SequenceCompareTo(offset._next)
            : _next.Sum().CompareTo(offset._next.Sum()),
        null or Akka.Persistence.Query.NoOffset => 1,
        _ => throw new InvalidOperationException($"A {nameof(TopicOffset)} cannot be compared with a {other.GetType().Name}."),
    };

    public bool Equals(TopicOffset? other) => other is not null && _topicId == other._topicId && _next.AsSpan().SequenceEqual(other._next);

    public override bool Equals(object? obj) => Equals(obj as TopicOffset);

    public override int GetHashCode() => _next.Aggregate(0, HashCode.Combine);

    public override string ToString() => Value;

    /// <summary>One partition has a total order, so its offsets are Akka's <see cref="Sequence"/>, as with a SQL journal.</summary>
    internal static Offset Of(long[] next, Guid topicId) =>
        next is [<= OffsetMax and var only] ? new Sequence((TagOf(topicId) << OffsetBits) | only) : new TopicOffset([.. next], topicId);

    /// <exception cref="ArgumentException">The offset is not from a query of this topic.</exception>
    internal static long[] StartOf(Offset? offset, IndexedTopic topic) => offset switch
    {
        null or Akka.Persistence.Query.NoOffset or Akka.Persistence.Query.Sequence { Value: 0 } => new long[topic.Partitions],
        Sequence { Value: > 0 and var number } when topic.Partitions == 1 => number <= OffsetMax || number >> OffsetBits == TagOf(topic.Id)
            ? [number & OffsetMax]
            : throw new ArgumentException(OfAnotherTopic(number, topic, $"Offset.Sequence({number & OffsetMax})"), nameof(offset)),
        TopicOffset own when own._next.Length == topic.Partitions => own._topicId == Guid.Empty || own._topicId == topic.Id
            ? [.. own._next]
            : throw new ArgumentException(OfAnotherTopic(own, topic, $"new TopicOffset(\"{own.Numbers}\")"), nameof(offset)),
        _ => throw new ArgumentException(
            $"The {offset.GetType().Name} {offset} is not an offset of topic {topic.Name}, which has {topic.Partitions} partitions. Pass "
            + "NoOffset, or the offset of an event from a query by tag or for all events.", nameof(offset)),
    };

    /// <summary>Never 0, which is the tag of a number that knows no ID. Stored offsets depend on this formula.</summary>
    private static long TagOf(Guid topicId)
    {
        Span<byte> bytes = stackalloc byte[16];
        _ = topicId.TryWriteBytes(bytes);
        return 1 + (BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]) % TagMax);
    }

    private static string OfAnotherTopic(object offset, IndexedTopic topic, string withoutId) =>
        $"The offset {offset} is from another topic than the present {topic.Name}, so the query could skip events. Rebuild the projection "
        + $"from NoOffset. If the topic is a restored or migrated copy with every event up to that offset, pass {withoutId} instead.";
}
