using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Backup;

/// <summary>Adds the backed-up connectors that a cluster lacks. They come back paused, so that a trial restore touches no
/// database.</summary>
/// <remarks>Their topics are not restored as they are: the cluster may have them already, and the offsets in them name the IDs of the old
/// topics.</remarks>
/// <param name="restored">The topics that this backup has restored into the cluster.</param>
internal sealed class RestoredConnectors(
    BrokerClient client, BackupFolder folder, List<RestoredTopic> restored, Action<string> report)
{
    /// <param name="descriptions">A topic for which <see cref="ConnectorTopicNames.IsDescriptions"/> is true.</param>
    /// <returns>The number of added connectors.</returns>
    public async Task<int> AddAsync(BackedUpTopic descriptions, CancellationToken ct)
    {
        var catalog = new ConnectorCatalog(client, descriptions.Name.Split('.')[1]);
        var present = await catalog.Descriptions.ReadAsync(waitsForTransactions: true, ct);

        // Nodes create the connectors of tables again, and a "verify" connector is a job that has ended with its cluster.
        ConnectorDescription[] missing = [.. (await ReadAsync(descriptions.Name, ct)).Values.Select(Parse).OfType<ConnectorDescription>()
            .Where(each => each is { Kind: not (TableNames.Kind or "verify"), Goal: not ConnectorGoal.Delete })
            .Where(each => !present.ContainsKey(each.Name)).OrderBy(each => each.Name, StringComparer.Ordinal)];
        if (missing is []) return 0;

        var resources = new CompactedTopic(client, $"{catalog.GroupId}.resources");
        var own = await resources.ReadAsync(waitsForTransactions: true, ct);
        await WriteAsync(resources, (await ReadAsync(resources.Name, ct)).Where(each => !own.ContainsKey(each.Key)), ct);
        foreach (var old in missing)
        {
            var (connector, state, outlook) = await PlanAsync(old, new(await ReadAsync(catalog.PositionsOf(old).Name, ct)), ct);
            await WriteAsync(catalog.PositionsOf(connector), state?.Texts ?? ImmutableDictionary<string, string>.Empty, ct);
            await catalog.PutBackAsync(connector with { Goal = ConnectorGoal.Pause }, ct);
            report($"{old.Kind} connector {old.Name} is paused. After `actorbroker connect resume {old.Name}`, {outlook}");
        }

        return missing.Length;
    }

    private static ConnectorDescription? Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ConnectorJson.Default.ConnectorDescription);
        }
        catch (JsonException)
        {
            return null;    // workers skip such a record too
        }
    }

    private static Task WriteAsync(CompactedTopic topic, IEnumerable<KeyValuePair<string, string>> entries, CancellationToken ct) =>
        topic.WriteAllAsync([.. entries.Select(each => new KeyValuePair<string, string?>(each.Key, each.Value))], "", ct);

    private static void Apply(ReadOnlySpan<byte> bytes, ImmutableDictionary<string, string>.Builder values)
    {
        Check.That(BatchView.ReadHeader(bytes, int.MaxValue, out var batch) == BatchError.None);
        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            var key = Encoding.UTF8.GetString(record.Key.Span);
            if (record.Value.IsNull) values.Remove(key);
            else values[key] = Encoding.UTF8.GetString(record.Value.Span);
        }
    }

    private async Task<(ConnectorDescription Connector, StoredState? State, string Outlook)> PlanAsync(
        ConnectorDescription old, StoredState state, CancellationToken ct)
    {
        if (old.Kind == "link") return (old, null, "it copies the topics that this cluster lacks: restored ones are no longer linked");

        // New records reuse the offsets after the backup's end. A sink's target must not take them for ones that it has.
        var lineage = Convert.ToHexStringLower(XxHash32.Hash(Encoding.UTF8.GetBytes($"{restored.FirstOrDefault()?.Id} {old.Lineage}")));
        if (state.Has(SinkState.Tasks))
        {
            return (old with { Lineage = lineage }, await ForRestoredTopicsAsync(state, ct),
                "it continues where it was at the backup, and its target keeps any later records"
                + (old.Kind is "elasticsearch" or "opensearch" ? ". If it has some, fill a new index: versions are offsets" : ""));
        }

        // The database has discarded the changes that the old connector has confirmed since the backup.
        return InternalNames.IsDatabaseSource(old.Kind)
            ? (old with { Lineage = lineage }, null, $"it {(old.Kind == "postgres" ? "replaces its slot and " : "")}takes a new snapshot")
            : (old, state, "it continues where it was at the backup");
    }

    /// <summary>A sink takes a topic whose ID it does not know for a new one. That is right if the topic's offsets have changed.</summary>
    private async Task<StoredState> ForRestoredTopicsAsync(StoredState state, CancellationToken ct)
    {
        StateChanges ids = [];
        Dictionary<string, long?> ends = [];
        foreach (var topic in restored.Where(topic => topic.KeepsOffsets))
        {
            if (folder.Catalog!.Topics.Find(entry => entry.Folder == topic.Folder) is not { } entry
                || state[SinkState.TopicIds[topic.Name]] != $"{entry.Id}"
                || await client.Admin.FindTopicAsync(topic.Name, ct) is not { } found || found.Id != topic.Id)
            {
                continue;
            }

            ids[SinkState.TopicIds[topic.Name]] = $"{topic.Id}";
            TopicPartition[] partitions = [.. found.Numbers().Select(number => new TopicPartition(topic.Name, number))];
            foreach (var (partition, end) in await client.Admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest, ct: ct))
            {
                ends[$"{partition}"] = end.Offset.Value;
            }
        }

        return SinkState.AfterRestore(state, ends).With(ids);
    }

    /// <returns>The last value of each key of a backed-up topic; none if the backup lacks the topic.</returns>
    private async Task<ImmutableDictionary<string, string>> ReadAsync(string name, CancellationToken ct)
    {
        var values = ImmutableDictionary.CreateBuilder<string, string>();
        var topic = folder.Catalog!.Topics.Find(each => each.Gone is null && each.Name == name);
        foreach (var (number, partition) in (topic?.Partitions ?? []).Index())
        {
            using var batches = new StoredBatches(folder.FolderOf(topic!, number), partition);
            while (await batches.NextAsync(ct)) Apply(batches.Current.Span, values);
        }

        return values.ToImmutable();
    }
}
