using ActorBroker.Messages;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>Finds the topics whose keys have a decimal without a fixed scale. There, 1.0 and 1.00 can be in different partitions, and a
/// target may not keep the zeros, so only a row's partition tells them apart. See <see cref="Sql.WaitingRows"/>.</summary>
/// <remarks>That holds only for the built-in sources, which send a truncate event when a key moves to another partition.</remarks>
internal static class DecimalKeys
{
    private static readonly StateFamily<TopicPartition, bool> Found =
        new("decimal keys of ", KeyFormat.Partition, StateFormat.Flag, StateLifetime.UntilReset);

    /// <param name="rows">Of one partition.</param>
    /// <param name="sinkState">Remembers the result, because a tombstone has no header.</param>
    public static bool AreIn(IEnumerable<RowChange> rows, StateEditor sinkState)
    {
        var note = Found[rows.First().Record.TopicPartition];
        var last = rows.LastOrDefault(row => row is { Record.Value: not null, Action: not RowAction.Truncate });
        if (last is not null && HasOne(last)) sinkState[note] = true;
        return sinkState[note];
    }

    /// <summary>Whether an earlier batch of any of the topic's partitions has had such keys.</summary>
    public static bool WereIn(string topic, StateView sinkState) => sinkState.KeysOf(Found).Exists(partition => partition.Topic == topic);

    private static bool HasOne(RowChange row)
    {
        if (Sql.SourceTypes.HeaderOf(row, null) is not { HasKey: true } header) return false;

        // The header lacks the name of a key that the sink has renamed, so any column may be the one.
        return row.Key.Any(field => IsUnscaled(row.Types.GetValueOrDefault(field.Key)) || header.Columns.Any(column =>
            IsUnscaled(column.Type) && (column.Name == field.Key || header.Columns.All(other => other.Name != field.Key))));
    }

    private static bool IsUnscaled(DataType? type) => type is { Kind: DataKind.Decimal, Precision: 0 };
}
