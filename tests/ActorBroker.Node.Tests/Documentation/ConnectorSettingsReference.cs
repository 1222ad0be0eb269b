using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Mirror;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Conventions;
using Akka.Actor;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Constructs each kind of connector, observes which settings it reads, and renders them with their descriptions.</summary>
/// <param name="rules">By kind and name.</param>
/// <param name="retired">By kind.</param>
internal sealed class ConnectorSettingsReference(
    ConnectorSection[] sections, Dictionary<string, Dictionary<string, SettingRule>> rules, Dictionary<string, string[]> retired)
{
    public const string DefinitionsFile = "src/ActorBroker.Connect/Generated/connector-settings.json";

    private static readonly JsonSerializerOptions Readable =
        new(SettingsJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>A connector applies the default of a free text after the read, where no observer sees it.</summary>
    private static readonly ILookup<string, string> TextDefaults = Repository.Sources.Where(file => file.IsIn("src/ActorBroker.Connect/"))
        .SelectMany(file => Regex.Matches(file.Text, """OptionalText\("([^"]+)"\) \?\? "([^"]+)["]"""))
        .ToLookup(read => read.Groups[1].Value, read => read.Groups[2].Value);

    public IEnumerable<string> Descriptions => sections.SelectMany(section => section.Settings).Select(setting => setting.Description);

    /// <summary>The settings without exactly one description, and the descriptions without a setting.</summary>
    public IEnumerable<string> Mismatches =>
        from kind in rules.Keys.Union(sections.SelectMany(section => section.Kinds))
        let read = rules.GetValueOrDefault(kind) ?? []
        let described = SectionsOf(kind).SelectMany(section => section.Settings).Select(setting => setting.Name).ToArray()
        from name in read.Keys.Union(described)
        let count = described.Count(each => each == name)
        where count != 1 || !read.ContainsKey(name)
        select read.ContainsKey(name) ? $"{kind} reads {name}, which has {count} descriptions" : $"{kind} does not read {name}";

    public static async Task<ConnectorSettingsReference> ReadAsync()
    {
        using var folder = new TemporaryFolder();
        await using var node = await BrokerNode.StartAsync();
        using var system = ActorSystem.Create("reference", $"""actorbroker.client.contact-points = ["{node.Bootstrap}"]""");
        var (options, sections) = (new ConnectOptions { Folders = [folder.Path] }, ConnectorSection.ReadAll());
        Dictionary<string, Dictionary<string, SettingRule>> rules = [];
        Dictionary<string, string[]> retired = [];

        // Only `connect verify` creates a job of that kind.
        foreach (var kind in options.Kinds.Keys.Where(kind => kind != VerifyJob.Kind))
        {
            var samples = sections.FirstOrDefault(section => section.Title == kind)?.Samples ?? [];
            Assert.True(samples.Length > 0, $"{ConnectorSection.File} needs a section for {kind}, with sample settings.");
            var observed = await Task.WhenAll(samples.Select(sample => ObserveAsync(kind, sample, options, BrokerClient.Get(system))));
            var reads = Array.ConvertAll(observed, each => each.Reads);
            retired[kind] = [.. observed.SelectMany(each => each.Retired).Distinct().Order(StringComparer.Ordinal)];
            rules[kind] = reads.SelectMany(ofSample => ofSample).GroupBy(rule => rule.Name)
                .ToDictionary(ofName => ofName.Key, ofName => Merge(ofName) with { IsRequired = IsAlwaysRequired(ofName.Key) });

            bool IsAlwaysRequired(string name) => reads.All(ofSample => ofSample.Any(rule => rule.Name == name && rule.IsRequired));
        }

        return new(sections, rules, retired);
    }

    public string Render() => string.Concat(sections.Select(Render));

    /// <summary>The resource of <see cref="SettingDefinitions"/>.</summary>
    public string RenderDefinitions() => JsonSerializer.Serialize(Array.ConvertAll(sections, Define), Readable) + "\n";

    private static async Task<(List<SettingRule> Reads, IReadOnlySet<string> Retired)> ObserveAsync(
        string kind, string sample, ConnectOptions options, BrokerClient client)
    {
        // Some drivers connect as soon as they are constructed.
        var given = sample.Replace("PORT", $"{FreePorts.Take()}", StringComparison.Ordinal).Split(' ')
            .Select(setting => setting.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        List<SettingRule> reads = [];
        var settings = new ConnectorSettings(given, options) { Observer = reads.Add };
        await using var connector = options.Kinds[kind](new ConnectorContext(kind, "sample", settings, client, TimeProvider.System));

        // A link refuses the common settings.
        if (connector is not LinkSource) _ = new CommonSettings(settings, kind, connector is SinkConnector);
        settings.RefuseUnknown();
        return (reads, settings.Retired);
    }

    /// <summary>A setting that is read with different defaults has none to show: its description explains it.</summary>
    private static SettingRule Merge(IGrouping<string, SettingRule> reads)
    {
        var defaults = reads.Select(rule => rule.Default).OfType<object>().Distinct().ToArray();
        var rule = reads.FirstOrDefault(rule => rule.Default is not null || rule.IsList) ?? reads.First();
        return rule with { Default = defaults is [] ? TextDefaults[reads.Key].SingleOrDefault() : defaults is [var only] ? only : null };
    }

    private IEnumerable<ConnectorSection> SectionsOf(string kind) => sections.Where(section => section.Kinds.Contains(kind));

    private SettingSection Define(ConnectorSection section) => new(
        section.Title, section.Kinds, string.Join('\n', section.Introduction),
        [.. section.Settings.Select(setting => Define(section, setting.Name, setting.Description))],
        section.IsShared || retired[section.Title] is [] ? null : retired[section.Title]);

    /// <summary>Kinds can share a definition only if they read the setting alike.</summary>
    private SettingDefinition Define(ConnectorSection section, string name, string description) =>
        Assert.Single(section.Kinds.Select(kind => Define(rules[kind][name], description)).DistinctBy(Row));

    /// <summary>A default below the range stands for an absent value.</summary>
    private static SettingDefinition Define(SettingRule rule, string description) => new(
        rule.Name, description, rule.IsRequired, rule.IsList,
        Default: rule.IsRequired || rule.Default is null || rule.Range?.Min.CompareTo(rule.Default) > 0 ? null : TextOf(rule.Default),
        Choices: rule.Choices is [] ? null : rule.Choices,
        Min: rule.Range is (var min, _) ? TextOf(min) : null,
        Max: rule.Range is (_, not (int.MaxValue or long.MaxValue) and var max) ? TextOf(max) : null);

    private static string TextOf(object value) => value switch
    {
        bool isOn => isOn ? "on" : "off",
        long bytes => Quantity.OfBytes(bytes),
        TimeSpan time => Quantity.OfMilliseconds((long)time.TotalMilliseconds),
        _ => $"{value}",
    };

    private string Render(ConnectorSection section)
    {
        var shared = SectionsOf(section.Title).Where(each => each.IsShared).Select(each => each.Title);
        var related = section.IsShared
            ? $"These settings apply to {Links(section.Kinds)}."
            : $"It also takes the settings under {Links(shared)}.";
        var rows = string.Concat(Define(section).Settings.Select(Row));
        return $"\n## {section.Title}\n\n{string.Join('\n', section.Introduction.Append(related))}\n"
            + (rows.Length == 0 ? "" : $"\n| Setting | Default | Values | Description |\n| --- | --- | --- | --- |\n{rows}");
    }

    private static string Row(SettingDefinition setting)
    {
        var byDefault = setting.IsRequired ? "required" : setting.Default is null ? "" : $"`{setting.Default}`";
        var values = setting switch
        {
            { Min: { } min, Max: { } max } => $"`{min}` to `{max}`",
            { Min: { } min } => $"`{min}` or more",
            _ => setting.IsList ? "a list" : string.Join(", ", (setting.Choices ?? []).Select(choice => $"`{choice}`")),
        };
        return $"| `{setting.Name}` | {byDefault} | {values} | {setting.Description} |\n";
    }

    private static string Links(IEnumerable<string> titles) =>
        string.Join(", ", titles.Select(title => $"[{title}](#{Markdown.Anchors($"# {title}").Single()})"));
}
