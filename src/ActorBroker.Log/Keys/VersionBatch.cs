namespace ActorBroker.Log;

/// <summary>The control batch of type <see cref="ControlType.KeyVersions"/>. It preserves the versions of keys whose last record is about
/// to be deleted, so compaction keeps it, and cluster links and backups copy it.</summary>
internal static class VersionBatch
{
    /// <param name="batch">Whole.</param>
    /// <param name="value">The value of its record; see docs/development/key-index.md.</param>
    public static bool TryRead(BatchView batch, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (batch is not { IsControl: true, IsTransactional: false, RecordCount: 1, Codec: CompressionCodec.None }) return false;
        var records = new RecordReader(batch);    // an uncompressed batch needs no buffer
        if (!records.MoveNext() || !ControlRecord.TryReadType(records.Current, out var type)) return false;
        value = records.Current.Value.Span;
        return type == ControlType.KeyVersions;
    }
}
