using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests;

/// <summary>What the surviving node reports during and after the loss of the majority.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class OutageTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task The_console_shows_the_outage_while_it_lasts_and_the_history_afterwards()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-outage-");
        int[] kafka = [.. Enumerable.Range(0, 3).Select(_ => FreePorts.Take())];
        int[] akka = [.. Enumerable.Range(0, 3).Select(_ => FreePorts.Take())];
        var httpPort = FreePorts.Take();
        NodeProcess[] nodes = [Start(0), Start(1), Start(2)];
        try
        {
            await Task.WhenAll(nodes.Select(node => node.ReadyAsync()));
            using var admin = new BrokerAdmin($"127.0.0.1:{kafka[0]}");
            using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}") };
            await Eventually.GetAsync(
                () => admin.DescribeQuorumAsync(), quorum => quorum.Members.Count(member => member.IsVoter) == 3, TimeLimit);
            await TextAsync("/api/v1/overview");

            Array.ForEach(nodes[1..], node => node.Signal("KILL"));
            await Eventually.GetAsync(
                () => TextAsync("/api/v1/overview"), reported => reported.Contains("There is no metadata leader", StringComparison.Ordinal),
                TimeLimit);
            await Eventually.GetAsync(
                () => TextAsync("/console/"), page => page.StartsWith("This node is starting", StringComparison.Ordinal), TimeLimit);
            var back = DateTimeOffset.UtcNow;
            Array.ForEach(nodes[1..], node => node.Dispose());
            (nodes[1], nodes[2]) = (Start(1), Start(2));

            var events = await Eventually.GetAsync(
                () => HistoryAsync(admin),
                all => all.Any(reported => reported.What == "node 1 rejoined the majority" && reported.Time > back),
                TimeLimit);
            Assert.Contains(
                events, reported => reported.Time < back
                    && reported.Sentence.StartsWith("node 1 lost the majority: nodes 2, 3 cannot be reached", StringComparison.Ordinal));

            // The port is closed for a moment when the node starts again.
            async Task<string> TextAsync(string path)
            {
                try
                {
                    using var response = await http.GetAsync(new Uri(path, UriKind.Relative));
                    return await response.Content.ReadAsStringAsync();
                }
                catch (HttpRequestException refused)
                {
                    return refused.Message;
                }
            }
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
            folder.Delete(recursive: true);
        }

        NodeProcess Start(int at) => NodeProcess.Start(
        [
            "--node-id", $"{at + 1}", "--data", Path.Combine(folder.FullName, $"{at}"), "--kafka-port", $"{kafka[at]}", "--akka-port",
            $"{akka[at]}", "--http-port", $"{(at == 0 ? httpPort : -1)}",
            .. akka.SelectMany(port => (string[])["--seed", $"akka.tcp://ActorBroker@127.0.0.1:{port}"]),
        ]);
    }

    private static async Task<IReadOnlyList<CausalEvent>> HistoryAsync(BrokerAdmin admin)
    {
        try
        {
            return await admin.ReadEventsAsync(new EventFilter { Node = 2 });
        }
        catch (BrokerException)
        {
            return [];
        }
    }
}
