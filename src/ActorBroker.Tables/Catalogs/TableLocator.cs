using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Tables.Catalogs;

/// <summary>Finds the committed version of a topic's table, among the offsets of the connector that writes it.</summary>
/// <remarks>Thread-safe. The client must be allowed to read the worker group's topics.</remarks>
internal sealed class TableLocator(BrokerClient client, string group = ConnectorCatalog.DefaultGroup)
{
    /// <summary>The one namespace of a node's catalog.</summary>
    public const string Namespace = "default";

    /// <summary>The error type with which a node's catalog reports a missing table file. A reader distinguishes it from other 404
    /// responses, because it may be able to recompute the file.</summary>
    public const string NoSuchFile = "NoSuchFileException";

    /// <summary>The maximum size of one read of a table file from a node.</summary>
    public const int ReadBytesMax = 2 * ByteSizes.MiB;

    private const int FirstWindow = 32, WindowGrowth = 16, NameLengthMax = 255;
    private readonly ConnectorCatalog _connectors = new(client, group);

    /// <summary>The prefix of the names of all of a table's objects.</summary>
    public static string FolderOf(string topic, Guid topicId) => $"{TableFolder.ParentOf(TableNames.ConnectorOf(topic, topicId))}/";

    /// <summary>Whether an untrusted name is a relative path that cannot leave its folder.</summary>
    public static bool IsObjectName(string name) => name.Length <= NameLengthMax && name.Split('/').All(
        part => part is [not '.', ..]
            && part.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_' or '='));

    /// <summary>Finds the topic for a table name. Engines lowercase names, so a unique match that ignores case counts.</summary>
    public static string? TopicFor(string table, IEnumerable<string> topics) =>
        topics.Where(topic => topic.Equals(table, StringComparison.OrdinalIgnoreCase)).ToList() switch
        {
            [var only] => only,
            var several => several.Find(topic => topic == table),
        };

    /// <summary>Returns the names of those topics that have a table.</summary>
    public async Task<string[]> ListAsync(IEnumerable<(string Name, Guid Id)> topics, CancellationToken ct)
    {
        var connectors = await _connectors.ListAsync(ct: ct).ConfigureAwait(false);
        return [.. from topic in topics where WriterOf(connectors, topic.Name, topic.Id) is not null select topic.Name];
    }

    /// <returns>The URL of the metadata file; null if the topic has no table yet.</returns>
    public async Task<string?> FindAsync(string topic, Guid topicId, CancellationToken ct)
    {
        if (WriterOf(await _connectors.ListAsync(ct: ct).ConfigureAwait(false), topic, topicId) is not { } writer
            || await client.Admin.FindTopicAsync(_connectors.PositionsOf(writer).Name, ct).ConfigureAwait(false) is not { } offsets)
        {
            return null;
        }

        // Reading from the end keeps the cost independent of the number of commits since the last compaction.
        var partition = new TopicPartition(offsets.Name, 0);
        var committed = OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted };
        var end = (await client.Admin.OffsetsAsync([partition], committed, ct: ct).ConfigureAwait(false))[partition].Offset;
        for (long window = FirstWindow; ; window *= WindowGrowth)
        {
            var start = window < end.Value ? Start.At(new Offset(end.Value - window)) : Start.Earliest;
            var last = await LastMetadataUrlAsync(new TopicPartitionStart(partition, start) { End = end }, ct).ConfigureAwait(false);
            if (last.IsFound || window >= end.Value) return last.Url;
        }
    }

    /// <returns>The table's known losses that have not been accepted, with their remedies; empty if there are none. Null if the
    /// connector has recorded no loss at all, as after a restore, so that only the table's own notices can tell.</returns>
    public async Task<string?> LossesAsync(string topic, Guid topicId, CancellationToken ct)
    {
        if (WriterOf(await _connectors.ListAsync(ct: ct).ConfigureAwait(false), topic, topicId) is not { } writer) return null;
        var state = new StateView(await _connectors.ReadPositionsAsync(writer, ct: ct).ConfigureAwait(false));
        return KnownLosses.AlarmOf(writer.Name, state) ?? (state.Has(TableWriterState.LossNoticedAtMs) ? "" : null);
    }

    private static ConnectorDescription? WriterOf(IReadOnlyDictionary<string, ConnectorDescription> connectors, string topic, Guid id) =>
        connectors.GetValueOrDefault(TableNames.ConnectorOf(topic, id)) is { Kind: TableNames.Kind, Goal: not ConnectorGoal.Delete } writer
        && writer.Settings.GetValueOrDefault("topic") == topic ? writer : null;

    private async Task<(bool IsFound, string? Url)> LastMetadataUrlAsync(TopicPartitionStart range, CancellationToken ct)
    {
        (bool, string?) last = default;
        var consumer = client.CreateConsumer<string, string>(
            new() { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest });
        await using (((IAsyncDisposable)consumer).ConfigureAwait(false))
        {
            consumer.Assign([range]);
            await foreach (var record in consumer.WithCancellation(ct).ConfigureAwait(false))
            {
                if (record.Key == TableNames.MetadataEntry) last = (true, record.Value);
            }
        }

        return last;
    }
}
