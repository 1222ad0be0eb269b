using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>What the user <c>ann</c> may do with the hidden topic <c>orders</c>, and what the audit log says of it.</summary>
public sealed class UndeletePermissionTests : IAsyncLifetime, IDisposable
{
    private const string Password = "pencil";

    private readonly Support.TemporaryFolder _folder = new();
    private BrokerNode _node = null!;
    private BrokerAdmin _admin = null!;
    private string _hidden = null!;

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            DataFolder = _folder["data"],
            Config = $$"""
                akka.loglevel = OFF
                broker { kafka.protocol = sasl_plaintext, cluster.trash-retention = 1h, groups.offsets-partitions = 2 }
                broker.security { authorization = on, audit = on, audit-topic = "" }
                broker.security.administrators.root = "{{Scram.Keep(ScramMechanism.Sha256, Password, [1, 2, 3, 4])}}"
                """,
        });
        _admin = AdminOf("root");
        await _admin.SetPasswordAsync("ann", Password);
        _hidden = $"orders~{(await _admin.EnsureTopicAsync(new NewTopic("orders", 1))).Id:N}";
        await _admin.DeleteTopicAsync("orders");
    }

    public Task DisposeAsync() => _node.StopAsync();

    public void Dispose()
    {
        _admin.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(AccessOperation.Read, AccessOperation.Create)]
    [InlineData(AccessOperation.Create, AccessOperation.Read)]
    public async Task An_undelete_needs_Read_and_Create(AccessOperation first, AccessOperation second)
    {
        await GrantAsync("orders", AccessOperation.Describe, first);
        Assert.Contains($"{second}", (await RunAsync("trash restore orders")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Null(await _admin.FindTopicAsync("orders"));

        await GrantAsync("orders", second);

        (await RunAsync("trash restore orders")).Ok();
        Assert.NotNull(await _admin.FindTopicAsync("orders"));
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, ", also if data is lost")]
    public async Task The_audit_log_has_the_refusal_and_the_undelete(bool acceptsLoss, string remark)
    {
        await GrantAsync("orders", AccessOperation.Read);
        using var ann = AdminOf("ann");
        var item = (await ann.ListTrashAsync("orders", default)).Items.Single();
        await Assert.ThrowsAnyAsync<BrokerException>(() => ann.UndeleteAsync(item, acceptsLoss, default));
        await GrantAsync("orders", AccessOperation.Create);

        Assert.Null(await ann.UndeleteAsync(item, acceptsLoss, default));

        await Eventually.GetAsync(AuditOfAnn, entries =>
            entries.Any(entry => !entry.IsAllowed) && entries.Contains((true, $"orders: undelete trash entry {_hidden}{remark}")));
    }

    [Fact]
    public async Task A_hidden_name_has_the_ACLs_of_the_topic()
    {
        var alter = $"topics alter {_hidden} --config retention.ms=-1";
        await GrantAsync("order", AccessOperation.All);
        await GrantAsync("orders", AccessOperation.Read);
        Assert.Contains("AlterConfigs", (await RunAsync(alter)).FailedWith(1).Error, StringComparison.Ordinal);

        await GrantAsync("orders", AccessOperation.AlterConfigs);

        (await RunAsync(alter)).Ok();
    }

    private static Dictionary<string, string> SettingsOf(string user) =>
        new() { ["security.protocol"] = "sasl_plaintext", ["sasl.username"] = user, ["sasl.password"] = Password };

    private BrokerAdmin AdminOf(string user) => new(new AdminOptions(_node.Bootstrap) { Security = ClientSecurity.Of(SettingsOf(user)) });

    private Task GrantAsync(string topic, params AccessOperation[] operations) => _admin.CreateAclsAsync(
        [.. operations.Select(operation => new AccessRule(ResourceKind.Topic, topic, false, "User:ann", "*", operation, true))]);

    private (bool IsAllowed, string What)[] AuditOfAnn() =>
    [
        .. from path in Directory.GetFiles(Path.Combine(_node.DataFolder, "audit"))
           from line in LinesOf(path)
           let entry = System.Text.Json.Nodes.JsonNode.Parse(line)!
           where $"{entry["user"]}" == "ann"
           select ((bool)entry["allowed"]!, $"{entry["what"]}"),
    ];

    /// <summary>The node may be writing the last line.</summary>
    private static string[] LinesOf(string path)
    {
        using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return file.ReadToEnd().Split('\n')[..^1];
    }

    private async Task<CliRun> RunAsync(string command)
    {
        await File.WriteAllLinesAsync(_folder["ann"], SettingsOf("ann").Select(setting => $"{setting.Key}={setting.Value}"));
        return await CliRun.OfAsync([.. command.Split(' '), "--client-config", _folder["ann"], "--bootstrap", _node.Bootstrap]);
    }
}
