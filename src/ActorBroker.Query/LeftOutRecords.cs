using ActorBroker.Connect;
using ActorBroker.Tables;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Query;

/// <summary>The records of the log that became no rows, as far as a result depends on them.</summary>
internal sealed class LeftOutRecords(DateTimeOffset? since)
{
    /// <summary>Bounds the memory. The records of further keys count even if they are replaced.</summary>
    private const int KeysMax = 100_000;
    private readonly long _sinceMs = since?.ToUnixTimeMilliseconds() ?? long.MinValue;
    private readonly Dictionary<RowKey, string> _lastOfKey = [];
    private string? _first, _firstOfNoKey;

    /// <summary>Whether the log had any record.</summary>
    public bool HasRead { get; private set; }

    /// <param name="rejection">Null if the record was applied.</param>
    public void Observe(Record record, Rejection? rejection)
    {
        HasRead = true;
        if (_lastOfKey.Count > 0 && record.Key is not null) _lastOfKey.Remove(RowKey.Of(record.Partition, record.Key));
        if (rejection is null || record.TimestampMs < _sinceMs) return;
        var text = $"{rejection.Origin}: {rejection.Reason.TrimEnd('.')}";
        _first ??= text;
        if (record.Key is not null && _lastOfKey.Count < KeysMax) _lastOfKey[RowKey.Of(record.Partition, record.Key)] = text;
        else _firstOfNoKey ??= text;
    }

    /// <returns>The place and reason of one; null if there is none. A current-state table needs only a key's last record.</returns>
    public string? ExampleFor(TableMode mode) => mode == TableMode.Upsert ? _firstOfNoKey ?? _lastOfKey.Values.FirstOrDefault() : _first;
}
