using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using ActorBroker.Messages;
using static ActorBroker.MessageFormat;

namespace ActorBroker.Connect;

/// <summary>Says what a change of a connector would destroy, repeat or leave out, and how much, so that the operator can confirm it.
/// </summary>
/// <remarks>Each result is a list of sentences, and empty if the change is harmless. Counts of a topic's records come from its offsets,
/// and so are upper limits.</remarks>
internal sealed class ChangeEffects(BrokerAdmin admin, ConnectorCatalog catalog, CancellationToken ct)
{
    private const string SnapshotRequest = "snapshot-request.";
    private const int NamedMax = 5;

    /// <param name="isForced">The cleanup at the source is skipped.</param>
    public async Task<List<string>> OfDeletionAsync(ConnectorDescription connector, bool isForced)
    {
        var state = await catalog.ReadStateAsync(connector, ct: ct);
        if (connector.Kind == TableNames.Kind)
        {
            var table = $"The Iceberg table of topic {connector.Settings.GetValueOrDefault("topic")}";
            var rows = Count(state[TableWriterState.Rows] ?? 0, "row");
            return [isForced ? $"{table} is no longer written." : $"{table} is deleted, with {rows}."];
        }

        if (SinkPatterns.Of(connector.Kind, connector.Settings) is { } topics)
        {
            var (read, unread) = await CountAsync(await TopicsAsync(topics.Includes), state);
            return
            [
                .. unread > 0 ? [$"It never delivers up to {Count(unread, "record")} that it has not read."] : (string[])[],
                $"Its offsets are deleted, so a new sink would read up to {Count(read, "record")} again. Its topics and its target remain.",
            ];
        }

        var hasSlot = connector.Kind == "postgres" && !connector.Settings.ContainsKey("slot");
        return
        [
            $"Its offsets are deleted, so a new source would begin anew.{await WrittenAsync(connector)} Its topics remain.",
            .. !hasSlot ? [] : (string[])[isForced
                ? "Its replication slot stays, and fills the database's disk until you drop it."
                : "Its replication slot is dropped, with the changes that it has not read."],
        ];
    }

    /// <param name="changed">With an empty lineage, its offsets are reset.</param>
    public async Task<List<string>> OfChangeAsync(ConnectorDescription old, ConnectorDescription changed)
    {
        var isReset = changed.Lineage != old.Lineage;
        var names = changed.Settings.Except(old.Settings).Concat(old.Settings.Except(changed.Settings))
            .Select(each => each.Key).ToHashSet();
        if (!isReset && names.Count == 0) return [];
        var effects = SinkPatterns.Of(changed.Kind, changed.Settings) is { } topics
            ? await OfSinkAsync(old, topics, names, isReset)
            : await OfSourceAsync(old, changed, names, isReset);
        foreach (var (name, value) in changed.Settings.Where(each => names.Contains(each.Key)))
        {
            if (RiskOf(changed.Kind, name, value) is { } risk) effects.Add($"With {name} = {value}, {risk}.");
        }

        return effects;
    }

    private static string? RiskOf(string kind, string name, string value) => (kind, name, value) switch
    {
        ("link", "reverse", "discard") => "the topics that have records which the source lacks are deleted",
        ("postgres", "slot-limit", _) => "the slot is dropped, with the changes that it has not read, as soon as it retains that much WAL",
        ("mirror", "gaps", "skip") => "the records that the source has deleted before they were copied are skipped",
        _ => null,
    };

    private static string Named(List<TopicDescription> topics) => $"{Count(topics.Count, "topic")} ("
        + $"{string.Join(", ", topics.Take(NamedMax).Select(topic => topic.Name))}{(topics.Count > NamedMax ? ", …" : "")})";

