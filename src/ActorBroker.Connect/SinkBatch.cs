using ActorBroker.Client;
using ActorBroker.Connect.Codecs;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect;

/// <summary>A batch of records for a sink, in order within each partition.</summary>
/// <param name="starts">See <see cref="Starts"/>.</param>
public sealed class SinkBatch(IReadOnlyList<ConsumeResult<byte[], byte[]>> records, IReadOnlyDictionary<TopicPartition, Offset> starts)
{
    private readonly Dictionary<(TopicPartition, Offset), string> _rejected = [];
    private readonly ConnectJson _connectJson = new();

    /// <summary>Keys and values may be null.</summary>
    public IReadOnlyList<ConsumeResult<byte[], byte[]>> Records => records;

    /// <summary>The batch's first offset in each partition. Earlier records are not redelivered.</summary>
    public IReadOnlyDictionary<TopicPartition, Offset> Starts => starts;

    /// <summary>The rejected records, with their reasons.</summary>
    public IReadOnlyDictionary<(TopicPartition Partition, Offset Offset), string> Rejected => _rejected;

    /// <summary>State that the sink keeps between batches. Changes are stored with this batch's offsets.</summary>
    public IDictionary<string, string> Notes { get; init; } = new Dictionary<string, string>();

    internal Func<string, string> Route { get; init; } = topic => topic;

    /// <summary>The targets of records that are routed by a field. A delete may be in the batch once for each target.</summary>
    internal Dictionary<object, string> Targets { get; } = new(ReferenceEqualityComparer.Instance);

    internal Dictionary<(TopicPartition, Offset), DecodedRecord> Decoded { get; } = [];

    internal ConnectorTask Task { get; init; } = ConnectorTask.Only;

    /// <summary>The connector's offsets began under release 1.0, whose output it has to stay compatible with.</summary>
    internal bool IsOfFirstRelease { get; init; }

    /// <summary>Whether dead letters are disabled.</summary>
    internal bool StopsAtRejection { get; init; }

    /// <summary>The name of a record's target: its topic after routing.</summary>
    public string TargetOf(ConsumeResult<byte[], byte[]> record) => Targets.GetValueOrDefault(record) ?? Route(record.Topic);

    /// <summary>Makes a record that the target can never accept a dead letter.</summary>
    /// <exception cref="ConnectorException">Dead letters are disabled.</exception>
    public void Reject(ConsumeResult<byte[], byte[]> record, string reason) =>
        _rejected[(record.TopicPartition, record.Offset)] = StopsAtRejection
            ? throw new ConnectorException($"{record.TopicPartition}@{record.Offset}: {reason}")
            : reason;

    /// <summary>Parses the records as row changes, and rejects those that are not. Records with a schema are decoded to JSON.</summary>
    /// <exception cref="ConnectorException">The schema registry is unavailable, or lacks a record's schema.</exception>
    public IEnumerable<RowChange> Rows()
    {
        foreach (var record in records)
        {
            var content = ContentOf(record);
            if (content.Failure is { } failure) Fail(record, failure);
            else if (RowChange.Read(record, content, out var problem) is { } row) yield return row;
            else Reject(record, problem);
        }
    }

    /// <summary>A batch that no worker prepared has no registry, and reads only schemas that are inside the records.</summary>
    internal DecodedRecord ContentOf(ConsumeResult<byte[], byte[]> record)
    {
        try
        {
            return Decoded.GetValueOrDefault((record.TopicPartition, record.Offset))
                ?? DecodedRecord.Of(record.Key, _connectJson.Decode(record.Key), record.Value, _connectJson.Decode(record.Value));
        }
        catch (FormatException cause)
        {
            return new(record.Key, record.Value) { Failure = cause };
        }
    }

    /// <summary>Rejects an invalid record, and rethrows any other failure, which stops the connector.</summary>
    internal void Fail(ConsumeResult<byte[], byte[]> record, Exception failure) =>
        Reject(record, failure is FormatException ? failure.Message : throw failure);
}
