using ActorBroker.Client;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Samples.Bank;

/// <summary>Starts three brokers and three application nodes, kills one of each while deposits run, and checks every account.</summary>
public static class FailoverDrill
{
    public const int PortCount = 9;

    private const int Accounts = 30;
    private const int DepositsPerPhase = 12;
    private const int Deposits = 3 * DepositsPerPhase;
    private const string Events = "bank.events";

    /// <exception cref="InvalidOperationException">A program did not start, or a deposit is lost or doubled.</exception>
    public static async Task RunAsync(int[] ports, TextWriter output, CancellationToken ct)
    {
        var (kafka, akka, application) = (ports[..3], ports[3..6], ports[6..]);
        var addresses = string.Join(',', kafka.Select(port => $"127.0.0.1:{port}"));
        var folder = Directory.CreateTempSubdirectory("bank-");
        Dictionary<int, ChildProgram> byPort = [];
        try
        {
            for (var i = 0; i < kafka.Length; i++)
            {
                byPort[kafka[i]] = new ChildProgram("actorbroker-node.dll", folder.FullName,
                [
                    "--node-id", $"{i + 1}", "--data", $"node-{i + 1}", "--kafka-port", $"{kafka[i]}", "--akka-port", $"{akka[i]}",
                    "--http-port", "-1", .. akka.SelectMany(port => (string[])["--seed", $"akka.tcp://ActorBroker@127.0.0.1:{port}"]),
                ]);
            }

            await Task.WhenAll(byPort.Values.Select(program => program.Ready)).WaitAsync(ct);
            using var host = BankNode.Build(application[0], application[0], addresses);
            await host.StartAsync(ct);
            try
            {
                foreach (var port in application[1..])
                {
                    byPort[port] = new ChildProgram(
                        "ActorBroker.Samples.Bank.dll", folder.FullName, "node", $"{port}", $"{application[0]}", addresses);
                }

                await Task.WhenAll(byPort.Values.Select(program => program.Ready)).WaitAsync(ct);
                await output.WriteLineAsync($"3 application nodes keep {Accounts} accounts in the brokers at {addresses}.", ct);
                await DrillAsync(host.Services.GetRequiredService<ActorSystem>(), byPort, kafka, output, ct);
            }
            finally
            {
                await host.Services.GetRequiredService<ActorSystem>().Terminate();
            }
        }
        finally
        {
            byPort.Values.ToList().ForEach(program => program.Dispose());
            folder.Delete(recursive: true);
        }
    }

    private static async Task DrillAsync(
        ActorSystem system, Dictionary<int, ChildProgram> byPort, int[] kafka, TextWriter output, CancellationToken ct)
    {
        var (region, client) = (await ActorRegistry.For(system).GetAsync<Account>(ct), BrokerClient.Get(system));
        await AwaitRegionsAsync(region, ct);
        var receipts = await DepositAsync(region, phase: 0, ct);
        var victim = receipts.CountBy(receipt => receipt.Port).Where(node => byPort.ContainsKey(node.Key)).MaxBy(node => node.Value);
        await output.WriteLineAsync($"Killing an application node with {victim.Value} accounts.", ct);
        var depositing = DepositAsync(region, phase: 1, ct);
        byPort[victim.Key].Kill();
        await depositing;

        var leader = (await client.Admin.FindTopicAsync(Events, ct))!.Partitions.First(each => each.Leader != NodeId.None).Leader.Value;
        await output.WriteLineAsync($"Killing broker {leader}, which leads a partition of {Events}.", ct);
        depositing = DepositAsync(region, phase: 2, ct);
        byPort[kafka[leader - 1]].Kill();
        receipts = await depositing;

        if (receipts.FirstOrDefault(receipt => receipt.Balance != Enumerable.Range(1, Deposits).Sum()) is { } wrong)
        {
            throw new InvalidOperationException($"An account has the wrong balance {wrong.Balance}.");
        }

        await AuditAsync(client, ct);
        await output.WriteLineAsync($"All balances are right, and {Events} has each of the {Accounts * Deposits} deposits once.", ct);
    }

    /// <summary>Until the other nodes have registered, every account would start on this one.</summary>
    private static async Task AwaitRegionsAsync(IActorRef region, CancellationToken ct)
    {
        while (true)
        {
            var asking = region.Ask<CurrentRegions>(GetCurrentRegions.Instance, TimeSpan.FromSeconds(5), ct);
            await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asking is { IsCompletedSuccessfully: true, Result.Regions.Count: 3 })
            {
                return;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, ct);
        }
    }

    /// <returns>The last receipt of each account.</returns>
    private static Task<Receipt[]> DepositAsync(IActorRef region, int phase, CancellationToken ct) =>
        Task.WhenAll(Enumerable.Range(1, Accounts).Select(async account =>
        {
            for (var number = (phase * DepositsPerPhase) + 1; ;)
            {
                try
                {
                    var receipt = await region.Ask<Receipt>(new Deposit($"account-{account}", number, number), TimeSpan.FromSeconds(1), ct);
                    if (number++ % DepositsPerPhase == 0)
                    {
                        return receipt;
                    }
                }
                catch (AskTimeoutException)
                {
                    // The deposit may have been stored or not. The account recognizes it by its number.
                }
            }
        }));

    /// <summary>Reads the events as any other service would: with a plain consumer, without Akka.Persistence.</summary>
    private static async Task AuditAsync(BrokerClient client, CancellationToken ct)
    {
        var topic = (await client.Admin.FindTopicAsync(Events, ct))!;
        var ends = await client.Admin.OffsetsAsync(
            [.. topic.Partitions.Select(each => new TopicPartition(Events, each.Number))], OffsetSpec.ConfirmedLatest, ct: ct);
        await using var consumer = client.CreateConsumer<string, Deposited>();
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.Earliest) { End = end.Value.Offset }));
        var numbers = (await consumer.ToListAsync(ct)).ToLookup(record => record.Key, record => record.Value.Number);
        if (numbers.Count != Accounts || numbers.Any(account => !account.SequenceEqual(Enumerable.Range(1, Deposits))))
        {
            throw new InvalidOperationException($"Topic {Events} does not have each deposit once and in order.");
        }
    }
}
