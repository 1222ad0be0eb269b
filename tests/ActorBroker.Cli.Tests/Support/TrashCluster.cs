using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Versions;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>Nodes whose trash keeps entries for an hour, and an operator's commands for them and their topic <c>orders</c>.</summary>
internal sealed partial class TrashCluster
{
    private readonly Dictionary<int, BrokerNode> _nodes = [];
    private readonly HashSet<int> _running = [];
    private BrokerAdmin? _admin;

    /// <summary>What all nodes begin with.</summary>
    public BrokerNodeOptions Options { get; init; } = new();

    /// <summary>Changes the options of a node, given its ID, whenever it starts.</summary>
    public Func<int, BrokerNodeOptions, BrokerNodeOptions> Adjust { get; init; } = (_, options) => options;

    /// <summary>Whether the previous release founds the cluster, so that its upgrade is not finalized.</summary>
    public bool IsUpgraded { get; init; }

    public TemporaryFolder Folder { get; } = new();

    /// <summary>Node 1, which the commands ask first.</summary>
    public BrokerNode Node => _nodes[1];

    public BrokerAdmin Admin => _admin ??= new BrokerAdmin(Node.Bootstrap);

    public BrokerNode this[int id] => _nodes[id];

    /// <summary>The commands that a message quotes.</summary>
    public static string[] CommandsIn(string message) => [.. QuotedCommand().Matches(message).Select(match => match.Groups[1].Value)];

    public async Task FoundAsync(int nodes = 1)
    {
        if (IsUpgraded)
        {
            await StartAsync(1, BrokerRelease.Previous);
            await StopAsync();
        }

        for (var id = 1; id <= nodes; id++) await StartAsync(id);
    }

    public Task StartAsync(int id = 1) => StartAsync(id, BrokerRelease.Current);

    public Task StopAsync(int id = 1) => _running.Remove(id) ? _nodes[id].StopAsync() : Task.CompletedTask;

    public async Task RestartAsync()
    {
        await StopAsync();
        await StartAsync();
    }

    public async Task ReplaceDiskAsync(int id)
    {
        await StopAsync(id);
        Directory.Delete(_nodes[id].DataFolder, recursive: true);
        await StartAsync(id);
    }

    public async Task ReplaceDisksInTurnAsync()
    {
        for (var id = 1; id <= _nodes.Count; id++)
        {
            await SucceedAsync($"cluster ok-to-stop {id} --wait");
            await ReplaceDiskAsync(id);
        }

        await SucceedAsync("cluster ok-to-stop 1 --wait");
    }

    public Task<CliRun> RunAsync(string command, params string[] more) =>
        CliRun.OfAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), .. more, "--bootstrap", Node.Bootstrap]);

    public async Task<CliRun> SucceedAsync(string command, params string[] more) => (await RunAsync(command, more)).Ok();

    public async Task<string> RefusalAsync(string command) => (await RunAsync(command)).FailedWith(1).Error;

    /// <summary>Creates one partition with the records a, b and c.</summary>
    /// <returns>The topic's ID.</returns>
    public async Task<Guid> CreateOrdersAsync(string options = "")
    {
        await SucceedAsync($"topics create orders --partitions 1 {options}");
        await WriteAsync("a", "b", "c");
        return await IdOfAsync("orders");
    }

    /// <returns>The hidden name.</returns>
    public async Task<string> HideOrdersAsync()
    {
        var id = await IdOfAsync("orders");
        await SucceedAsync("topics delete orders");
        return $"orders~{id:N}";
    }

    /// <summary>Restarts a single node with the record by which metadata version 12 deleted a topic.</summary>
    /// <param name="saved">The offsets that the coordinators had saved in the entry.</param>
    public async Task DeleteOrdersAsFormat7Async(params TrashOffset[] saved)
    {
        var (id, nowMs) = (await IdOfAsync("orders"), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        await StopAsync();
        using (var metadata = MetadataStore.Open(new NodeStorage(new DiskFiles(), Node.DataFolder, TimeProvider.System)))
        {
            var trashed = new TopicsTrashed([id], nowMs, nowMs + 3_600_000, KeepsDefaults: false);
            metadata.Append([trashed, new TopicDeleted(id, "orders"), new TrashOffsetsSaved(id, saved)], metadata.Log.LastEpoch);
            metadata.Close();
        }

        await StartAsync();
    }

    public Task WriteAsync(params string[] values) => ProduceAsync("orders --partition 0", values);

    public async Task ProduceAsync(string arguments, IEnumerable<string> lines)
    {
        await File.WriteAllLinesAsync(Folder["lines"], lines);
        await SucceedAsync($"produce {arguments} --file", Folder["lines"]);
    }

    public async Task<string> ReadAsync(string topic) => (await SucceedAsync($"consume {topic} --format", "%o=%v ")).Output;

    public Task CommitAsync(string group, long offset) =>
        Admin.AlterGroupOffsetsAsync(group, new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(offset) });

    public async Task<Guid> IdOfAsync(string topic) => (await Admin.FindTopicAsync(topic))!.Id;

    public async Task<string?> SettingAsync(string topic, string name) =>
        (await Admin.DescribeConfigsAsync(topic)).Single(config => config.Name == name).Value;

    /// <summary>The IDs in <c>trash list</c>.</summary>
    public async Task<string[]> EntriesAsync() =>
        [.. (await SucceedAsync("trash list --json")).Json.Select(entry => entry.GetProperty("id").GetString()!)];

    public async Task<string?> RemedyAsync(string check) => (await RunAsync("doctor --json")).Json
        .Where(finding => finding.GetProperty("check").GetString() == check)
        .Select(finding => finding.GetProperty("command").GetString()).SingleOrDefault();

    public async Task FollowRemedyAsync(string check, string expected)
    {
        var command = await RemedyAsync(check);
        Assert.StartsWith($"actorbroker {expected}", command, StringComparison.Ordinal);
        (await CliRun.OfAsync([.. command!.Split(' ')[1..].Select(word => word.Trim('\''))])).Ok();
    }

    /// <param name="folder">In the data directory of node 1.</param>
    public string[] FilesIn(string folder)
    {
        try
        {
            return Directory.GetFiles(Path.Combine(Node.DataFolder, folder), "*", SearchOption.AllDirectories);
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }

    public string[] SegmentsIn(string folder) => Array.FindAll(FilesIn(folder), file => file.EndsWith(".log", StringComparison.Ordinal));

    public async Task DisposeAsync()
    {
        _admin?.Dispose();
        await Task.WhenAll(_nodes.Keys.Select(StopAsync));
        Folder.Dispose();
    }

    [GeneratedRegex("`actorbroker ([^`]+)`")]
    private static partial Regex QuotedCommand();

    private async Task StartAsync(int id, BrokerRelease release)
    {
        _nodes[id] = await BrokerNode.StartAsync(Adjust(id, Options with
        {
            NodeId = id,
            Release = release,
            DataFolder = Folder[$"{id}"],
            KafkaPort = _nodes.GetValueOrDefault(id)?.KafkaPort,
            Seeds = [.. _running.Select(other => _nodes[other].AkkaAddress)],
            Set =
            [
                "broker.cluster.trash-retention=1h", "broker.cluster.auto-finalize=off", "broker.storage.retention-check-interval=100ms",
                "broker.groups.offsets-partitions=2", "broker.groups.offsets-retention-check-interval=100ms",
                "broker.transactions.state-partitions=1", "akka.loglevel=OFF", .. Options.Set,
            ],
        }));
        _running.Add(id);
    }
}
