using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Node.Tests;

namespace ActorBroker.Connect.Tests.Hosting;

[Collection(nameof(SecuredNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class HostedWorkerTests(SecuredNode node)
{
    [Fact]
    public async Task Node_starts_its_worker_for_the_first_connector()
    {
        var catalog = new ConnectorCatalog(node.Administrator);
        Assert.Null(await node.Administrator.Admin.FindTopicAsync(catalog.Descriptions.Name));
        Assert.Equal("node 1", await WorkerOfNewConnectorAsync(catalog));
        var metrics = (await node.RequestAsync("admin", "GET /metrics")).Body;
        Assert.Contains("actorbroker_connector_stuck{connector=", metrics, StringComparison.Ordinal);
        Assert.Contains("actorbroker_connector_alarm{connector=", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Standalone_worker_runs_until_SIGTERM()
    {
        using var worker = NodeProcess.Start(
            "connect", "--bootstrap", node.Bootstrap, "--config", node.ConfigFile, "--set", "actorbroker.connect.group=apart");
        Assert.Equal(
            (await worker.ReadyAsync())["worker"], await WorkerOfNewConnectorAsync(new ConnectorCatalog(node.Administrator, "apart")));
        worker.Signal("TERM");
        Assert.Equal((0, ""), await worker.EndAsync());
    }

    [Fact]
    public async Task Unknown_setting_fails_startup()
    {
        using var wrong = NodeProcess.Start("--set", "actorbroker.connect.folder=x");
        Assert.Equal(
            (1, "actorbroker-node: --set: actorbroker.connect.folder is unknown. There are: enabled, group, folders, secrets-folder, "
                + "table-catalog."), await wrong.EndAsync());
    }

    [Fact]
    public async Task Wildcard_ACLs_do_not_cover_connector_and_schema_topics()
    {
        var wide = node.ClientOf("wide");
        await node.RequestAsync("admin", "GET /subjects");
        await wide.Admin.CreateTopicAsync(new("__connections"));
        await using var producer = wide.CreateProducer<string, string>();
        await using var fencing = wide.CreateProducer<string, string>(new() { TransactionalId = "__connect.main.x" });

        await RefusedAsync(wide.Admin.CreateTopicAsync(new(ConnectorCatalog.DescriptionsOf("mine"))));
        await RefusedAsync(wide.Admin.DeleteTopicAsync("__schemas"));
        await RefusedAsync(producer.SendAsync(new("__schemas", "change/1", "{}")));
        await RefusedAsync(fencing.BeginTransactionAsync());
        await RefusedAsync(wide.Admin.DeleteGroupAsync("__connect.main"));

        static async Task RefusedAsync(Task attempt) =>
            Assert.Equal(SessionError.NotAllowed, (await Assert.ThrowsAnyAsync<BrokerException>(() => attempt)).Error);
    }

    private static async Task<string> WorkerOfNewConnectorAsync(ConnectorCatalog catalog)
    {
        await catalog.PutAsync(new("first", "of-no-kind", ConnectHarness.Settings()));
        await Eventually.TrueAsync(async () => (await catalog.ReadStatusesAsync()).ContainsKey("first"), ConnectHarness.TimeLimit);
        return (await catalog.ReadStatusesAsync())["first"]!.Worker;
    }
}