    private async Task<List<string>> OfSinkAsync(ConnectorDescription old, SinkPatterns now, HashSet<string> names, bool isReset)
    {
        var (state, before) = (await catalog.ReadStateAsync(old, ct: ct), SinkPatterns.Of(old.Kind, old.Settings) ?? new([]));
        var topics = await TopicsAsync(topic => now.Includes(topic) || before.Includes(topic));
        var (kept, dropped) = (topics.FindAll(topic => now.Includes(topic.Name)), topics.FindAll(topic => !now.Includes(topic.Name)));
        var (read, unread) = ((await CountAsync(kept, state)).Read, (await CountAsync(dropped, state)).Unread);
        List<string> effects = [];
        if (isReset) effects.Add($"It reads {Named(kept)} from the beginning, and delivers up to {Count(read, "record")} again.");
        if (unread > 0) effects.Add($"It stops reading {Named(dropped)}, and never delivers up to {Count(unread, "record")} there.");
        if (!isReset && read > 0 && names.Any(name => name is "to" or "route" || name.StartsWith("routes.", StringComparison.Ordinal)))
        {
            effects.Add($"It keeps its offsets, so another target may lack up to {Count(read, "record")} until you reset them.");
        }

        return effects;
    }

    private async Task<List<string>> OfSourceAsync(
        ConnectorDescription old, ConnectorDescription changed, HashSet<string> names, bool isReset)
    {
        var isDatabase = InternalNames.IsDatabaseSource(old.Kind);
        if (isReset)
        {
            var snapshot = changed.Settings.GetValueOrDefault("snapshot", changed.Settings.ContainsKey("slot") ? "never" : "initial");
            var what = old.Kind == TableNames.Kind ? "The table's writer forgets its offsets."
                : !isDatabase ? "It reads its source from the beginning, and writes those records again."
                : snapshot == "never" ? "It forgets its position, and without a snapshot it may skip the changes that it has not read."
                : "Truncate events empty the copies in all its sinks, and it reads every table again.";
            return [what + await WrittenAsync(old)];
        }

        List<string> effects =
        [
            .. from name in names
               where name.StartsWith(SnapshotRequest, StringComparison.Ordinal) && changed.Settings.ContainsKey(name)
               select $"It reads {name[SnapshotRequest.Length..]} again, and writes all those rows once more. After a known loss, a "
                   + "truncate event first empties the copies in its sinks.",
        ];
        if (old.Kind is "files" or "http-poll" && names.Overlaps(["from", "topic"]))
        {
            effects.Add((names.Contains("from")
                ? "It may write records of the new source that the old one had too."
                : "It keeps its offsets, so the new topic lacks the earlier records until you reset them.") + await WrittenAsync(old));
        }

        return effects;
    }

    /// <summary>Only the source itself knows its size, so the connector's count must stand for it.</summary>
    private async Task<string> WrittenAsync(ConnectorDescription connector) =>
        (await catalog.ReadStatusesAsync(ct)).GetValueOrDefault(connector.Name)?.WithEarlierRuns() is { } status
            ? $" It has written {Count(status.Records, "record")} so far."
            : "";

    private async Task<List<TopicDescription>> TopicsAsync(Func<string, bool> isWanted) =>
        [.. (await admin.ListTopicsAsync(ct: ct)).Where(each => isWanted(each.Name)).OrderBy(each => each.Name, StringComparer.Ordinal)];

    /// <summary>Divides the records that the topics still have at a sink's offsets.</summary>
    private async Task<(long Read, long Unread)> CountAsync(List<TopicDescription> topics, StateView state)
    {
        var partitions = SinkChecks.PartitionsOf([.. topics], ConnectorTask.Single);
        if (partitions is []) return (0, 0);
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await admin.OffsetsAsync(partitions, OffsetSpec.CommittedEnd, ct: ct);
        return (partitions.Sum(each => NextOf(each) - starts[each].Offset.Value), partitions.Sum(each => EndOf(each) - NextOf(each)));

        long EndOf(TopicPartition each) => Math.Max(starts[each].Offset.Value, ends[each].Offset.Value);

        long NextOf(TopicPartition each) => Math.Clamp(state[SinkState.Next[each]] ?? 0, starts[each].Offset.Value, EndOf(each));
    }
}
