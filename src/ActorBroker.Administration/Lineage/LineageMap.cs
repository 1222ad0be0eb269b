using System.ComponentModel;

namespace ActorBroker.Administration.Lineage;

internal enum VertexKind
{
    Producer,
    Topic,
    Group,
    ShareGroup,
    Consumer,
    Topology,
    Connector,
    Link,
    Table,
}

/// <summary>A topic, or something that writes or reads topics.</summary>
internal sealed record LineageVertex(
    [property: Description("Unique in the map.")] string Id,
    VertexKind Kind,
    [property: Description("For a producer or consumer: its client ID, in which * stands for generated parts.")] string Name)
{
    [Description("The user of a producer or consumer. Absent for other clients, which are too many or which the caller may not see.")]
    public string? User { get; init; }

    [Description("How a client connects (kafka, http, gateway or copy), or a connector's kind.")]
    public string? Type { get; init; }

    [Description("The state of a group, topology, connector, link or table.")]
    public string? State { get; init; }

    [Description("Why a connector, link or table is failing, or was when it was paused.")]
    public string? Error { get; init; }

    [Description("What needs attention at a connector, link or table, whatever its state.")]
    public string? Alarm { get; init; }

    [Description("The first 10 client IDs of a group's or topology's members.")]
    public IReadOnlyList<string>? Clients { get; init; }

    [Description("For a topic: the records that clients have written per second, over the last minute.")]
    public double? Rate { get; init; }

    [Description("For a topic: the latest versions of its subjects.")]
    public IReadOnlyList<LineageSchema>? Schemas { get; init; }

    [Description("The number of edges from here to the selected topic; absent if there is no path.")]
    public int? Upstream { get; init; }

    [Description("The number of edges from the selected topic to here; absent if there is no path. In a cycle, both are present.")]
    public int? Downstream { get; init; }
}

/// <summary>A flow of records between two vertices.</summary>
internal sealed record LineageEdge(string From, string To)
{
    [Description("Records per second over the last minute; absent if unknown.")]
    public double? Rate { get; init; }

    [Description("Bytes per second; absent if unknown.")]
    public double? ByteRate { get; init; }

    [Description("Records that the reader or link has yet to process; absent if unknown.")]
    public long? Lag { get; init; }

    [Description("A group's lag without deleted records, and with the partitions in which it has no commit; absent if unknown.")]
    public long? Unread { get; init; }

    [Description("The time since the client's last request; absent if no node has seen one.")]
    public long? IdleSeconds { get; init; }

    [Description("The schemas in samples of the writer's records, the most recently used first.")]
    public IReadOnlyList<LineageSchema>? Schemas { get; init; }

    public LineageViolations? Violations { get; init; }

    [Description("Why the edge exists, if it is not a read or a write: transactions, same client ID, retries or dead letters.")]
    public string? Reason { get; init; }
}

/// <summary>A schema of keys or values. Without an ID and a GUID, it stands for values that name no schema.</summary>
internal sealed record LineageSchema(bool IsKey)
{
    public int? Id { get; init; }

    [Description("Only if the registry does not know it.")]
    public Guid? Guid { get; init; }

    [Description("Absent if the registry does not know the schema, or cannot be read.")]
    public string? Subject { get; init; }

    public int? Version { get; init; }

    [Description("The subject's latest version.")]
    public int? Latest { get; init; }

    [Description("The time since a record with this schema was last seen.")]
    public long? IdleSeconds { get; init; }
}

/// <summary>A writer's records that have failed schema validation.</summary>
internal sealed record LineageViolations(
    [property: Description("Includes the rejected ones.")] long Records,
    long Rejected,
    [property: Description("The time since the latest violation.")] long IdleSeconds,
    [property: Description("The latest violation. It needs Read on the topic.")] string? Sample = null);

/// <summary>Who writes and reads which topics.</summary>
internal sealed record LineageMap(IReadOnlyList<LineageVertex> Vertices, IReadOnlyList<LineageEdge> Edges)
{
    [Description("The selected topic.")]
    public string? Topic { get; init; }

    [Description("What is missing from the map, and why.")]
    public IReadOnlyList<string> Warnings { get; init; } = [];

    [Description("How far back every node knows its clients; absent if none has reported them.")]
    public long? ObservedSeconds { get; init; }

    public static string IdOfTopic(string topic) => $"topic:{topic}";

    /// <summary>The part of the map that is upstream or downstream of a topic.</summary>
    /// <returns>Null if the topic is not on the map.</returns>
    public LineageMap? Around(string topic)
    {
        var id = IdOfTopic(topic);
        if (!Vertices.Any(vertex => vertex.Id == id)) return null;
        var upstream = DistancesFrom(id, Edges.ToLookup(edge => edge.To, edge => edge.From));
        var downstream = DistancesFrom(id, Edges.ToLookup(edge => edge.From, edge => edge.To));
        return this with
        {
            Topic = topic,
            Vertices =
            [
                .. Vertices.Where(vertex => upstream.ContainsKey(vertex.Id) || downstream.ContainsKey(vertex.Id)).Select(
                    vertex => vertex with
                    {
                        Upstream = upstream.TryGetValue(vertex.Id, out var up) ? up : null,
                        Downstream = downstream.TryGetValue(vertex.Id, out var down) ? down : null,
                    }),
            ],
            Edges = [.. Edges.Where(edge => upstream.ContainsKey(edge.To) || downstream.ContainsKey(edge.From))],
        };
    }

    private static Dictionary<string, int> DistancesFrom(string start, ILookup<string, string> neighbours)
    {
        var (distances, queue) = (new Dictionary<string, int> { [start] = 0 }, new Queue<string>([start]));
        while (queue.TryDequeue(out var current))
        {
            foreach (var next in neighbours[current])
            {
                if (distances.TryAdd(next, distances[current] + 1)) queue.Enqueue(next);
            }
        }

        return distances;
    }
}
