using ActorBroker.Administration.Doctor;
using ActorBroker.Kafka;
using ActorBroker.Tests.Conventions;
using ActorBroker.Topics;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Keeps the generated part of each reference page equal to the code.</summary>
public sealed class GeneratedPagesTests
{
    private const string Marker = "<!-- generated -->\n";
    private const int CellWordsMax = 30;

    [Theory]
    [InlineData("docs/reference/settings.md", "src/ActorBroker/reference.conf")]
    [InlineData("docs/reference/client-settings.md", "src/ActorBroker.Client/reference.conf")]
    public void Settings_are_current(string page, string conf) => AssertCurrent(page, SettingsReference.Render(Repository.Read(conf).Text));

    [Fact]
    public void Topic_settings_are_current() => AssertCurrent("docs/reference/topic-settings.md", TopicSettingsReference.Render());

    [Fact]
    public void Each_topic_setting_has_a_short_description() =>
        Assert.All(TopicSetting.All.Values, setting => Assert.InRange(Markdown.WordCount(setting.Documentation), 1, CellWordsMax));

    [Fact]
    public async Task Connector_settings_are_current_and_each_has_one_short_description()
    {
        var reference = await ConnectorSettingsReference.ReadAsync();

        Assert.True(!reference.Mismatches.Any(), $"{ConnectorSection.File}:\n{string.Join('\n', reference.Mismatches)}");
        Assert.All(reference.Descriptions, description => Assert.InRange(Markdown.WordCount(description), 1, CellWordsMax));
        AssertCurrent("docs/reference/connector-settings.md", reference.Render());
        AssertContent(ConnectorSettingsReference.DefinitionsFile, reference.RenderDefinitions());
    }

    [Fact]
    public void Commands_are_current() => AssertCurrent("docs/reference/commands.md",
        CommandReference.Render("actorbroker", CommandReference.Tool) + CommandReference.Render("actorbroker-node", CommandReference.Node));

    [Fact]
    public void Protocol_versions_are_current() => AssertCurrent("docs/reference/protocol.md",
        "\n| Key | Request | From | To |\n| ---: | --- | ---: | ---: |\n" + string.Concat(ApiVersions.Served.OrderBy(api => api.Key)
            .Select(api => $"| {(int)api.Key} | {api.Key} | {api.Value.Min} | {api.Value.Max} |\n")));

    [Fact]
    public void Equivalents_of_server_properties_are_current() => AssertCurrent("docs/coming-from-kafka.md",
        "\n| Kafka | ActorBroker |\n| --- | --- |\n"
        + string.Concat(ServerProperties.Equivalents.Select(row => $"| {AsCode(row.Kafka)} | {AsCode(row.Equivalent)} |\n")));

    [Fact]
    public void The_runbook_is_current() => AssertCurrent(Runbook.Page, Runbook.Render());

    [Fact]
    public void Each_alert_links_to_its_check_in_the_runbook()
    {
        var alerts = Repository.Read(Runbook.AlertsFile).Text;

        Assert.Equal(CheckCatalog.All.SelectMany(check => check.Alerts).Order(), Runbook.AlertsIn(alerts).Order());
        AssertContent(Runbook.AlertsFile, Runbook.WithLinks(alerts));
    }

    private static string AsCode(string names) =>
        names == ServerProperties.NotNeeded ? names : $"`{names.Replace(", ", "`, `", StringComparison.Ordinal)}`";

    private static void AssertCurrent(string page, string generated) =>
        AssertContent(page, Repository.Read(page).Text.Split(Marker)[0] + Marker + generated);

    private static void AssertContent(string page, string expected)
    {
        if (Environment.GetEnvironmentVariable("ACTORBROKER_REGENERATE") == "1")
        {
            File.WriteAllText(Path.Combine(Repository.Root, page), expected);
        }

        Assert.True(expected == Repository.Read(page).Text,
            $"{page} is out of date. Run: ACTORBROKER_REGENERATE=1 dotnet test tests/ActorBroker.Node.Tests --filter GeneratedPages");
    }
}
