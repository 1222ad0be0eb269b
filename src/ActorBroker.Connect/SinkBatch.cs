using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect;

/// <summary>Records for a sink, those of each partition in order.</summary>
/// <param name="starts">See <see cref="Starts"/>.</param>
public sealed class SinkBatch(IReadOnlyList<ConsumeResult<byte[], byte[]>> records, IReadOnlyDictionary<TopicPartition, Offset> starts)
{
    private readonly Dictionary<(TopicPartition, Offset), string> _rejected = [];

    /// <summary>Keys and values may be null.</summary>
    public IReadOnlyList<ConsumeResult<byte[], byte[]>> Records => records;

    /// <summary>The batch's first offset in each partition. Earlier records are not redelivered.</summary>
    public IReadOnlyDictionary<TopicPartition, Offset> Starts => starts;

    /// <summary>The rejected records, with their reasons.</summary>
    public IReadOnlyDictionary<(TopicPartition Partition, Offset Offset), string> Rejected => _rejected;

    /// <summary>State that the sink keeps between batches. Changes are stored with this batch's offsets.</summary>
    public IDictionary<string, string> Notes { get; init; } = new Dictionary<string, string>();

    internal Func<string, string> Route { get; init; } = topic => topic;

    /// <summary>There are no dead letters.</summary>
    internal bool StopsAtRejection { get; init; }

    /// <summary>The name of a record's target: its topic after routing.</summary>
    public string TargetOf(ConsumeResult<byte[], byte[]> record) => Route(record.Topic);

    /// <summary>Makes a record that the target can never accept a dead letter.</summary>
    /// <exception cref="ConnectorException">Dead letters are disabled.</exception>
    public void Reject(ConsumeResult<byte[], byte[]> record, string reason) =>
        _rejected[(record.TopicPartition, record.Offset)] = StopsAtRejection ? throw new ConnectorException($"{record.TopicPartition}@{record.Offset}: {reason}") : reason;

    /// <summary>Parses the records as row changes, and rejects those that are not.</summary>
    public IEnumerable<RowChange> Rows()
    {
        foreach (var record in records)
        {
            if (RowChange.Read(record, out var problem) is { } row) yield return row;
            else Reject(record, problem);
        }
    }
}
