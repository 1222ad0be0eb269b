using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Testing;
using ActorBroker.Tests.Support;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Each member is a separate process with its state on disk. It is killed while the broker stalls a step of its commit, and its
/// successor reuses the state folder.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class KillTests(StreamNode node) : IClassFixture<StreamNode>, IDisposable
{
    internal const string Member = "member";
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-state-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Kill_at_any_step_of_a_commit_loses_and_duplicates_nothing()
    {
        Func<Fault>[] steps =
        [
            () => node.Faults.DropAnswer(ApiKey.Produce, topic: "counts", clientId: Member),
            () => node.Faults.DropAnswer(ApiKey.Produce, topic: "killed-counted-changelog", clientId: Member),
            () => node.Faults.DropAnswer(ApiKey.TxnOffsetCommit, clientId: Member),
            () => node.Faults.Drop(ApiKey.EndTxn, clientId: Member),
            () => node.Faults.DropAnswer(ApiKey.EndTxn, clientId: Member),
        ];
        await WithTimeout(
            Task.WhenAll(
                ((string[])["orders", "payments", "counts", "windows", "pairs"])
                    .Select(topic => node.Client.Admin.CreateTopicAsync(new NewTopic(topic, 1)))));
        await using var producer = node.Client.CreateProducer<string, string>();
        await WithTimeout(producer.SendAsync(new("payments", "ann", "paid") { Timestamp = DateTimeOffset.UnixEpoch }));
        var orders = 0;
        foreach (var step in steps)
        {
            using var member = new MemberProcess(node.Bootstrap, _folder);
            await OrderAsync();
            await CommittedAsync();
            using var held = step();
            await OrderAsync();

            // Felt counts the requests that the injected fault has affected.
            await Eventually.TrueAsync(() => held.Felt > 0);
            member.Kill();
            node.Faults.CutConnections(Member);
        }

        using var stop = new CancellationTokenSource();
        var running = Build().RunAsync(node.System, new StreamOptions { InstanceId = Member, StateFolder = _folder }, stop.Token);
        await OrderAsync();
        await CommittedAsync();
        await stop.CancelAsync();
        await WithTimeout(running);
        long[] each = [.. Enumerable.Range(1, orders).Select(order => (long)order)];
        Assert.Equal(each, await ResultsAsync<long>("counts"));
        Assert.Equal(each, await ResultsAsync<long>("windows"));
        Assert.Equal(each.Select(order => $"{order} paid"), await ResultsAsync<string>("pairs"));

        Task OrderAsync() => WithTimeout(producer.SendAsync(new("orders", "ann", $"{++orders}") { Timestamp = DateTimeOffset.UnixEpoch }));

        Task CommittedAsync() => Eventually.TrueAsync(async () => await node.CommittedAsync("killed", "orders") == orders, StartTimeout);

        async Task<IEnumerable<T>> ResultsAsync<T>(string topic) =>
            (await Eventually.GetAsync(() => node.ReadAsync<byte[], T>(topic), results => results.Length >= orders))
                .Select(result => result.Value);
    }

    internal static Topology Build()
    {
        var topology = new Topology("killed").ExactlyOnce();
        var orders = topology.Stream<string, string>("orders");
        orders.Count("counted").To("counts");
        orders.Window(Tumbling.Of(TimeSpan.FromHours(1))).Count("windowed").To("windows");
        return orders.Join(
            "joined", topology.Stream<string, string>("payments"), Within.Of(TimeSpan.FromHours(1)),
            (order, payment) => $"{order} {payment}").To("pairs");
    }

    private sealed class MemberProcess(string bootstrap, string folder) : IDisposable
    {
        private readonly Process _process = TestProcess.Start(
            new ProcessStartInfo("dotnet", ["exec", typeof(KillTests).Assembly.Location, bootstrap, folder])
            {
                RedirectStandardInput = true,
                Environment = { ["DOTNET_EnableDiagnostics"] = "0" },
            });

        public void Kill()
        {
            _process.Kill();
            _process.WaitForExit();
        }

        public void Dispose()
        {
            Kill();
            _process.Dispose();
        }
    }
}
