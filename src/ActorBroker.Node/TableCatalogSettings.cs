using ActorBroker.Messages.Configuration;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Node;

/// <summary>Reads <c>actorbroker.connect.table-catalog</c>, the external Iceberg REST catalog that tables are also committed to.</summary>
internal static class TableCatalogSettings
{
    public const string Name = "table-catalog";

    private const string Path = $"actorbroker.connect.{Name}";
    private static readonly string[] Known = ["url", "namespace", "warehouse", "token", "client-id", "client-secret", "token-url", "scope"];

    /// <exception cref="SettingsException">A setting is unknown or invalid. The message has no values, which may be secret.</exception>
    public static RestCatalogOptions Read(SettingsReader connect)
    {
        var given = connect.Texts(Name).Where(each => !string.IsNullOrEmpty(each.Value)).ToDictionary();
        if (given.Keys.Except(Known).FirstOrDefault() is { } unknown)
        {
            throw Wrong(unknown, $"is unknown. There are: {string.Join(", ", Known)}.");
        }

        var hasClient = given.ContainsKey("client-id");
        if (hasClient != given.ContainsKey("client-secret")) throw Wrong("client-id", "and client-secret go together.");
        if (hasClient && given.ContainsKey("token")) throw Wrong("token", "and client-id exclude each other.");

        var defaults = new RestCatalogOptions(UrlOf("url") ?? throw Wrong("url", "is missing. Give the catalog's URL, without /v1."));
        return defaults with
        {
            Namespace = given.GetValueOrDefault("namespace", defaults.Namespace),
            Warehouse = given.GetValueOrDefault("warehouse"),
            Token = given.GetValueOrDefault("token"),
            Client = given.TryGetValue("client-id", out var id) ? new(id, given["client-secret"]) : null,
            TokenUrl = UrlOf("token-url"),
            Scope = given.GetValueOrDefault("scope", defaults.Scope),
        };

        Uri? UrlOf(string name) => !given.TryGetValue(name, out var text) ? null
            : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" } ? url
            : throw Wrong(name, "must begin with http:// or https://, and have no credentials or query.");
    }

    private static SettingsException Wrong(string name, string what) => new($"{Path}.{name}", $"{Path}.{name} {what}");
}
