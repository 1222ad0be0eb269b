using ActorBroker.Client;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Registry.Codecs;

namespace ActorBroker.Connect;

/// <summary>A batch of records for a sink, in order within each partition.</summary>
/// <param name="starts">See <see cref="Starts"/>.</param>
public sealed class SinkBatch(IReadOnlyList<ConsumeResult<byte[], byte[]>> records, IReadOnlyDictionary<TopicPartition, Offset> starts)
{
    internal const string WholeRowsAdvice = "give the source table REPLICA IDENTITY FULL, and take a new snapshot of it";

    /// <summary>See <see cref="MovesRows"/>.</summary>
    internal const string IncompleteRow = "the update omits unchanged fields, and because of the filter or route, the target has no "
        + $"earlier row to take them from: {WholeRowsAdvice}";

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

    /// <summary>The <see cref="Notes"/>, by their declared entries.</summary>
    internal StateEditor State => field ??= new(Notes);

    internal Func<string, string> Route { get; init; } = topic => topic;

    /// <summary>The targets of records that are routed by a field. A delete may be in the batch once for each target.</summary>
    internal Dictionary<object, string> Targets { get; } = new(ReferenceEqualityComparer.Instance);

    internal Dictionary<(TopicPartition, Offset), DecodedRecord> Decoded { get; } = [];

    /// <summary>The content of the deletes of rows that have moved. They share their offsets with the records that caused them.</summary>
    internal Dictionary<object, DecodedRecord> Removals { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>A filter or a route by a field applies, so an update may be the first record of its row that a target gets.</summary>
    internal bool MovesRows { get; init; }

    /// <summary>Losses that the sink has noticed, and that do not stop it.</summary>
    internal List<(SinkLoss Cause, TopicPartition Partition, string Because)> Losses { get; } = [];

    internal ConnectorTask Task { get; init; } = ConnectorTask.Single;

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
    public IEnumerable<RowChange> Rows() => Rows(marksJsonNulls: false);

    /// <inheritdoc cref="Rows()"/>
    /// <param name="marksJsonNulls">Whether JSON's null in a JSON column, such as <c>'null'::jsonb</c>, is a node whose
    /// <c>GetValueKind()</c> is <c>Null</c>. Otherwise it is a null reference, like SQL's NULL.</param>
    public IEnumerable<RowChange> Rows(bool marksJsonNulls)
    {
        foreach (var record in records)
        {
            var content = ContentOf(record);
            if (content.Failure is { } failure) Fail(record, failure);
            else if (RowChange.Read(record, content, marksJsonNulls, out var problem) is { } row) yield return row;
            else Reject(record, problem);
        }
    }

    /// <summary>Returns the record as the worker decoded it. A record that no worker decoded is decoded here without the schema registry,
    /// so only a schema that is embedded in the record is used.</summary>
    internal DecodedRecord ContentOf(ConsumeResult<byte[], byte[]> record)
    {
        try
        {
            return Removals.GetValueOrDefault(record) ?? Decoded.GetValueOrDefault((record.TopicPartition, record.Offset))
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
