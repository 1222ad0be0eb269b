using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

/// <param name="Name">One that ends in <c>.*</c> stands for all that begin alike.</param>
/// <param name="Description">In Markdown.</param>
/// <param name="Default">Null if there is none, or if the description explains it.</param>
internal sealed record SettingDefinition(
    string Name, string Description, bool IsRequired = false, bool IsList = false, string? Default = null,
    IReadOnlyList<string>? Choices = null, string? Min = null, string? Max = null)
{
    public bool Covers(string name) => Name.EndsWith('*') ? name.StartsWith(Name[..^1], StringComparison.Ordinal) : name == Name;
}

/// <summary>The settings of one kind of connector, or those that several kinds have in common.</summary>
/// <param name="Title">For one kind's own settings, that kind.</param>
/// <param name="Introduction">In Markdown.</param>
/// <param name="Retired">Settings that these kinds accept and ignore.</param>
internal sealed record SettingSection(
    string Title, IReadOnlyList<string> Kinds, string Introduction, IReadOnlyList<SettingDefinition> Settings,
    IReadOnlyList<string>? Retired = null);

/// <summary>The settings of the built-in connectors, as the manual's reference and the console's form show them.</summary>
/// <remarks>The tests generate both the reference and this resource from what the connectors' constructors read.</remarks>
internal static class SettingDefinitions
{
    public static IReadOnlyList<SettingSection> Sections { get; } = Load();

    /// <summary>Only a worker knows the settings of a custom kind, and whether values and their combinations are valid.</summary>
    /// <param name="stored">A setting that it has already does not count, so that such a connector can still be operated.</param>
    /// <returns>Null if no new setting is known to be unknown.</returns>
    public static string? ProblemWith(ConnectorDescription connector, ConnectorDescription? stored)
    {
        var sections = Sections.Where(section => section.Kinds.Contains(connector.Kind)).ToList();
        var known = sections.SelectMany(section => section.Settings).ToList();
        var unknown = connector.Settings.Keys.Except(stored?.Settings.Keys ?? []).Except(sections.SelectMany(each => each.Retired ?? []))
            .FirstOrDefault(name => !known.Exists(setting => setting.Covers(name)));
        return sections is [] || unknown is null ? null : ConnectorSettings.UnknownText(unknown, known.Select(setting => setting.Name));
    }

    private static SettingSection[] Load()
    {
        using var json = typeof(SettingDefinitions).Assembly.GetManifestResourceStream("connector-settings.json")!;
        return JsonSerializer.Deserialize(json, SettingsJson.Default.SettingSectionArray)!;
    }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, NewLine = "\n", DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(SettingSection[]))]
internal sealed partial class SettingsJson : JsonSerializerContext;
