using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Controller.Commands;
using ActorBroker.Objects;
using ActorBroker.Topics;

namespace ActorBroker.Restore;

/// <summary>Finds the Iceberg tables of a lost cluster, and stores for each table's writer the restored end offsets, from which it
/// continues.</summary>
/// <remarks>They are stored before the topic exists, because afterwards restored records cannot be distinguished from new ones.</remarks>
internal sealed class TableRestorePlanner(IObjectStore store, string clusterId, CancellationToken ct)
{
    /// <param name="endOf">The restored end of a topic's partition; null if it is unknown.</param>
    public async Task<RestoredTable[]> PlanAsync(IEnumerable<SnapshotTopic> topics, Func<Guid, int, long?> endOf)
    {
        var byConnector = topics.ToLookup(topic => TableNames.ConnectorOf(topic.Name, topic.Id));
        List<RestoredTable> tables = [];
        foreach (var connector in (await store.ListFoldersAsync(StoredTables.Root, ct)).Order(StringComparer.Ordinal))
        {
            var topic = byConnector[connector].FirstOrDefault();
            try
            {
                if (await PlanAsync(connector, topic, endOf) is { } table) tables.Add(table);
            }
            catch (ObjectStoreException damage) when (damage.Error == ObjectStoreError.Damaged)
            {
                tables.Add(new(topic?.Name ?? connector, null, 0, false, damage.Message));
            }
        }

        return [.. tables];
    }

    private static long NumberOf(JsonNode? summary, string name) =>
        long.TryParse((string?)summary?[name], CultureInfo.InvariantCulture, out var number) ? number : 0;

    private async Task<RestoredTable?> PlanAsync(string connector, SnapshotTopic? topic, Func<Guid, int, long?> endOf)
    {
        var stored = new StoredTables(store, connector);
        if (await stored.FindNewestAsync(ct) is not { Versions: var versions, Metadata: var metadata, Location: var location })
        {
            return await store.ListAsync($"{StoredTables.Root}/{connector}", ct).AnyAsync(ct)
                ? new(topic?.Name ?? connector, null, 0, false, $"{StoredTables.Root}/{connector} has no readable metadata file")
                : null;
        }

        var summary = (metadata["snapshots"] as JsonArray)?.LastOrDefault()?["summary"];
        var table = new RestoredTable(
            topic?.Name ?? (string?)metadata["properties"]?["actorbroker.topic"] ?? connector,
            $"{store.RootOf(location) ?? store.Location}/{versions[0]}",
            NumberOf(summary, "total-records") - NumberOf(summary, "total-position-deletes"), false, null);
        if (topic is null) return table with { Note = "its topic had been deleted" };
        long[] ends = [.. Enumerable.Range(0, topic.Partitions).Select(partition => endOf(topic.Id, partition) ?? -1)];
        await stored.AddRestoreAsync(new(clusterId, ends), ct);
        var offsets = TableNames.ParseOffsets((string?)summary?["actorbroker.offsets"]);
        var ahead = offsets.Select((offset, partition) => ends.ElementAtOrDefault(partition) is >= 0 and var end ? offset - end : 0)
            .Sum(difference => Math.Max(0, difference));
        var isEnabled = TableSettings.IsEnabledIn(topic.Configs.ToImmutableDictionary());
        string?[] notes =
        [
            isEnabled ? null : $"it takes new records once {TableNames.Enable}=true",
            ahead == 0 ? null : $"it is {ahead} offsets ahead of the restored topic. It keeps those rows and adds every new record, "
                + "so _offset values repeat, and a record that is produced again is added again",
        ];
        return table with { IsContinued = true, Note = string.Join("; ", notes.OfType<string>()) is [_, ..] note ? note : null };
    }
}
