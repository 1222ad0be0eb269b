namespace ActorBroker.Messages.Connectors;

/// <summary>The entries of the connector that writes a topic's Iceberg table. They change together, in the transaction that commits a
/// table version. After a restore, the connector continues from the table's own metadata instead.</summary>
internal static class TableWriterState
{
    /// <summary>The URL of the version's metadata.</summary>
    public static readonly StateEntry<string?> Metadata = new(TableNames.MetadataEntry, StateFormat.Text);

    /// <summary>For each partition, the first offset that is not in the table.</summary>
    public static readonly StateEntry<long[]> Offsets =
        new(TableNames.OffsetsEntry, new(TableNames.ParseOffsets, offsets => string.Join(',', offsets)));

    public static readonly StateEntry<long?> Rows = new(TableNames.RowsEntry, StateFormat.Number),
        Files = new(TableNames.FilesEntry, StateFormat.Number), Bytes = new(TableNames.BytesEntry, StateFormat.Number),
        CommittedAtMs = new(TableNames.CommittedEntry, StateFormat.Number);

    public static readonly StateEntry<string?> Mode = new(TableNames.ModeEntry, StateFormat.Text),
        Partitioning = new(TableNames.PartitioningEntry, StateFormat.Text), Alarm = new("alarm", StateFormat.Text);

    /// <summary>The time of the last notice that repeats a known loss. The status then leaves such notices out, so that the losses can be
    /// accepted. A restore drops this entry with the losses, and the status shows the notices instead.</summary>
    public static readonly StateEntry<long?> LossNoticedAtMs = new("loss notice", StateFormat.Number);
}
