using System.CommandLine;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Quotas;

/// <summary>The syntax of quota entities: <c>client-id=etl</c>, or <c>client-id</c> alone for the default.</summary>
internal static class QuotaEntities
{
    public static Argument<string> Argument() =>
        new("CLIENT")
        {
            Description = "user=NAME, client-id=NAME, both with a comma between them, or ip=ADDRESS; without a name: the default.",
        };

    /// <summary>Splits <c>user=…,client-id=…</c>, in either order, only at the comma before the second entity type. A user name can be a
    /// certificate's subject, which contains commas itself.</summary>
    public static QuotaEntity[] Parse(string text)
    {
        var other = text.StartsWith("user", StringComparison.Ordinal) ? ",client-id=" : ",user=";
        var comma = $"{text}=".IndexOf(other, StringComparison.Ordinal);
        return comma < 0 ? [ParsePart(text)] : [ParsePart(text[..comma]), ParsePart(text[(comma + 1)..])];
    }

    public static string Show(this IEnumerable<QuotaEntity> client) => string.Join(',', client);

    public static JsonObject ToJson(this IEnumerable<QuotaEntity> client) =>
        new(client.Select(part => KeyValuePair.Create(part.Type, (JsonNode?)part.Name)));

    public static JsonObject ToJson(this IEnumerable<KeyValuePair<string, double>> limits) =>
        new(limits.OrderBy(limit => limit.Key, StringComparer.Ordinal)
            .Select(limit => KeyValuePair.Create(limit.Key, (JsonNode?)limit.Value)));

    private static QuotaEntity ParsePart(string text) => text.Split('=', 2) is [var type, var name]
        ? new QuotaEntity(type, type == "user" ? Principals.QuotaUserOf(name) : name)
        : new QuotaEntity(text, null);
}
