using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Node.Tests;

/// <summary>A setting or command name that a Kafka operator would try either works, or causes an error that names the ActorBroker
/// equivalent.</summary>
public sealed class StandardNamesTests
{
    [Theory]
    [InlineData("broker.door", "gateway")]
    [InlineData("broker.http.console-for-strangers", "console-allow-remote")]
    [InlineData("broker.partition.awake-max", "active-max")]
    [InlineData("broker.cluster.moves-max", "reassignments-max")]
    [InlineData("broker.cluster.moves-per-node-max", "reassignments-per-node-max")]
    [InlineData("broker.cluster.move-timeout", "reassignment-timeout")]
    [InlineData("broker.cluster.move-retry-delay", "reassignment-retry-delay")]
    public void A_nonstandard_setting_is_refused_with_a_choice_that_has_the_standard_name(string setting, string standard) =>
        Assert.Matches($"line 1: {setting} is unknown. (The|Similar) names in [a-z.]+:.* {standard}[,.]", ErrorOf($"{setting} = 1"));

    [Theory]
    [InlineData("broker.name")]
    [InlineData("broker.sessions.sessions-max")]
    [InlineData("broker.partition.move-part-bytes")]
    [InlineData("broker.partition.move-bytes-per-second")]
    [InlineData("broker.partition.move-request-timeout")]
    [InlineData("broker.partition.move-stall-timeout")]
    [InlineData("broker.partition-journal-0.class")]
    [InlineData("broker.metadata-journal.class")]
    [InlineData("broker.snapshot-store.class")]
    public void A_name_that_is_no_typing_error_is_not_corrected_to_another_setting(string setting) =>
        Assert.Matches("is unknown. The names in .*settings.md, and docs/upgrade-notes.md for", ErrorOf($"{setting} = 1"));

    [Fact]
    public void Server_properties_are_refused_with_equivalents_and_without_their_values()
    {
        var message = ErrorOf("""
            # Kafka
            process.roles=broker,controller
            advertised.listeners=PLAINTEXT://kafka-1:9092
            log.retention.hours = 168
            num.partitions: 3
            log.cleaner.delete.retention.ms=1000
            listener.name.sasl_ssl.plain.sasl.jaas.config=PlainLoginModule required \
              user_secret="secret";
            """.ReplaceLineEndings("\r\n"));

        Assert.Matches("process.roles +not needed", message);
        Assert.Matches("advertised.listeners +broker.kafka.advertised-host", message);
        Assert.Matches("log.retention.hours +broker.log.retention-age", message);
        Assert.Matches("log.cleaner.delete.retention.ms +broker.log.defaults.delete.retention.ms", message);
        Assert.Matches("jaas.config +no known equivalent", message);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("broker { rack = a }\nlog.retention.hours = 1", "line 2: log.retention.hours is a Kafka setting. Here: broker.log.ret")]
    [InlineData("broker { id = 1 }", "broker.id is a Kafka setting. Here: broker.node-id")]
    [InlineData("broker.rack = a\nbroker.node-di = 1", "Did you mean broker.node-id?")]
    [InlineData("broker.log.defaults = {\nmin.insync.replicas = 2", "never closed")]
    public void A_mistake_in_HOCON_is_reported_by_itself(string text, string expected) =>
        Assert.Contains(expected, ErrorOf(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("access list", "acls")]
    [InlineData("topics move orders", "reassign")]
    [InlineData("cluster remove 3", "decommission")]
    [InlineData("connect positions shop", "offsets")]
    public async Task A_nonstandard_command_is_refused_with_a_choice_that_has_the_standard_name(string command, string standard) =>
        Assert.Matches($"is not known here: there are.* {standard}[,;]", (await CliRun.OfAsync(command.Split(' '))).FailedWith(2).Error);

    [Fact]
    public async Task The_node_program_names_its_commands_for_an_unknown_one()
    {
        using var errors = new StringWriter();

        Assert.NotEqual(0, await NodeCommand.RunAsync(["go-on-without"], TextWriter.Null, errors));
        Assert.Matches("'go-on-without'.* force-new-quorum", errors.ToString());
    }

    [Fact]
    public async Task The_singular_of_acls_has_the_same_options()
    {
        var options = await CompleteAsync("acl list");

        Assert.NotEqual(await CompleteAsync("topics"), options);
        Assert.Equal(await CompleteAsync("acls list"), options);

        static async Task<string> CompleteAsync(string command) =>
            (await CliRun.WithInputAsync("", ["__complete", .. command.Split(' '), ":--"])).Ok().Output;
    }

    [Fact]
    public void Java_client_file_is_refused_with_the_properties_to_use()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "client.properties");
        File.WriteAllText(file, "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nsasl.jaas.config=Module required password=\"secret\";");

        var message = Assert.Throws<Cli.CliException>(() => Cli.Input.ClientConfigFile.Read(file)).Message;

        Assert.Contains("sasl.jaas.config is not read", message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    private static string ErrorOf(string text)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "settings");
        File.WriteAllText(file, text);
        return Assert.Throws<NodeStartException>(() => NodeConfig.Build(new() { IsEmbedded = false, ConfigFile = file })).Message;
    }
}
