using System.Text.Json;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>Sends <c>GET /schemas</c> to a schema registry.</summary>
/// <param name="query">Returns the value of a query parameter, or null.</param>
/// <exception cref="AdministrationException">The registry cannot be reached.</exception>
internal delegate Task<(int Status, string Body)> SchemaPages(Func<string, string?> query, CancellationToken ct);

/// <summary>Names the schema IDs and GUIDs that the nodes have seen by their subjects and versions.</summary>
internal sealed class SchemaVersions(IReadOnlyList<RegisteredVersion> versions)
{
    /// <summary>A node keeps this many value schemas of a producer. As many unknown ones are binary values that begin with 0.</summary>
    private const int UnknownMax = 8;
    private const int PageSize = 500, VersionsMax = 200_000;

    private readonly ILookup<int, RegisteredVersion> _byId = versions.ToLookup(each => each.Id);
    private readonly ILookup<Guid?, RegisteredVersion> _byGuid = versions.ToLookup(each => each.Guid);
    private readonly Dictionary<string, RegisteredVersion> _latest = versions.Where(each => !each.Deleted).GroupBy(each => each.Subject)
        .ToDictionary(subject => subject.Key, subject => subject.MaxBy(each => each.Version)!);

    /// <summary>Lists all versions, including the deleted ones, which producers may still use.</summary>
    /// <exception cref="AdministrationException">The registry cannot be read.</exception>
    public static async Task<IReadOnlyList<RegisteredVersion>> ReadAsync(SchemaPages pages, CancellationToken ct)
    {
        List<RegisteredVersion> all = [];
        for (var limit = PageSize; all.Count < VersionsMax;)
        {
            var (status, body) = await pages(
                name => name switch { "offset" => $"{all.Count}", "limit" => $"{limit}", "deleted" => "true", _ => null }, ct);

            // The built-in registry refuses a page whose schemas are too long.
            if (status == 400 && limit > 1)
            {
                limit /= 2;
                continue;
            }

            if (status != 200) throw new AdministrationException($"the schema registry responds with status {status}");
            var page = Parse(body);
            all.AddRange(page);
            if (page.Length != limit) break;
        }

        return all;
    }

    /// <summary>The latest versions of a topic's subjects; null if it has none.</summary>
    public List<LineageSchema>? OfTopic(string topic) =>
        ((bool[])[false, true]).Select(isKey => _latest.TryGetValue(SubjectOf(topic, isKey), out var latest) ? Named(isKey, latest) : null)
            .OfType<LineageSchema>().ToList() is [_, ..] schemas ? schemas : null;

    /// <summary>Unknown key schemas are left out, because a big-endian number looks like a schema ID.</summary>
    /// <returns>Null if nothing was seen.</returns>
    public List<LineageSchema>? Of(string topic, IEnumerable<SchemaData> seen)
    {
        var schemas = seen.OrderBy(each => each.IsKey).ThenBy(each => each.IdleMs).Select(each => Resolve(topic, each))
            .Where(each => !each.IsKey || each.Subject is not null).DistinctBy(each => (each.IsKey, each.Id, each.Guid)).ToList();
        if (schemas.Count(each => each.Subject is null) >= UnknownMax)
        {
            schemas = [.. schemas.Select(each => each.Subject is null ? each with { Id = null, Guid = null } : each)
                .DistinctBy(each => (each.IsKey, each.Id))];
        }

        return schemas.Count == 0 ? null : schemas;
    }

    private static string SubjectOf(string topic, bool isKey) => topic + (isKey ? "-key" : "-value");

    private static RegisteredVersion[] Parse(string body)
    {
        try
        {
            var page = JsonSerializer.Deserialize(body, LineageJson.Default.RegisteredVersionArray);
            return page is not null && Array.TrueForAll(page, each => each?.Subject is not null) ? page : throw new JsonException();
        }
        catch (JsonException cause)
        {
            throw new AdministrationException("the schema registry's response is not a list of schemas", cause);
        }
    }

    /// <summary>One schema can be a version of many subjects. The topic's own subject comes first.</summary>
    private LineageSchema Resolve(string topic, SchemaData seen)
    {
        var hasGuid = seen.SchemaGuid != Guid.Empty;
        var version = (hasGuid ? _byGuid[seen.SchemaGuid] : _byId[seen.SchemaId])
            .MinBy(each => (each.Subject != SubjectOf(topic, seen.IsKey), !each.Subject.StartsWith(topic + "-", StringComparison.Ordinal),
                each.Deleted));
        var schema = version is not null
            ? Named(seen.IsKey, version)
            : new LineageSchema(seen.IsKey) { Id = seen.SchemaId > 0 ? seen.SchemaId : null, Guid = hasGuid ? seen.SchemaGuid : null };
        return schema with { IdleSeconds = seen.IdleMs / 1000 };
    }

    private LineageSchema Named(bool isKey, RegisteredVersion version) => new(isKey)
    {
        Id = version.Id,
        Subject = version.Subject,
        Version = version.Version,
        Latest = _latest.GetValueOrDefault(version.Subject)?.Version,
    };
}
