using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>Compares a recipe's results with its committed input. It remembers both, because retention deletes them.</summary>
internal sealed class RecipeModel(ScriptContext run, Recipe recipe)
{
    public const string Group = "billing", Output = "results";

    /// <summary>Two orders of one key may each use up their retries.</summary>
    public static readonly TimeSpan ProgressMax = TimeSpan.FromMinutes(15);

    private readonly TopicCopy _orders = new(), _users = new(), _output = new();

    public Recipe Recipe => recipe;

    public Dependency Dependency { get; } = new(run.World);

    public string[] Inputs => recipe.IsJoin() ? [Shop.Orders, Shop.Users] : [Shop.Orders];

    private BrokerAdmin Admin => run.Cluster.Admin;

    /// <summary>Waits until the results are right.</summary>
    /// <returns>How they still differ after the limit, or null.</returns>
    public async Task<string?> DifferenceAfterAsync(IEnumerable<string> acknowledged, TimeSpan limit)
    {
        await _orders.UpdateAsync(Admin, Shop.Orders);
        if (recipe.IsJoin()) await _users.UpdateAsync(Admin, Shop.Users);
        if (!_orders.Records.Concat(_users.Records).Select(record => record.Value).ToHashSet().SetEquals(acknowledged))
        {
            return "the committed input differs from what was acknowledged";
        }

        var began = run.World.Now;
        while (true)
        {
            var (difference, waited) = (await DifferenceAsync(), run.World.Now - began);
            if (difference is null || waited >= limit) return difference;
            await run.PauseAsync(0.5 + (waited.TotalSeconds / 10));
        }
    }

    public void Report(SymptomKind kind, string text) => run.Report(kind, "", $"recipe {recipe}: {text}");

    private async Task<string?> DifferenceAsync()
    {
        if (!recipe.HasOutput()) return BatchResults.CompareCalls(recipe, _orders.Records, Dependency.Done, await DeadLettersAsync());
        await _output.UpdateAsync(Admin, Output);
        return BatchResults.CompareOutput(recipe, _orders.Records, _users.Records, _output.Records.Select(record => record.Value));
    }

    /// <summary>These are read again each time, because they must not expire.</summary>
    private async Task<HashSet<string>> DeadLettersAsync()
    {
        var letters = new TopicCopy();
        foreach (var topic in recipe.HasDeadLetters() ? await Admin.ListTopicsAsync() : [])
        {
            if (topic.Name is $"{Group}.dead-letters" or $"dlq.{Group}") await letters.UpdateAsync(Admin, topic.Name);
        }

        return [.. letters.Records.Select(letter => letter.Value)];
    }

    /// <summary>Reads batches, so that the check does not depend on the consumer that it checks.</summary>
    private sealed class TopicCopy
    {
        private readonly Dictionary<TopicPartition, Offset> _next = [];

        public List<Stored> Records { get; } = [];

        public async Task UpdateAsync(BrokerAdmin admin, string topic)
        {
            var described = (await admin.DescribeTopicsAsync([topic]))[0];
            TopicPartition[] partitions = [.. described.Partitions.Select(partition => new TopicPartition(topic, partition.Number))];
            foreach (var (partition, end) in await admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest))
            {
                var from = _next.GetValueOrDefault(partition, Offset.Zero);
                await foreach (var records in admin.ReadRangesAsync(new PartitionBatches(admin, partition), from, end.Offset, default))
                {
                    foreach (var record in records)
                    {
                        Records.Add(new(partition.Partition, TextOf(record.Key), TextOf(record.Value), record.Timestamp!.Value));
                        _next[partition] = record.Offset + 1;
                    }
                }
            }
        }

        private static string TextOf(byte[]? bytes) => Encoding.UTF8.GetString(bytes ?? []);
    }
}
