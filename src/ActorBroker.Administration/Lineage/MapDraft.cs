using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>A lineage map under construction. An edge collects the nodes' entries about it, and sums them up at the end.</summary>
internal sealed class MapDraft(SchemaVersions schemas)
{
    private readonly Dictionary<string, LineageVertex> _vertices = [];
    private readonly Dictionary<(string From, string To), EdgeDraft> _edges = [];

    public IReadOnlyList<LineageVertex> Vertices =>
        [.. _vertices.Values.OrderBy(each => each.Kind).ThenBy(each => each.Id, StringComparer.Ordinal)];

    public IReadOnlyList<LineageEdge> Edges =>
    [
        .. _edges.OrderBy(each => each.Key.From, StringComparer.Ordinal).ThenBy(each => each.Key.To, StringComparer.Ordinal)
            .Select(each => Finish(each.Key.From, each.Key.To, each.Value)),
    ];

    public bool HasTopic(string topic) => _vertices.ContainsKey(LineageMap.IdOfTopic(topic));

    /// <returns>The vertex's ID.</returns>
    public string Add(LineageVertex vertex)
    {
        _vertices.TryAdd(vertex.Id, vertex);
        return vertex.Id;
    }

    public EdgeDraft Write(string writer, string topic) => Edge(writer, LineageMap.IdOfTopic(topic));

    public EdgeDraft Read(string topic, string reader) => Edge(LineageMap.IdOfTopic(topic), reader);

    public EdgeDraft Edge(string from, string to) => _edges.TryGetValue((from, to), out var edge) ? edge : _edges[(from, to)] = new();

    private LineageEdge Finish(string from, string to, EdgeDraft draft)
    {
        var (entries, counted) = (draft.Counted.Concat(draft.Checked).ToList(), draft.Counted);
        var latest = entries.Where(each => each.Violations > 0).MinBy(each => each.ViolationIdleMs);
        var bytes = counted.Sum(each => each.BytesPerSecond);
        var rate = counted.Count == 0 ? draft.ReportedRate : counted.Sum(each => each.RecordsPerSecond);
        return new(from, to)
        {
            Rate = rate is { } known ? Math.Round(known, 2) : null,

            // A group's commits count records only.
            ByteRate = bytes > 0 || rate == 0 ? Math.Round(bytes) : null,
            Lag = draft.Lag,
            Unread = draft.Unread,
            IdleSeconds = entries.Min(each => (long?)each.IdleMs) / 1000,
            Schemas = entries is [var first, ..] ? schemas.Of(first.Topic, entries.SelectMany(each => each.Schemas)) : null,
            Violations = latest is null ? null : new(
                entries.Sum(each => each.Violations), entries.Sum(each => each.Rejected), latest.ViolationIdleMs / 1000, latest.Violation),
            Reason = draft.Reason,
        };
    }
}

/// <inheritdoc cref="LineageEdge"/>
internal sealed class EdgeDraft
{
    /// <summary>The entries whose rates add up to the edge's.</summary>
    public List<ClientData> Counted { get; } = [];

    /// <summary>Entries about the same records, which contribute all but their rates.</summary>
    public List<ClientData> Checked { get; } = [];

    /// <summary>A topology's own rate, for want of entries. It covers ten seconds, so it may disagree with the other edges.</summary>
    public double? ReportedRate { get; set; }

    public long? Lag { get; set; }

    public long? Unread { get; set; }

    public string? Reason { get; set; }
}
