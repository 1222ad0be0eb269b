using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>The leader is lost around a DeleteRecords request. Records whose deletion was acknowledged must never return.</summary>
internal sealed class RecordDeletions(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace)
{
    private const int Rounds = 6;
    private static readonly TopicPartition Partition = new("orders", 0);
    private long _deletedBefore;
    private int _acknowledged;

    protected override string Summary => $"{_acknowledged} of {Rounds} deletions acknowledged";

    protected override async Task RunAsync()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(Partition.Topic, 1, 3));
        for (var round = 0; round < Rounds; round++)
        {
            await DeleteAndFailOverAsync(mayIsolate: round > 0);
        }

        if (_acknowledged == 0)
        {
            Report("no deletion was acknowledged, so nothing was checked");
        }
    }

    private async Task DeleteAndFailOverAsync(bool mayIsolate)
    {
        await using var producer = Client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(Partition.Topic, null, "deleted"));
        var kept = (await producer.SendAsync(new ProducerRecord<string, string>(Partition.Topic, null, "kept"))).Offset;
        await World.Pause(World.UpTo(TimeSpan.FromSeconds(1)));    // in some rounds the group quiesces

        var restore = World.Random.Next(3) switch
        {
            0 when mayIsolate => Isolate(Leader()),
            1 when mayIsolate => Isolate(AnyNode),
            _ => null,
        };
        try
        {
            await Client.Admin.DeleteRecordsAsync(Partition, kept, TimeSpan.FromSeconds(8));
            (_deletedBefore, _acknowledged) = (kept.Value, _acknowledged + 1);
        }
        catch (BrokerException unknown)
        {
            World.AddTrace("delete", unknown.Message);
        }

        var leader = Leader();
        leader.CutPower(CrashKind.LoseUnflushed);
        restore?.Invoke();
        await CheckAsync("after failover");
        leader.Start();
        await AwaitReadyAsync();
        await CheckAsync("after the former leader's restart");

        async Task CheckAsync(string when)
        {
            var start = (await Client.Admin.OffsetsAsync([Partition], OffsetSpec.Earliest, TimeSpan.FromMinutes(1)))[Partition].Offset;
            if (start.Value < _deletedBefore || start > kept)
            {
                Report($"{Partition} starts at offset {start} {when}; records were deleted before offset {_deletedBefore}");
            }
        }
    }

    private Node Leader() => Nodes.MaxBy(node => node.Directory.FindLeader(Partition)?.Epoch.Value ?? -1)!;
}
