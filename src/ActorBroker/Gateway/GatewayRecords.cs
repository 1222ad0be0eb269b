using ActorBroker.Configuration;
using ActorBroker.Log;
using ActorBroker.Messages.Door;

namespace ActorBroker.Gateway;

/// <summary>Converts batches to gateway records, as many as fit into one message.</summary>
/// <param name="from">Records before it are left out.</param>
/// <param name="bytesMax">The reader's size limit. The first record may exceed it, so that the reader can make progress.</param>
/// <param name="frameBytes">What the node can send in one message.</param>
internal sealed class GatewayRecords(Offset from, int bytesMax, int frameBytes = int.MaxValue)
{
    /// <summary>The size of a record without its key, value and headers.</summary>
    private const int RecordBytes = 64;

    private readonly List<GatewayRecord> _items = [];
    private long _bytes;

    public IReadOnlyList<GatewayRecord> Items => _items;

    /// <summary>The offset to resume from, or null if all records fit.</summary>
    public long? Next { get; private set; }

    /// <returns>An error message, or null.</returns>
    public string? AddBatches(ReadOnlySpan<byte> batches)
    {
        var sequence = new BatchSequence(batches, int.MaxValue);
        while (Next is null && sequence.MoveNext())
        {
            if (!sequence.Current.IsControl && AddBatches(sequence.Current) is { } problem)
            {
                return problem;
            }
        }

        return sequence.Error == BatchError.None ? null : $"a batch is damaged: {sequence.Error}";
    }

    private string? AddBatches(BatchView batch)
    {
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            var record = records.Current;
            if (record.Offset < from)
            {
                continue;
            }

            var headers = record.HeaderCount == 0
                ? []
                : record.Headers.ToList().ConvertAll(
                    header => new GatewayHeader(
                        header.Key, header.Value is { } value ? new ReadOnlyMemory<byte>(value) : default(ReadOnlyMemory<byte>?)));
            var headerBytes = headers.Sum(header => RecordBytes + (3L * header.Name.Length) + (header.Value?.Length ?? 0));
            _bytes += RecordBytes + record.Key.Span.Length + record.Value.Span.Length + headerBytes;
            if (_bytes > (_items.Count == 0 ? frameBytes : Math.Min(bytesMax, frameBytes)))
            {
                Next = record.Offset.Value;
                return _items.Count > 0
                    ? null
                    : $"the record at offset {record.Offset} has {_bytes} bytes, and {frameBytes} fit into a message ({RemoteFrame.Key})";
            }

            _items.Add(new GatewayRecord(record.Offset.Value, record.Timestamp, Bytes(record.Key), Bytes(record.Value), headers));
        }

        return records.Error == BatchError.None ? null : $"the batch at offset {batch.BaseOffset} cannot be read: {records.Error}";
    }

    private static ReadOnlyMemory<byte>? Bytes(NullableBytes bytes) =>
        bytes.IsNull ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(bytes.ToArray());
}
