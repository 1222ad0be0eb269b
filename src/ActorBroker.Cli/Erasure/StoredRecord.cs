using ActorBroker.Cli.Commands;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Cli.Erasure;

/// <summary>Reads every row that the files of a topic's table still have.</summary>
/// <param name="topic">With its own name, also if it is deleted.</param>
/// <param name="withValues">Without it, the rows have only their keys.</param>
/// <exception cref="CliException">The table cannot be read.</exception>
internal delegate Task TableReader(CommandContext context, TopicDescription topic, bool withValues, Func<StoredRecord, ValueTask> visit);

internal enum StoredIn
{
    Log,
    Trash,
    AppendTable,
    CurrentStateTable,
}

/// <summary>A record of a log, or a row of a table with its columns as a JSON object.</summary>
internal sealed record StoredRecord(
    StoredIn Store, int Partition, long Offset, long TimestampMs, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>See <see cref="ErasureBatch.HashOfRecord"/>.</summary>
    public int Place { get; init; }

    public bool IsRow => Store is StoredIn.AppendTable or StoredIn.CurrentStateTable;
}
