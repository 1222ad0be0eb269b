using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Lineage;

/// <summary>A lineage map for a terminal: one row for each topic, or the trees upstream and downstream of the selected topic.</summary>
internal sealed class LineageText(LineageMap map, Palette palette)
{
    private const int NamesInRow = 2, NameLengthMax = 32, ReadersNamed = 20, IndentMax = 12;

    private readonly Dictionary<string, LineageVertex> _vertices = map.Vertices.ToDictionary(vertex => vertex.Id);
    private readonly ILookup<string, LineageEdge> _into = map.Edges.ToLookup(edge => edge.To);
    private readonly ILookup<string, LineageEdge> _outOf = map.Edges.ToLookup(edge => edge.From);

    public IEnumerable<string> Lines()
    {
        var lines = map.Topic is null ? Overview() : Around(_vertices[LineageMap.IdOfTopic(map.Topic)]);
        return map.ObservedSeconds is not { } seconds ? lines : lines.Append(palette.Paint(
            $"Producers and consumers are those of the last {LineageLabels.Duration(seconds)}. Rates are those of the last minute.",
            TextStyle.Faint));
    }

    private static ColouredCell ViolationsOf(IEnumerable<LineageEdge> edges) =>
        new(edges.Sum(edge => edge.Violations?.Records) is > 0 and var records ? records : null, TextStyle.Bad);

    private IEnumerable<string> Overview()
    {
        var topics = map.Vertices.Where(vertex => vertex.Kind == VertexKind.Topic)
            .ToLookup(topic => _into.Contains(topic.Id) || _outOf.Contains(topic.Id));
        var table = new TextTable("TOPIC", "RECORDS/S", "WRITERS", "READERS", "LAG", "SCHEMAS", "VIOLATIONS");
        foreach (var topic in topics[true])
        {
            var (writes, reads) = (_into[topic.Id], _outOf[topic.Id]);
            var schemas = LineageLabels.Of(writes.SelectMany(edge => edge.Schemas ?? []), topic) ?? LineageLabels.Of(topic.Schemas, topic);
            table.Add(
                topic.Name, LineageLabels.Rate(topic.Rate), Names(writes, edge => edge.From), Names(reads, edge => edge.To),
                reads.Max(edge => edge.Unread ?? edge.Lag), schemas is null ? null : MessageFormat.Shorten(schemas, 2 * NameLengthMax),
                ViolationsOf(writes));
        }

        var unused = topics[false].Select(topic => topic.Name).ToList();
        return
        [
            .. topics.Contains(true) ? table.Lines(palette).Append("") : [],
            .. Connectors(),
            .. unused.Count == 0 ? [] : (string[])[$"Without a known writer or reader: {Listed(unused, ReadersNamed)}."],
            topics.Count == 0 ? "There are no topics." : $"`{CommandLine.Name} lineage TOPIC` shows all that is upstream and downstream.",
        ];
    }

    /// <summary>Also those without a topic, which no other row has. Healthy tables, which can be many, are left out.</summary>
    private IEnumerable<string> Connectors()
    {
        var shown = map.Vertices.Where(each => each.Kind is VertexKind.Connector or VertexKind.Link || LineageLabels.NeedsAttention(each))
            .ToList();
        var table = new TextTable("CONNECTOR", "STATE");
        shown.ForEach(vertex => table.Add(LineageLabels.Of(vertex), ColouredCell.State(LineageLabels.StateOf(vertex))));
        return shown.Count == 0 ? [] : [.. table.Lines(palette), "", .. Problems()];
    }

    private List<string> Problems()
    {
        var lines = map.Vertices.SelectMany(vertex => new[] { vertex.Error, vertex.Alarm }.OfType<string>()
            .Select(text => TextTable.Printable($"{LineageLabels.Of(vertex)}: {text}"))).ToList();
        return lines.Count == 0 ? [] : [.. lines, ""];
    }

    private static string Listed(List<string> names, int max) =>
        string.Join(", ", names.Take(max)) + (names.Count > max ? $" and {names.Count - max} more" : "");

    private string? Names(IEnumerable<LineageEdge> edges, Func<LineageEdge, string> end)
    {
        var names = edges.OrderByDescending(edge => (edge.Violations is not null, edge.Rate)).Select(edge => _vertices[end(edge)])
            .Select(vertex => vertex.Name.Length == 0 ? "(no name)" : MessageFormat.Shorten(vertex.Name, NameLengthMax)).ToList();
        return names.Count == 0 ? null : Listed(names, NamesInRow);
    }

