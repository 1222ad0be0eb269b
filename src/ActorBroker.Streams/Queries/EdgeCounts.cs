using System.Runtime.CompilerServices;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Queries;

/// <summary>Counts the records that each subtopology reads from and writes to each topic.</summary>
/// <remarks>Owner: the worker. Consecutive records usually share a topic, so the last counter is cached.</remarks>
internal sealed class EdgeCounts(Topology topology)
{
    private readonly Dictionary<string, StrongBox<long>> _read = [];
    private readonly Dictionary<(Subtopology Part, string Topic), StrongBox<long>> _written = [];
    private (string? Topic, StrongBox<long> Count) _lastRead;
    private (Subtopology? Part, string? Topic, StrongBox<long> Count) _lastWritten;

    /// <summary>Counts a consumed record. Only one subtopology reads each topic.</summary>
    public void Read(string topic)
    {
        if (_lastRead.Topic != topic) _lastRead = (topic, CountOf(_read, topic));
        _lastRead.Count.Value++;
    }

    public void CountWrite(Subtopology subtopology, string topic)
    {
        if (_lastWritten.Part != subtopology || _lastWritten.Topic != topic)
        {
            _lastWritten = (subtopology, topic, CountOf(_written, (subtopology, topic)));
        }

        _lastWritten.Count.Value++;
    }

    /// <summary>Reports each subtopology's rates, and resets the counters.</summary>
    /// <param name="seconds">The time since the last call.</param>
    public SubtopologyReport[] Take(double seconds)
    {
        // A join or merge combines several subtopologies into one (Merged), and only the combined subtopology is reported.
        return [.. topology.Sources.Select(source => source.Subtopology.Merged).Distinct().Select(subtopology => new SubtopologyReport(
            [.. topology.Operators.Where(each => each.Part.Merged == subtopology).Select(each => each.Operator)],
            [.. topology.Sources.Where(source => source.Subtopology.Merged == subtopology && source.MovedFrom is null)
                .Select(source => Edge(source.Topic, CountOf(_read, source.Topic)))],
            [.. WrittenBy(subtopology).Select(topic => Edge(topic, CountOf(_written, (subtopology, topic))))]))];

        EdgeReport Edge(string topic, StrongBox<long> count)
        {
            var edge = new EdgeReport(topic, count.Value / seconds);
            count.Value = 0;
            return edge;
        }
    }

    private static StrongBox<long> CountOf<TKey>(Dictionary<TKey, StrongBox<long>> counts, TKey key)
        where TKey : notnull => counts.TryGetValue(key, out var count) ? count : counts[key] = new StrongBox<long>();

    private IEnumerable<string> WrittenBy(Subtopology subtopology) =>
        topology.Sources.Where(source => source.WrittenBy?.Merged == subtopology && source.MovedFrom is null).Select(source => source.Topic)
        .Concat(topology.Outlets.Where(each => each.Part.Merged == subtopology).Select(each => each.Topic))
        .Append(topology.DeadLetterTopic).OfType<string>().Distinct();
}
