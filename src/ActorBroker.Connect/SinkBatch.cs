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

    /// <summary>Where the batch begins in each of its partitions: nothing before that comes again.</summary>
    public IReadOnlyDictionary<TopicPartition, Offset> Starts => starts;

    /// <summary>With the reasons.</summary>
    public IReadOnlyDictionary<(TopicPartition Partition, Offset Offset), string> Rejected => _rejected;

    /// <summary>What the sink wants to remember, as earlier batches have left it. What it sets is stored with the positions behind this one.</summary>
    public IDictionary<string, string> Notes { get; init; } = new Dictionary<string, string>();

    internal Func<string, string> Route { get; init; } = topic => topic;

    /// <summary>There are no dead letters.</summary>
    internal bool StopsAtRejection { get; init; }

    /// <summary>What the table, index or folder of a record is named after: its topic, as the setting <c>route</c> has it.</summary>
    public string TargetOf(ConsumeResult<byte[], byte[]> record) => Route(record.Topic);

    /// <summary>The target will never take this record: it becomes a dead letter.</summary>
    /// <exception cref="ConnectorException">The connector is to stop at such a record.</exception>
    public void Reject(ConsumeResult<byte[], byte[]> record, string reason) =>
        _rejected[(record.TopicPartition, record.Offset)] = StopsAtRejection ? throw new ConnectorException($"{record.TopicPartition}@{record.Offset}: {reason}") : reason;

    /// <summary>The records as changes of rows. Those that are none are rejected.</summary>
    public IEnumerable<RowChange> Rows()
    {
        foreach (var record in records)
        {
            if (RowChange.Read(record, out var problem) is { } row) yield return row;
            else Reject(record, problem);
        }
    }
}
