using System.Text.RegularExpressions;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;

namespace ActorBroker.Tests;

/// <summary>Names that users choose never collide with the names of the node's own actors, files and directories.</summary>
public sealed class UserNamesTests
{
    /// <summary>Names to try besides those found on the running node, mostly of actors and files that exist only at times.</summary>
    private static readonly string[] Transient =
    [
        "flush", "folders", "cleaner", "stopped", "bucket", "seeds", "witness", "node", "objects", "object-cache", "partitions.asleep",
        "cluster", "topics", "tables", "orders-0", "orders-0.deleted", "orders.deleted", "Orders", "...", "-", "-0", "0",
    ];

    [Fact]
    public async Task Topics_groups_and_ids_may_have_the_name_of_any_actor_file_or_directory()
    {
        using var folder = new TemporaryFolder();
        var node = BusyNode.Create(folder.Path);
        await node.InitializeAsync();
        string[] names;
        try
        {
            await node.UseNameAsync("orders");
            var files = Directory.EnumerateFileSystemEntries(folder.Path, "*", SearchOption.AllDirectories);
            var own = node.Node.Actors().Select(actor => actor.Path.Name).Concat(files.Select(path => Path.GetFileName(path)));

            // A partition's actor and directory add "-N" to the topic's name.
            names = [.. own.Select(name => Regex.Replace(name, @"([-@]\d+)+$", "")).Concat(Transient)
                .Where(name => TopicNames.Validate(name) is null && !name.StartsWith("__", StringComparison.Ordinal))
                .DistinctBy(name => name.Replace('.', '_')).Except(["orders"])];
            foreach (var name in names)
            {
                await node.UseNameAsync(name);
            }

            Assert.Null(node.Node.Failure);
        }
        finally
        {
            await node.DisposeAsync();
        }

        Assert.Superset(new HashSet<string> { "metadata", "partitions", "node.lock", "audit", "transport", "ends" }, names.ToHashSet());
        await using var restarted = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path });
        using var client = await KafkaClient.ConnectAsync(restarted);
        foreach (var name in names)
        {
            Assert.Equal([name], await client.ConsumeAsync(name, 0));
            Assert.Equal([name], await client.ConsumeAsync(name, 1));
        }
    }

    [Theory]
    [InlineData("flush@0")]
    [InlineData("$a")]
    [InlineData("../metadata")]
    [InlineData("/user/broker")]
    [InlineData("__consumer_offsets-0-0")]
    [InlineData("node-1")]
    [InlineData("a \"b\"\n{c}\\ü")]
    public async Task Groups_and_ids_may_have_characters_that_actor_names_and_paths_may_not(string name)
    {
        using var folder = new TemporaryFolder();
        var node = BusyNode.Create(folder.Path);
        await node.InitializeAsync();
        try
        {
            await node.UseNameAsync("orders");
            node.Client.ClientId = name;

            var commit = GroupRequests.Commit(name, "orders", (0, 1));
            Assert.Equal(0, (await node.Client.AskAsync<OffsetCommitResponse>(commit, 8)).Topics[0].Partitions[0].ErrorCode);
            Assert.Equal(1, await node.Node.CommittedAsync(name, "orders"));
            var producer = new InitProducerIdRequest { TransactionalId = name, TransactionTimeoutMs = 60_000 };
            await Eventually.TrueAsync(async () => (await node.Client.AskAsync<InitProducerIdResponse>(producer, 4)).ErrorCode == 0);
            var share = new AlterShareGroupOffsetsRequest { GroupId = $"{name}/s" };
            share.Topics.Add(new() { TopicName = "orders", Partitions = [new()] });
            Assert.Equal(0, (await node.Client.AskAsync<AlterShareGroupOffsetsResponse>(share, 0)).ErrorCode);
            var topic = node.Node.Metadata.Current.Topics["orders"].Id;
            using var member = new Shares.ShareSession(await KafkaClient.ConnectAsync(node.Node), share.GroupId, name, topic);
            Assert.Equal("orders1", await member.FetchAsync());
        }
        finally
        {
            await node.DisposeAsync();
        }
    }
}
