using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Topics;

/// <summary>Finds the partitioner of a topic's existing records before its key index is turned on. Any other one would hide them, and let
/// their keys begin again in another partition.</summary>
internal sealed class KeyPlacement(TopicDescription topic)
{
    private const int FetchBytes = 4 * ByteSizes.MiB;

    /// <summary>The first record that each partitioner would have put elsewhere.</summary>
    private string? _notMurmur2, _notCrc32;

    /// <summary>Adds <c>key.partitioner</c> to settings that turn an index on, or checks the one that they have.</summary>
    public static async Task CompleteAsync(CommandContext context, string name, Dictionary<string, string> settings)
    {
        if (!bool.TryParse(settings.GetValueOrDefault(KeyNames.Index), out var isOn) || !isOn) return;
        var (admin, ct) = (context.Admin, context.Cancellation);
        var current = (await admin.DescribeConfigsAsync(name, ct: ct)).ToDictionary(entry => entry.Name, entry => entry.Value);
        if (current.GetValueOrDefault(KeyNames.Index) != "false") return;
        var topic = (await admin.DescribeTopicsAsync([name], ct: ct))[0];
        if (topic.Partitions.Length == 1) return;

        var placement = new KeyPlacement(topic);
        await placement.ReadAsync(admin, ct);
        var given = settings.GetValueOrDefault(KeyNames.Partitioner, KeyNames.AutoPartitioner);
        var found = placement.Partitioner();
        if (found is not null && given != KeyNames.AutoPartitioner && given != found)
        {
            throw new CliException(
                $"the records of {name} were partitioned by {found}, not {given}: leave {KeyNames.Partitioner} out, or set it to {found}");
        }

        settings[KeyNames.Partitioner] = found
            ?? settings.GetValueOrDefault(KeyNames.Partitioner) ?? current[KeyNames.Partitioner] ?? KeyNames.AutoPartitioner;
    }

    /// <returns>Null if both partitioners fit.</returns>
    private string? Partitioner() => (_notMurmur2, _notCrc32) switch
    {
        (null, null) => null,
        (null, _) => KeyNames.Murmur2Partitioner,
        (_, null) => KeyNames.Crc32Partitioner,
        _ => throw new CliException(
            $"a key of {topic.Name} could be in two partitions, because no partitioner fits all its records: {_notMurmur2} is not where "
                + $"Java puts its key, and {_notCrc32} not where librdkafka does; copy them to a new topic with {KeyNames.Index}=true"),
    };

    private async Task ReadAsync(BrokerAdmin admin, CancellationToken ct)
    {
        TopicPartition[] partitions = [.. topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number))];
        var ends = await admin.OffsetsAsync(partitions, OffsetSpec.CommittedEnd, ct: ct);
        foreach (var partition in partitions)
        {
            var log = new PartitionBatches(admin, partition);
            var next = (await admin.OffsetsAsync([partition], OffsetSpec.Earliest, ct: ct))[partition].Offset;
            while (next < ends[partition].Offset && (_notMurmur2 is null || _notCrc32 is null))
            {
                (var pieces, next) = await log.ReadAsync(next, FetchBytes, ct: ct);
                foreach (var piece in pieces) Take(partition, piece.Span);
            }
        }
    }

    private void Take(TopicPartition partition, ReadOnlySpan<byte> batches)
    {
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            using var records = new RecordReader(batch);
            foreach (var record in records)
            {
                if (record.Key.IsNull || record.Key.Span.SequenceEqual(KeyNames.TruncateKey)) continue;
                _notMurmur2 ??= PlaceIfWrong(KeyNames.Murmur2Partitioner, partition, record);
                _notCrc32 ??= PlaceIfWrong(KeyNames.Crc32Partitioner, partition, record);
            }
        }
    }

    private string? PlaceIfWrong(string partitioner, TopicPartition partition, in Record record) =>
        KeyPartitioner.PartitionOf(partitioner, record.Key.Span, topic.Partitions.Length) == partition.Partition
            ? null
            : $"offset {record.Offset} of {partition}";
}
