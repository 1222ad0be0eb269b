using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;
using ActorBroker.Tests.Support;

namespace ActorBroker.Chaos.Loads;

/// <summary>Numbered jobs in a tiered topic, for the members of a share group. Every tenth job is released once.</summary>
internal sealed class JobsLoad(BrokerClient client, int slowdown) : IChaosLoad
{
    public const string Topic = "jobs";
    public const int Partitions = 2;

    private const string Group = "workers";
    private const int Members = 3;
    private static readonly TimeSpan SendInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(3);

    /// <summary>How often each job was accepted.</summary>
    private readonly ConcurrentDictionary<int, int> _accepted = new();
    private int _written;

    /// <summary>Call before the first fault.</summary>
    public static Task ConfigureGroupAsync(BrokerAdmin admin, CancellationToken end)
    {
        // Each fault can make a record's acquisition lock expire, which raises its delivery count and would lengthen its back-off.
        Dictionary<string, string> settings = new() { [ShareSettingNames.DeliveryLimit] = "25", [ShareSettingNames.BackoffMax] = "1000" };
        return admin.AlterGroupConfigsAsync(Group, settings, ct: end);
    }

    public async Task RunAsync(CancellationToken stopLoad)
    {
        using var done = new CancellationTokenSource();
        Task[] members = [.. Enumerable.Range(0, Members).Select(_ => WorkAsync(done.Token))];
        try
        {
            await await Task.WhenAny([ProduceAsync(stopLoad), .. members]);
            await Eventually.TrueAsync(() => _accepted.Count >= _written, TimeLimit, "the share group has accepted all jobs");
        }
        finally
        {
            await done.CancelAsync();
        }

        await Task.WhenAll(members);
    }

    public Task<string> VerifyAsync(CancellationToken end)
    {
        Assert.Equal(Enumerable.Range(0, _written), _accepted.Keys.Order());
        var repeated = _accepted.Values.Sum() - _written;
        return Task.FromResult(string.Create(
            CultureInfo.InvariantCulture, $"{Topic}: a share group accepted all {_written:N0} jobs, and {repeated:N0} of them again"));
    }

    private async Task ProduceAsync(CancellationToken stopLoad)
    {
        await using var producer = client.CreateProducer<int, int>();
        for (; !stopLoad.IsCancellationRequested; _written++)
        {
            await producer.SendAsync(new ProducerRecord<int, int>(Topic, _written, _written), CancellationToken.None);
            await Pause.ForAsync(SendInterval * slowdown, CancellationToken.None);
        }
    }

    private async Task WorkAsync(CancellationToken done)
    {
        await using var member = client.CreateShareConsumer(new ShareConsumerOptions<int, int> { GroupId = Group, Topics = [Topic] });
        try
        {
            await foreach (var job in member.WithCancellation(done))
            {
                if (job.Value % 10 == 0 && job.DeliveryCount == 1) job.Release();
                else _accepted.AddOrUpdate(job.Value, 1, (_, count) => count + 1);
            }
        }
        catch (OperationCanceledException) when (done.IsCancellationRequested)
        {
            // All jobs are accepted.
        }
    }
}
