using System.Text;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Output;

namespace ActorBroker.Cli.Lineage;

/// <summary>A lineage map as a Mermaid flowchart.</summary>
internal static class MermaidChart
{
    /// <summary>Mermaid's defaults for <c>maxEdges</c> and <c>maxTextSize</c>.</summary>
    private const int EdgesMax = 500, CharactersMax = 50_000;

    public static IEnumerable<string> Lines(LineageMap map)
    {
        var vertices = map.Vertices.Index().ToDictionary(each => each.Item.Id, each => (Id: $"v{each.Index}", Vertex: each.Item));
        yield return "flowchart LR";
        foreach (var (id, vertex) in vertices.Values)
        {
            var state = LineageLabels.NeedsAttention(vertex) ? $", {LineageLabels.StateOf(vertex)}" : "";
            var label = Quoted(LineageLabels.Of(vertex) + state);
            yield return vertex.Kind switch
            {
                VertexKind.Topic => $"  {id}([{label}])",
                VertexKind.Table => $"  {id}[({label})]",
                VertexKind.Topology or VertexKind.Connector or VertexKind.Link => $"  {id}[[{label}]]",
                _ => $"  {id}[{label}]",
            };
        }

        foreach (var edge in map.Edges)
        {
            string?[] facts =
            [
                edge.Reason,
                edge.Rate is null ? null : $"{LineageLabels.Rate(edge.Rate)}/s",
                (edge.Unread ?? edge.Lag) is > 0 and var lag ? $"lag {lag}" : null,
                LineageLabels.Of(edge.Schemas, vertices[edge.To].Vertex),
                edge.Violations is { } violations ? MessageFormat.Count(violations.Records, "violation") : null,
            ];
            var label = string.Join(", ", facts.OfType<string>()) is [_, ..] text ? $"|{Quoted(text)}|" : "";
            yield return $"  {vertices[edge.From].Id} {(edge.Reason is null ? "-->" : "-.->")}{label} {vertices[edge.To].Id}";
        }

        if (map.Topic is not null) yield return $"  style {vertices[LineageMap.IdOfTopic(map.Topic)].Id} stroke-width:4px";
        foreach (var (index, warning) in map.Warnings.Index()) yield return $"  warning{index}>{Quoted(warning)}]";
    }

    public static string? WhyTooLarge(LineageMap map) =>
        map.Edges.Count >= EdgesMax || Lines(map).Sum(line => line.Length + 1) > CharactersMax
            ? $"Mermaid refuses a chart of {EdgesMax} edges or over {CharactersMax} characters, and this one has {map.Edges.Count} edges. "
                + "Name a topic, or raise Mermaid's maxEdges and maxTextSize."
            : null;

    /// <summary>Keeps a text from being read as Mermaid's syntax, HTML or Markdown, by writing all other characters as entity
    /// codes.</summary>
    private static string Quoted(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var rune in TextTable.Printable(text).EnumerateRunes())
        {
            var isPlain = Rune.IsLetterOrDigit(rune) || rune.Value is ' ' or '-' or '.' or ',' or '/' or '(' or ')';
            quoted.Append(isPlain ? rune.ToString() : $"#{rune.Value};");
        }

        // Mermaid takes any line with "direction TB" for a statement, and Markdown takes "www." for a link.
        return quoted.Append('"').Replace("direction ", "direction#32;").Replace("www.", "www#46;").ToString();
    }
}
