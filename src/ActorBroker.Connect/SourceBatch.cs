using ActorBroker.Client;

namespace ActorBroker.Connect;

/// <summary>Records and their source offsets, stored in one transaction.</summary>
public sealed class SourceBatch
{
    /// <summary>A partition number that sends a record to every partition of its topic.</summary>
    public const int AllPartitions = -1;

    private const int RecordsEnough = 20_000;
    private const int BytesEnough = 8 * ByteSizes.MiB;
    private readonly List<ProducerRecord<byte[], byte[]>> _records = [];
    private long _bytes;

    public IReadOnlyList<ProducerRecord<byte[], byte[]>> Records => _records;

    /// <summary>Changed source offsets, in a format of the connector's choice that operators can see. Null deletes one.</summary>
    public IDictionary<string, string?> Positions => Changes;

    /// <summary>Whether the batch is large enough to emit.</summary>
    public bool IsFull => _records.Count + Rejections.Count >= RecordsEnough || _bytes >= BytesEnough;

    /// <summary>The <see cref="Positions"/>, by their declared entries.</summary>
    internal StateChanges Changes { get; } = [];

    internal List<Rejection> Rejections { get; } = [];

    /// <summary>One for each of <see cref="Records"/>.</summary>
    internal List<RecordDetails> Details { get; } = [];

    /// <summary>The fields of each file that is a table, and has records in the batch.</summary>
    internal List<(string File, IEnumerable<Running.RowField> Fields)> FieldsOfFiles { get; } = [];

    /// <summary>Records for the source's <see cref="SourceConnector.StateTopic"/>. They skip transforms, and are not counted.</summary>
    internal List<ProducerRecord<byte[], byte[]>> StateRecords { get; } = [];

    /// <summary>The batch only stores <see cref="Running.SourceResources"/>, and does not report the connector as running.</summary>
    internal bool IsResourcesOnly { get; init; }

    /// <summary>Records that the source has stored without this batch, for the status.</summary>
    internal int RecordsWrittenDirectly { get; init; }

    /// <param name="record">The record. Its topic is created if it is missing.</param>
    public void Add(in ProducerRecord<byte[], byte[]> record) => Add(record, default);

    /// <param name="typedBytes">The approximate size of the typed key and value.</param>
    internal void Add(in ProducerRecord<byte[], byte[]> record, in RecordDetails details, long typedBytes = 0)
    {
        _records.Add(record);
        Details.Add(details);
        _bytes += BytesOf(record.Key, record.Value, record.Headers) + typedBytes;
    }

    /// <summary>Saves the copies that growing to this number of records would take.</summary>
    internal void Reserve(int count)
    {
        _records.EnsureCapacity(count);
        Details.EnsureCapacity(count);
    }

    /// <summary>Makes unparseable input a dead letter.</summary>
    /// <param name="origin">The input's location, for the operator.</param>
    public void Reject(byte[] content, string origin, string reason)
    {
        Rejections.Add(new Rejection(null, content, [], origin, reason));
        _bytes += content.Length;
    }

    /// <summary>An upper bound on a record's size in a single-record batch.</summary>
    internal static long BytesOf(byte[]? key, byte[]? value, IReadOnlyList<Log.RecordHeader>? headers)
    {
        var bytes = 100L + (key?.Length ?? 0) + (value?.Length ?? 0);
        for (var i = 0; i < headers?.Count; i++) bytes += 10L + (3 * headers[i].Key.Length) + (headers[i].Value?.Length ?? 0);
        return bytes;
    }
}
