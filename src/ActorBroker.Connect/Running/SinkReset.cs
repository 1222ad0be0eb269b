using System.Globalization;
using System.Text.Json;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Carries a sink's losses over a reset of its offsets, and ends those whose targets were emptied. A replay alone repairs nothing
/// that the topic no longer has, such as a delete.</summary>
/// <remarks>The <see cref="LossCopies"/> have each loss, and in <c>reset 3 orders</c> the part of the sink's state that says which targets
/// the partition had. After a reset, the offsets have that entry too, until the sink has looked at those targets.</remarks>
internal static class SinkReset
{
    /// <summary>Begins the entries of a sink's state that <see cref="SinkConnector.HasRowsAsync"/> gets.</summary>
    public const string IndexPrefix = "index ";

    private const string KeyWord = "reset";

    /// <returns>Null unless the entry is one of the <see cref="LossCopies"/>.</returns>
    public static TopicPartition? PartitionOf(string name) => SinkLosses.Parse(name)?.Partition ?? Parse(name);

    /// <summary>The entries that must outlast these offsets.</summary>
    public static Dictionary<string, string> CopiesOf(IReadOnlyDictionary<string, string> offsets, Func<string, bool> isWantedLoss)
    {
        Dictionary<string, string> copies = [];
        var sinkState = SinkRun.SinkStateOf(offsets);
        string[] indexes = [.. sinkState.Keys.Where(note => note.StartsWith(IndexPrefix, StringComparison.Ordinal))];
        foreach (var (name, text) in offsets)
        {
            if (SinkLosses.Parse(name) is not (_, var partition) || !isWantedLoss(name)) continue;
            copies[name] = text;
            copies[NameOf(partition)] = offsets.GetValueOrDefault(NameOf(partition)) ?? JsonSerializer.Serialize(indexes
                .Append(SinkInput.RoutesKeyOf(partition)).Where(sinkState.ContainsKey).ToDictionary(note => note, note => sinkState[note]));
        }

        return copies;
    }

    /// <summary>The offsets with which a sink begins after a reset.</summary>
    public static IEnumerable<(string Name, string Value)> Inherit(
        Dictionary<string, string> copies, IReadOnlyDictionary<string, string> offsets)
    {
        foreach (var (name, text) in copies)
        {
            if (SinkLosses.Parse(name) is not var (cause, partition) || offsets.ContainsKey(name)) continue;

            // The reset lets a stopped topic continue.
            yield return (SinkLosses.NameOf(cause == SinkLoss.Replaced ? SinkLoss.Damaged : cause, partition), text);
            yield return (NameOf(partition), copies.GetValueOrDefault(NameOf(partition), "{}"));
        }
    }

    /// <summary>Call it before the task writes. Other tasks may be writing already, so only the rows of its own partitions count.</summary>
    /// <param name="hasRows">See <see cref="SinkConnector.HasRowsAsync"/>.</param>
    public static async Task ReviewAsync(
        SinkOffsets offsets, ConnectorTask task, Transforms transforms,
        Func<string, TopicPartition, Dictionary<string, string>, Task<bool>> hasRows)
    {
        foreach (var (name, json) in offsets.All)
        {
            if (Parse(name) is not { Topic: var topic } partition || !task.Owns(partition)) continue;
            var earlier = JsonSerializer.Deserialize<Dictionary<string, string>>(json)!;
            List<string> filled = [];
            foreach (var target in transforms.RoutesByField ? SinkInput.RoutesOf(partition, earlier) : [transforms.Route(topic)])
            {
                if (await hasRows(target, partition, earlier)) filled.Add(target);
            }

            offsets.Deferred[name] = null;
            if (filled is [])
            {
                foreach (var cause in Enum.GetValues<SinkLoss>()) offsets.Deferred[SinkLosses.NameOf(cause, partition)] = null;
            }
            else if (transforms.RoutesByField)
            {
                // The truncate or the next reset that ends the loss must know these targets.
                offsets.Deferred[SinkOffsets.SinkStatePrefix + SinkInput.RoutesKeyOf(partition)] = JsonSerializer.Serialize(filled);
            }
        }
    }

    private static string NameOf(TopicPartition partition) => $"{KeyWord} {partition.Partition} {partition.Topic}";

    private static TopicPartition? Parse(string name) =>
        name.Split(' ') is [KeyWord, var number, var topic] ? new(topic, int.Parse(number, CultureInfo.InvariantCulture)) : null;
}
