using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Messages.Configuration;
using ActorBroker.Topics;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Renders the topic settings as one Markdown table per subject, with the descriptions that DescribeConfigs returns.</summary>
internal static class TopicSettingsReference
{
    private static readonly TopicSettings Defaults = TopicSettings.ReadDefaults(new SettingsReader(NodeConfig.Defaults, "broker.log"));

    private static readonly (string Title, string Page, IEnumerable<TopicSetting> Settings)[] Subjects =
    [
        ("Delays and retries", "delays-and-dead-letters.md", DeliverySettings.All()),
        ("Keys", "keys.md", KeySettings.All()),
        ("Tables", "tables.md", TableSettings.All()),
        ("Tiered storage", "tiered-storage.md", TieringSettings.All()),
        ("Schema validation", "schema-validation.md", ValidationSettings.All()),
        ("Cluster links", "migration.md", LinkSettings.All()),
        ("Accepted without effect", "kafka-compatibility.md", IgnoredTopicSettings.All()),
    ];

    public static string Render()
    {
        var ofSubjects = Subjects.SelectMany(subject => subject.Settings).Select(setting => setting.Name);
        return Section("The log", "configuration.md", TopicSetting.All.Values.ExceptBy(ofSubjects, setting => setting.Name))
            + string.Concat(Subjects.Select(subject => Section(subject.Title, subject.Page, subject.Settings)));
    }

    private static string Section(string title, string page, IEnumerable<TopicSetting> settings) =>
        $"\n## {title}\n\nSee [the guide](../{page}).\n\n| Setting | Default | Values | Description |\n| --- | --- | --- | --- |\n"
        + string.Concat(settings.OrderBy(setting => setting.Name, StringComparer.Ordinal).Select(Row));

    private static string Row(TopicSetting setting) =>
        $"| `{setting.Name}` | {DefaultOf(setting)} | {Markdown.Cell(ValuesOf(setting))} | {Markdown.Cell(setting.Documentation)} |\n";

    private static string DefaultOf(TopicSetting setting)
    {
        var text = setting.Show(Defaults).Replace(FieldValidation.StrategyPackage, "", StringComparison.Ordinal);
        var number = long.TryParse(text, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0;
        return (number, setting.Name.Split('.')[^1]) switch
        {
            (long.MaxValue, _) => "no limit",
            ( >= 1000, "ms") => $"`{text}` ({Quantity.OfMilliseconds(number)})",
            ( > 0, "bytes") when number % 1024 == 0 => $"`{text}` ({Quantity.OfBytes(number)})",
            _ => text.Length == 0 ? "" : $"`{text}`",
        };
    }

    private static string ValuesOf(TopicSetting setting) => Regex.Replace(setting.Rule, "^it must (be|have) (a whole number from )?", "")
        .Replace($"{long.MinValue} to {long.MaxValue}", "any whole number", StringComparison.Ordinal)
        .Replace($"to {long.MaxValue}", "or more", StringComparison.Ordinal);
}
