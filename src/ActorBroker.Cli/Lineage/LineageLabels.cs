using System.Globalization;
using ActorBroker.Administration;
using ActorBroker.Administration.Lineage;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Cli.Lineage;

/// <summary>The words for the parts of a lineage map. They contain users' text, which each output format must escape.</summary>
internal static class LineageLabels
{
    private const int NameLengthMax = 80;

    /// <summary>For example <c>producer checkout (alice)</c>.</summary>
    public static string Of(LineageVertex vertex)
    {
        var name = vertex.Name.Length == 0 ? "(no name)"
            : vertex.Kind is VertexKind.Topic or VertexKind.Table ? vertex.Name
            : MessageFormat.Shorten(vertex.Name, NameLengthMax);
        var kind = vertex.Kind == VertexKind.ShareGroup ? "share group" : vertex.Kind.ToString().ToLowerInvariant();
        string?[] details =
        [
            vertex.User is null or "ANONYMOUS" ? null : $"user {MessageFormat.Shorten(vertex.User, NameLengthMax)}",
            vertex.Type == "kafka" || vertex.Type == vertex.Name ? null : vertex.Type,
        ];
        return details.OfType<string>().ToList() is [_, ..] given ? $"{kind} {name} ({string.Join(", ", given)})" : $"{kind} {name}";
    }

    public static string? StateOf(LineageVertex vertex) => ConnectorReports.WithAlarm(vertex.State, vertex.Alarm);

    /// <summary>Whether it is a connector, link or table that is not simply running.</summary>
    public static bool NeedsAttention(LineageVertex vertex) =>
        vertex.Kind is VertexKind.Connector or VertexKind.Link or VertexKind.Table && StateOf(vertex) != nameof(ConnectorState.Running);

    /// <summary>For example <c>v2 (latest v3), key v1</c>. The subject is left out if it is the topic's own.</summary>
    /// <returns>Null if no record has named a schema, and the topic has no subject.</returns>
    public static string? Of(IEnumerable<LineageSchema>? schemas, LineageVertex topic)
    {
        var all = schemas?.DistinctBy(each => (each.IsKey, each.Id, each.Guid)).ToList() ?? [];
        return all.Count == 0 || (topic.Schemas is null && all.TrueForAll(each => each is { Id: null, Guid: null }))
            ? null
            : string.Join(", ", all.Select(One));

        string One(LineageSchema schema)
        {
            var subject = schema.Subject == topic.Name + (schema.IsKey ? "-key" : "-value") ? "" : $"{schema.Subject} ";
            var latest = schema.Latest > schema.Version ? $" (latest v{schema.Latest})" : "";
            return (schema.IsKey ? "key " : "") + (schema.Subject is not null ? $"{subject}v{schema.Version}{latest}"
                : schema.Id is { } id ? $"ID {id}"
                : schema.Guid is { } guid ? $"GUID {guid}"
                : "no schema ID");
        }
    }

    public static string? Rate(double? perSecond) => perSecond switch
    {
        null => null,
        > 0 and < 1 => perSecond.Value.ToString("0.##", CultureInfo.InvariantCulture),
        < 100 => perSecond.Value.ToString("0.#", CultureInfo.InvariantCulture),
        _ => perSecond.Value.ToString("0", CultureInfo.InvariantCulture),
    };

    public static string Duration(long seconds) => seconds switch
    {
        < 120 => $"{seconds} s",
        < 7200 => $"{seconds / 60} min",
        < 172_800 => $"{seconds / 3600} h",
        _ => $"{seconds / 86_400} days",
    };
}