    private IEnumerable<string> Around(LineageVertex topic)
    {
        var subjects = (topic.Schemas ?? []).Select(schema => $", {schema.Subject} is at v{schema.Version}");
        var rate = topic.Rate is null ? "" : $": {LineageLabels.Rate(topic.Rate)} records/s";
        var samples = map.Edges.Where(edge => edge.Violations is not null).Select(edge =>
            $"{LineageLabels.Of(_vertices[edge.From])} -> {_vertices[edge.To].Name}: "
            + $"{MessageFormat.Count(edge.Violations!.Records, "violation")}, {edge.Violations.Rejected} rejected, the latest "
            + $"{LineageLabels.Duration(edge.Violations.IdleSeconds)} ago{(edge.Violations.Sample is { } text ? $": {text}" : "")}")
            .ToList();
        return
        [
            palette.Paint(TextTable.Printable($"topic {topic.Name}{rate}{string.Concat(subjects)}"), TextStyle.Head),
            "",
            .. _into.Contains(topic.Id) ? Tree(topic, isUpstream: true) : ["No writer is known."],
            "",
            .. _outOf.Contains(topic.Id) ? Tree(topic, isUpstream: false) : ["No reader is known."],
            "",
            .. samples.Count == 0 ? [] : samples.Select(TextTable.Printable).Append(""),
            .. Problems(),
            .. Impact(topic),
        ];
    }

    private IEnumerable<string> Impact(LineageVertex topic)
    {
        var readers = _outOf[topic.Id].Select(edge => TextTable.Printable(LineageLabels.Of(_vertices[edge.To]))).ToList();
        if (readers.Count == 0) yield break;
        yield return $"A change to its schema can break {MessageFormat.Count(readers.Count, "reader")}: {Listed(readers, ReadersNamed)}.";
        var further = map.Vertices.Where(vertex => vertex is { Downstream: > 1, Kind: VertexKind.Topic })
            .Select(each => each.Name).ToList();
        if (further.Count > 0)
        {
            yield return $"Through them it reaches {MessageFormat.Count(further.Count, "topic")}: {Listed(further, ReadersNamed)}.";
        }
    }

    /// <summary>Every edge gets a row. A vertex is expanded once, on a shortest path from the topic.</summary>
    private IEnumerable<string> Tree(LineageVertex topic, bool isUpstream)
    {
        var table = new TextTable(
            isUpstream ? "UPSTREAM" : "DOWNSTREAM", "STATE", "RECORDS/S", "LAG", "SCHEMAS", "VIOLATIONS", "LAST SEEN");
        var (pending, expanded) = (new Stack<(LineageEdge Edge, int Depth)>(), new HashSet<string>());
        List<string> path = [topic.Id];
        Push(topic, 1);
        while (pending.TryPop(out var next))
        {
            var (edge, depth) = next;
            var vertex = _vertices[isUpstream ? edge.From : edge.To];
            path.RemoveRange(depth, path.Count - depth);
            var isExpanded = depth == (isUpstream ? vertex.Upstream : vertex.Downstream) && expanded.Add(vertex.Id);
            var note = path.Contains(vertex.Id) ? " [cycle]"
                : !isExpanded && (isUpstream ? _into : _outOf).Contains(vertex.Id) ? " [continued elsewhere]"
                : "";
            var indent = new string(' ', 2 * Math.Min(depth - 1, IndentMax)) + (depth > IndentMax + 1 ? $"{depth}: " : "");
            table.Add(
                $"{indent}{LineageLabels.Of(vertex)}{(edge.Reason is null ? "" : $" [{edge.Reason}]")}{note}",
                ColouredCell.State(LineageLabels.StateOf(vertex)), LineageLabels.Rate(edge.Rate), edge.Unread ?? edge.Lag,
                LineageLabels.Of(edge.Schemas, _vertices[edge.To]), ViolationsOf([edge]),
                edge.IdleSeconds is { } idle ? $"{LineageLabels.Duration(idle)} ago" : null);
            path.Add(vertex.Id);
            if (isExpanded) Push(vertex, depth + 1);
        }

        return table.Lines(palette);

        void Push(LineageVertex from, int depth)
        {
            foreach (var edge in (isUpstream ? _into : _outOf)[from.Id].Reverse()) pending.Push((edge, depth));
        }
    }
}
