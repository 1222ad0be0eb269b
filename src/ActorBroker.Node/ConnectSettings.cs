using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Messages.Configuration;
using ActorBroker.Tables.Catalogs;
using Akka.Configuration;

namespace ActorBroker.Node;

/// <summary>actorbroker.connect.*. Null means the default of <see cref="ConnectOptions"/>, whose assembly is loaded lazily.</summary>
/// <param name="IsEnabled">Whether a node runs connectors.</param>
internal sealed record ConnectSettings(
    bool IsEnabled = true, string Group = ConnectorCatalog.DefaultGroup, IReadOnlyList<string>? Folders = null,
    string? SecretsFolder = null)
{
    private const string Path = "actorbroker.connect";

    /// <summary>Null: tables are committed to no external catalog.</summary>
    public RestCatalogOptions? TableCatalog { get; init; }

    /// <exception cref="SettingsException">A setting is unknown or invalid.</exception>
    public static ConnectSettings Read(Config config) => config.HasPath(Path) ? ReadGiven(config) : new();

    public ConnectOptions ToOptions()
    {
        var defaults = new ConnectOptions();
        return defaults with
        {
            Group = Group,
            Folders = Folders ?? defaults.Folders,
            SecretsFolder = SecretsFolder ?? defaults.SecretsFolder,
        };
    }

    private static ConnectSettings ReadGiven(Config config)
    {
        var (at, settings) = (new SettingsReader(config, Path), new ConnectSettings());
        var section = config.Root.GetChildObject("actorbroker")?.GetChildObject("connect")?.GetObject()
            ?? throw new SettingsException(Path, $"{Path} is a section: its settings go in braces");
        foreach (var name in section.Items.Keys)
        {
            settings = name switch
            {
                "enabled" => settings with { IsEnabled = at.Flag(name) },
                "group" => settings with { Group = CheckedGroup(at.OptionalText(name) ?? "") },
                "folders" when at.List(name) is { Count: > 0 } folders && !folders.Any(string.IsNullOrWhiteSpace) =>
                    settings with { Folders = [.. folders] },
                "folders" => throw Wrong(name, "names no folder. Write one or more: [\"connect\", \"/srv/lake\"]."),
                "secrets-folder" =>
                    settings with { SecretsFolder = at.OptionalText(name) ?? throw Wrong(name, "is empty. Name a folder.") },
                TableCatalogSettings.Name => settings with { TableCatalog = TableCatalogSettings.Read(at) },
                _ => throw Wrong(name, "is unknown. There are: enabled, group, folders, secrets-folder, table-catalog."),
            };
        }

        return settings;
    }

    private static string CheckedGroup(string group)
    {
        try
        {
            return ConnectorCatalog.Checked(group);
        }
        catch (ArgumentException cause)
        {
            throw Wrong("group", $"= {cause.Message}.");
        }
    }

    private static SettingsException Wrong(string name, string what) => new($"{Path}.{name}", $"{Path}.{name} {what}");
}
