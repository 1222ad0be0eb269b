using ActorBroker.Client;
using ActorBroker.Messages.Delivery;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>A share group joins once and stops. Its topic is then sometimes re-created, and gets more records and partitions. When the
/// group returns, it must receive the records that were written after it first joined. With default settings it must also receive the
/// earlier one, and if it is set to start at the end, it must not.</summary>
internal sealed class StoppedShareGroup(VirtualWorld world, BrokerClient client, Action<string> report)
{
    public const string Name = "night-shift";
    private const int PartitionsMax = 4;

    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);
    private static readonly ShareConsumerOptions<string, string> Options = new() { GroupId = Name, Topics = [Name] };

    private readonly HashSet<string> _expected = [];
    private readonly bool _startsAtEnd = world.Random.Next(2) == 0;

    public async Task BeginAsync()
    {
        if (_startsAtEnd)
        {
            await client.Admin.AlterGroupConfigsAsync(Name, new Dictionary<string, string> { [ShareSettingNames.OffsetReset] = "latest" });
        }

        await client.Admin.CreateTopicAsync(new NewTopic(Name, 1, 3));
        await SendAsync(0, "earlier");
        await using (client.CreateShareConsumer(Options))
        {
            while ((await client.Admin.ShareGroupOffsetsAsync(Name, TimeLimit)).Count == 0)
            {
                await world.Pause(TimeSpan.FromMilliseconds(100));
            }
        }

        if (world.Random.Next(2) == 0)
        {
            await client.Admin.DeleteTopicAsync(Name);
            await world.Pause(TimeSpan.FromSeconds(1));
            await client.Admin.CreateTopicAsync(new NewTopic(Name, 1, 3));
        }
        else if (!_startsAtEnd)
        {
            _expected.Add("earlier");
        }
    }

    public async Task GrowAsync(Func<bool> isEnding)
    {
        for (var partitions = 1; !isEnding(); await world.Pause(world.UpTo(TimeSpan.FromSeconds(10))))
        {
            try
            {
                var value = $"{world.Now}";
                await SendAsync(partitions - 1, value);
                _expected.Add(value);
                if (partitions < PartitionsMax)
                {
                    await client.Admin.AddPartitionsAsync(Name, partitions + 1, timeout: TimeLimit);
                    partitions++;
                }
            }
            catch (BrokerException failure)
            {
                world.AddTrace(Name, failure.Message);
            }
        }
    }

    public async Task CheckAsync()
    {
        await using var consumer = client.CreateShareConsumer(Options);
        while (_expected.Count > 0)
        {
            var receiving = consumer.ReceiveAsync().AsTask();
            if (await Task.WhenAny(receiving, world.Pause(TimeSpan.FromSeconds(30))) != receiving || await receiving is not { } job)
            {
                report($"group {Name} has skipped {_expected.Count} records");
                return;
            }

            if (_startsAtEnd && job.Value == "earlier")
            {
                report($"group {Name} received a record from before it began");
            }

            _expected.Remove(job.Value!);
            job.Accept();
        }
    }

    private async Task SendAsync(int partition, string value)
    {
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>(Name, null, value) { Partition = partition });
    }
}
