using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Node.Tests;

namespace ActorBroker.Connect.Tests.Hosting;

[Collection(nameof(ClosedNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class HostedWorkerTests(ClosedNode node)
{
    [Fact]
    public async Task A_node_begins_to_work_with_the_first_connector()
    {
        var catalog = new ConnectorCatalog(node.Administrator);
        Assert.Null(await node.Administrator.Admin.FindTopicAsync(catalog.Descriptions.Name));
        Assert.Equal("node 1", await WorkerOfNewConnectorAsync(catalog));
        var metrics = (await node.AskAsync("admin", "GET /metrics")).Body;
        Assert.Contains("actorbroker_connector_stuck{connector=", metrics, StringComparison.Ordinal);
        Assert.Contains("actorbroker_connector_alarm{connector=", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_worker_runs_without_a_broker_until_it_is_told_to_end()
    {
        using var worker = NodeProcess.Start("connect", "--bootstrap", node.Bootstrap, "--config", node.ConfigFile, "--set", "actorbroker.connect.group=apart");
        Assert.Equal((await worker.ReadyAsync())["worker"], await WorkerOfNewConnectorAsync(new ConnectorCatalog(node.Administrator, "apart")));
        worker.Signal("TERM");
        Assert.Equal((0, ""), await worker.EndAsync());
    }

    [Fact]
    public async Task An_unknown_setting_ends_the_start()
    {
        using var wrong = NodeProcess.Start("--set", "actorbroker.connect.folder=x");
        Assert.Equal((1, "actorbroker-node: --set: actorbroker.connect.folder is unknown. There are: enabled, group, folders, secrets-folder, table-catalog."), await wrong.EndAsync());
    }

    [Fact]
    public async Task Rights_on_all_topics_do_not_reach_those_of_connectors_and_schemas()
    {
        var wide = node.ClientOf("wide");
        await node.AskAsync("admin", "GET /subjects");
        await wide.Admin.CreateTopicAsync(new("__connections"));
        await using var producer = wide.CreateProducer<string, string>();
        await using var fencing = wide.CreateProducer<string, string>(new() { TransactionalId = "__connect.main.x" });

        await RefusedAsync(wide.Admin.CreateTopicAsync(new(ConnectorCatalog.DescriptionsOf("mine"))));
        await RefusedAsync(wide.Admin.DeleteTopicAsync("__schemas"));
        await RefusedAsync(producer.SendAsync(new("__schemas", "change/1", "{}")));
        await RefusedAsync(fencing.BeginTransactionAsync());
        await RefusedAsync(wide.Admin.DeleteGroupAsync("__connect.main"));

        static async Task RefusedAsync(Task attempt) => Assert.Equal(SessionError.NotAllowed, (await Assert.ThrowsAnyAsync<BrokerException>(() => attempt)).Error);
    }

    private static async Task<string> WorkerOfNewConnectorAsync(ConnectorCatalog catalog)
    {
        await catalog.PutAsync(new("first", "of-no-kind", ConnectBed.Settings()));
        await Eventually.TrueAsync(async () => (await catalog.ReadStatusesAsync()).ContainsKey("first"), ConnectBed.Patience);
        return (await catalog.ReadStatusesAsync())["first"]!.Worker;
    }
}
