using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Kafka;

namespace ActorBroker.Cli.Bench;

/// <summary>The topic of a run: an existing one, or a temporary one that is deleted on disposal.</summary>
internal sealed class BenchTopic : IAsyncDisposable
{
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(10);
    private readonly BrokerAdmin _admin;
    private readonly TextWriter _warnings;
    private readonly bool _mustDelete;

    private BenchTopic(BrokerAdmin admin, string name, bool isTemporary, bool mustDelete, TextWriter warnings) =>
        (_admin, Name, IsTemporary, _mustDelete, _warnings) = (admin, name, isTemporary, mustDelete, warnings);

    public string Name { get; }

    public bool IsTemporary { get; }

    public static async Task<BenchTopic> OpenAsync(BrokerAdmin admin, string name, TextWriter warnings, CancellationToken cancellationToken)
    {
        await admin.TopicAsync(name, cancellationToken);
        return new BenchTopic(admin, name, isTemporary: false, mustDelete: false, warnings);
    }

    /// <summary>Creates a topic and waits until its leaders serve it. If the broker does not support CreateTopics, metadata requests
    /// trigger auto-creation.</summary>
    /// <param name="partitions">Ignored with auto-creation.</param>
    /// <param name="mustKeep">Keeps the topic on disposal.</param>
    /// <param name="warnings">Receives warnings about unsupported requests and failed deletions.</param>
    /// <param name="replicas">Null for the broker's default.</param>
    /// <param name="configs">The topic's settings. Ignored with auto-creation, with a warning.</param>
    public static async Task<BenchTopic> CreateAsync(
        BrokerAdmin admin, int partitions, bool mustKeep, TextWriter warnings, CancellationToken cancellationToken, int? replicas = null,
        Dictionary<string, string>? configs = null)
    {
        var controller = await admin.Brokers.ConnectToControllerAsync(cancellationToken);
        var mayDelete = controller.Versions.Choose(ApiKey.DeleteTopics) is not null;
        var name = (mustKeep ? "bench-" : TrashNames.TemporaryTopicPrefix) + $"{Guid.NewGuid():N}"[..12];
        var topic = new BenchTopic(admin, name, isTemporary: true, !mustKeep && mayDelete, warnings);
        if (!mayDelete) await warnings.WriteLineAsync($"warning: this broker serves no DeleteTopics: topic '{topic.Name}' stays");
        try
        {
            if (controller.Versions.Choose(ApiKey.CreateTopics) is { } version)
            {
                await topic.CreateAsync(partitions, replicas, configs, version, cancellationToken);
            }
            else await topic.AutoCreateAsync(partitions, configs, cancellationToken);
            var info = await admin.AwaitTopicAsync(topic.Name, partitionsMin: 1, cancellationToken);
            await admin.OffsetsAsync(topic.Name, info.Numbers(), OffsetSpec.Earliest, cancellationToken);
            return topic;
        }
        catch (Exception failure) when (failure is not BrokerUnavailableException)
        {
            await topic.DisposeAsync();   // the broker may have created it
            throw;
        }
    }

    /// <summary>Deletes a temporary topic, and waits until it is gone from the metadata, so that the next run finds an idle
    /// broker.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_mustDelete) return;
        try
        {
            await _admin.DeleteTopicAsync(Name, ct: CancellationToken.None);
            var backoff = new Backoff(_admin.Options.Clock, DeletionTimeout);
            while (!await IsGoneAsync() && await backoff.WaitAsync(CancellationToken.None)) { }
        }
        catch (UnknownTopicOrPartitionException)
        {
            // It was never created.
        }
        catch (BrokerException failure)
        {
            await _warnings.WriteLineAsync($"warning: {ErrorText.Of(failure)}: delete it with `actorbroker topics delete {Name}`");
        }
    }

    private async Task CreateAsync(
        int partitions, int? replicas, Dictionary<string, string>? configs, short version, CancellationToken cancellationToken)
    {
        const short DefaultsVersion = 4;
        await _admin.CreateTopicAsync(
            new NewTopic(Name, partitions, replicas ?? (version >= DefaultsVersion ? -1 : 1), configs), ct: cancellationToken);
    }

    private async Task AutoCreateAsync(int partitions, Dictionary<string, string>? configs, CancellationToken cancellationToken)
    {
        var backoff = new Backoff(_admin.Options.Clock, _admin.Options.RequestTimeout);
        while (true)
        {
            var response = (await _admin.Brokers.MetadataAsync([Name], cancellationToken, mayCreate: true)).Topics.Single();
            if (response.ErrorCode == 0 && response.Partitions.Count > 0)
            {
                await _warnings.WriteLineAsync(
                    $"warning: this broker serves no CreateTopics: topic '{Name}' was auto-created, with "
                        + $"{MessageFormat.Count(response.Partitions.Count, "partition")} instead of {partitions}"
                    + string.Concat(configs?.Select(each => $", and without {each.Key}={each.Value}") ?? []),
                    cancellationToken);
                return;
            }

            if (!await backoff.WaitAsync(cancellationToken))
            {
                throw new CliException(
                    $"topic '{Name}' was not created, neither by CreateTopics, which this broker does not serve, nor by auto-creation: "
                        + $"{ErrorText.Of((ErrorCode)response.ErrorCode)}");
            }
        }
    }

    private async Task<bool> IsGoneAsync()
    {
        const short AutoCreateFlagVersion = 4;    // older Metadata versions would auto-create the topic again
        var broker = await _admin.Brokers.ConnectToAnyAsync(CancellationToken.None);
        if (broker.Versions.Choose(ApiKey.Metadata) < AutoCreateFlagVersion) return true;
        var response = (await _admin.Brokers.MetadataAsync([Name], CancellationToken.None)).Topics.Single();
        return (ErrorCode)response.ErrorCode == ErrorCode.UnknownTopicOrPartition;
    }
}
