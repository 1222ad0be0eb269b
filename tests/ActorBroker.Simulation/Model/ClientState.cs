using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Model;

/// <summary>What clients store beside records: committed offsets, a share group's start, a quota and a connector.</summary>
internal sealed class ClientState(ScriptContext run)
{
    private const string CommittedOffset = "the committed offset";

    private readonly Dictionary<string, (TopicModel Topic, string Value, Func<Task<string>> Read)> _stored = [];
    private int _commits;

    private BrokerAdmin Admin => run.Cluster.Admin;

    /// <summary>Gives each of them a new value.</summary>
    public async Task CommitAsync(List<TopicModel> topics)
    {
        if (topics.Find(each => each.Cluster == run.Cluster) is not { } topic) return;
        var (name, number) = (topic.Partition, ++_commits);
        var offsets = new Dictionary<TopicPartition, Offset> { [name] = new(topic.Acknowledged.Max(each => each.Offset) ?? 0) };
        var catalog = new ConnectorCatalog(run.Cluster.Client, "stored");
        await Task.WhenAll(
            StoreAsync(
                CommittedOffset, () => Admin.AlterGroupOffsetsAsync($"billing-{number}", offsets),
                async () => $"{(await Admin.GroupOffsetsAsync($"billing-{number}")).GetValueOrDefault(name)?.Offset}"),
            StoreAsync(
                "the share group's start", () => Admin.AlterShareGroupOffsetsAsync($"jobs-{number}", offsets),
                async () => topic.Sent.Any(each => each.MayBeDeleted) ? "any"
                    : $"{(await Admin.ShareGroupOffsetsAsync($"jobs-{number}")).GetValueOrDefault(name).Start}"),
            StoreAsync(
                "the quota",
                () => Admin.AlterQuotaAsync(
                    [new("client-id", $"etl-{number}")], new Dictionary<string, double> { ["producer_byte_rate"] = 1e6 }),
                async () => $"{(await Admin.ListQuotasAsync()).Count(quota => quota.Client[0].Name == $"etl-{number}")}"),
            StoreAsync(
                "the connector", () => catalog.PutAsync(new($"hook-{number}", "http", new Dictionary<string, string>())),
                async () => $"{(await new ConnectorCatalog(run.Cluster.Client, "stored").ListAsync()).ContainsKey($"hook-{number}")}"));

        async Task StoreAsync(string what, Func<Task> write, Func<Task<string>> read)
        {
            var failure = await run.TryAsync(ScriptContext.StepTimeout, async () =>
            {
                await write();
                await run.PauseAsync(0.2);    // any node may serve the read
                if (await read() is not ("" or "0" or "False") and var value) _stored[$"{what} {number}"] = (topic, value, read);
            });
            if (failure is not null && run.Budget.IsCalm) run.Report(SymptomKind.Stop, "", $"{what} cannot be stored: {failure}");
        }
    }

    /// <summary>The consumer groups that have committed an offset in the topic.</summary>
    public IEnumerable<string> GroupsOf(TopicModel topic) => Enumerable.Range(1, _commits)
        .Where(number => _stored.GetValueOrDefault($"{CommittedOffset} {number}").Topic == topic).Select(number => $"billing-{number}");

    public void Forget(TopicModel topic) => _stored.Where(each => each.Value.Topic == topic).ToList().ForEach(it => _stored.Remove(it.Key));

    public Task CheckAsync() => Task.WhenAll(_stored.Where(each => run.Topics.Contains(each.Value.Topic)).ToList().Select(
        each => run.RequireAsync("", $"a read of {each.Key}", Readers.Timeout, async () =>
        {
            if (await each.Value.Read() is not "any" and var now && now != each.Value.Value)
            {
                run.Report(SymptomKind.Loss, "", $"{each.Key} is '{now}' instead of '{each.Value.Value}'");
            }
        })));
}
