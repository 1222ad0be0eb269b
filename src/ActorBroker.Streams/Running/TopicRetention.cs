using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Streams.Running;

/// <summary>Makes sure at startup that the settings of a topology's topics lose nothing that it needs.</summary>
internal static class TopicRetention
{
    private const string SizeMax = "max.message.bytes";

    /// <summary>The settings of repartition topics, dead letters and late events.</summary>
    public static readonly IReadOnlyDictionary<string, string> Unlimited =
        new Dictionary<string, string> { ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };

    /// <exception cref="InvalidOperationException">Retention applies to a topic from which state is loaded.</exception>
    public static async Task EnsureAsync(Topology topology, BrokerAdmin admin, CancellationToken ct)
    {
        foreach (var store in topology.Globals.Concat(topology.Stores))
        {
            var configs = await DescribeAsync(admin, store.Topic, ct).ConfigureAwait(false);
            if (configs.GetValueOrDefault("cleanup.policy")?.Value?.Contains("delete", StringComparison.Ordinal) == true
                && Unlimited.Any(setting => configs.GetValueOrDefault(setting.Key)?.Value != setting.Value))
            {
                throw new InvalidOperationException(
                    $"Topology {topology.Name} loads {(store.IsSource ? "a global table" : "a store")} from '{store.Topic}', and would "
                        + $"lack what retention removes from it. Run `actorbroker topics alter {store.Topic} --config "
                        + $"cleanup.policy=compact`{(store.IsSource ? ", or use Table, which has a changelog" : "")}.");
            }
        }

        // Earlier versions created these with the default retention. One that was set for the topic is the operator's choice.
        foreach (var topic in topology.InternalSinks)
        {
            var configs = await DescribeAsync(admin, topic, ct).ConfigureAwait(false);
            var missing = Unlimited.Where(
                setting => configs.GetValueOrDefault(setting.Key) is { IsDefault: true } config && config.Value != setting.Value);
            await SetAsync(admin, topic, missing.ToDictionary(), ct).ConfigureAwait(false);
        }

        // These topics get copies of an input's records, which must fit.
        var copies = topology.Sources.Select(source => (Input: source.MovedFrom?.Topic, Copy: source.Topic))
            .Concat(topology.Stores.Select(store => (Input: store.SourceTopic, Copy: store.Topic)));
        foreach (var (input, copy) in copies.Where(each => each.Input is not null))
        {
            if ((await DescribeAsync(admin, input!, ct).ConfigureAwait(false)).GetValueOrDefault(SizeMax) is { IsDefault: false } wanted
                && (await DescribeAsync(admin, copy, ct).ConfigureAwait(false)).GetValueOrDefault(SizeMax) is { } given
                && BytesOf(given) < BytesOf(wanted))
            {
                await SetAsync(admin, copy, new() { [SizeMax] = wanted.Value! }, ct).ConfigureAwait(false);
            }
        }
    }

    private static long BytesOf(ConfigEntry size) => long.Parse(size.Value!, CultureInfo.InvariantCulture);

    private static Task SetAsync(BrokerAdmin admin, string topic, Dictionary<string, string> settings, CancellationToken ct) =>
        settings.Count == 0 ? Task.CompletedTask : admin.AlterConfigsAsync(topic, settings, ct: ct);

    /// <returns>Empty if the application may not read the topic's settings.</returns>
    private static async Task<Dictionary<string, ConfigEntry>> DescribeAsync(BrokerAdmin admin, string topic, CancellationToken ct)
    {
        try
        {
            return (await admin.DescribeConfigsAsync(topic, ct: ct).ConfigureAwait(false)).ToDictionary(config => config.Name);
        }
        catch (BrokerException refused) when (refused.Error == SessionError.NotAllowed)
        {
            return [];
        }
    }
}
