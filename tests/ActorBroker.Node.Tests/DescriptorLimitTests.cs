using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Node.Tests;

[Trait(Tier.Name, Tier.Integration)]
public sealed class DescriptorLimitTests
{
    [Fact]
    public async Task Leaked_connections_are_refused_and_leave_the_partitions_their_files()
    {
        if (!OperatingSystem.IsLinux()) return;    // only there does the node know its limit

        using var node = NodeProcess.StartIn(
            Directory.CreateTempSubdirectory("actorbroker-node-").FullName, [],
            ["--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0"], ["prlimit", "--nofile=1024"]);
        var address = (await node.ReadyAsync())["kafka"];
        using var system = ActorSystem.Create("shop", $"actorbroker.client.contact-points = [\"{address}\"]");
        var client = BrokerClient.Get(system);
        await client.Admin.CreateTopicAsync(new("orders", 600));
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "first", ""));
        List<TcpClient> leaked = [];
        try
        {
            while (leaked.Count < 1100)
            {
                leaked.Add(new TcpClient());
                await leaked[^1].ConnectAsync(IPEndPoint.Parse(address));
            }

            await node.AwaitLineAsync("connections are open, all that the process's limit on open files has room for");
            await Task.WhenAll(Enumerable.Range(0, 3000).Select(key => producer.SendAsync(new("orders", $"{key}", ""))));
            Assert.DoesNotContain(node.Lines, line => line.Contains("Too many open", StringComparison.Ordinal));
        }
        finally
        {
            leaked.ForEach(connection => connection.Dispose());
        }
    }
}
