using System.IO.Hashing;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>Writes a recipe's input: orders, and for a join also users. Each value is unique, and the timestamps only grow.</summary>
internal sealed class Shop(ScriptContext run, Recipe recipe, BrokerClient client)
{
    public const string Orders = "orders", Users = "users";

    private const string Aborted = "aborted", Poison = "poison";
    private const int Keys = 8, UserOneIn = 3;

    private static readonly TimeSpan GapMin = TimeSpan.FromMilliseconds(2), GapMax = TimeSpan.FromMilliseconds(200);

    private readonly Lazy<Producer<string, string>> _own = new(() => client.CreateProducer<string, string>());

    private readonly Lazy<Producer<string, string>> _librdkafka = new(() => client.CreateProducer<string, string>(new()
    {
        Partitioner = new ConsistentRandom(),
        IsIdempotent = false,
        Linger = TimeSpan.FromMilliseconds(5),
    }));

    private int _records;

    /// <summary>The topics that are written as librdkafka does with its defaults.</summary>
    public HashSet<string> ByLibrdkafka { get; } = [];

    /// <summary>The values that have been acknowledged outside a transaction.</summary>
    public HashSet<string> Acknowledged { get; } = [];

    private DateTimeOffset Now => client.Cluster.Clock.GetUtcNow();

    public static bool IsPoison(string value) => value.StartsWith(Poison, StringComparison.Ordinal);

    /// <param name="pause">How long the producer stands still halfway, while the events keep happening.</param>
    public async Task SendAsync(int count, TimeSpan pause)
    {
        List<ProducerRecord<string, string>> held = [];
        for (var number = 0; number < count; number++)
        {
            await run.World.Pause(GapMin + run.World.UpTo(GapMax));
            var record = Next("event");
            if (pause > TimeSpan.Zero && number >= count / 2) held.Add(record);
            else await SendAsync(record);
        }

        await run.World.Pause(pause);
        foreach (var record in held) await SendAsync(record);
    }

    public Task SendPoisonAsync() => SendAsync(Next(Poison));

    /// <summary>The transaction stays open for a second, in which readers could see it.</summary>
    public async Task AbortAsync(int count)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "shop" });
        await using var transaction = await producer.BeginTransactionAsync();
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => producer.SendAsync(Next(Aborted))));
        await run.PauseAsync(1);
        await transaction.AbortAsync();
    }

    private ProducerRecord<string, string> Next(string kind)
    {
        var topic = recipe.IsJoin() && run.World.Random.Next(UserOneIn) == 0 ? Users : Orders;
        return new(topic, $"user-{run.World.Random.Next(Keys)}", $"{kind}-{++_records}") { Timestamp = Now };
    }

    private async Task SendAsync(ProducerRecord<string, string> record)
    {
        await (ByLibrdkafka.Contains(record.Topic) ? _librdkafka : _own).Value.SendAsync(record);
        Acknowledged.Add(record.Value!);
    }

    /// <summary>librdkafka's default partitioner, for records with a key.</summary>
    private sealed class ConsistentRandom : IPartitioner
    {
        public int Choose(string topic, NullableBytes key, int partitionCount) => (int)(Crc32.HashToUInt32(key.Span) % partitionCount);

        public void BatchClosed(string topic, int partition)
        {
        }
    }
}
