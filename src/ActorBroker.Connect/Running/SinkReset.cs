using System.Globalization;
using System.Text.Json;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Carries a sink's losses over a reset of its offsets, and ends those whose targets were emptied. A replay alone repairs nothing
/// that the topic no longer has, such as a delete.</summary>
/// <remarks>Until the sink has looked at its targets, <c>reset 3 orders</c> has the part of its earlier state that says which they were.
/// </remarks>
internal static class SinkReset
{
    /// <summary>Begins the entries of a sink's state that <see cref="SinkConnector.HasRowsAsync"/> gets.</summary>
    public const string IndexPrefix = "index ";

    private const string KeyWord = "reset";

    /// <returns>The offsets with which a connector begins after a reset. Empty unless it is a sink with a loss.</returns>
    public static Dictionary<string, string> Inherit(IReadOnlyDictionary<string, string> offsets)
    {
        Dictionary<string, string> inherited = [];
        var sinkState = SinkRun.SinkStateOf(offsets);
        foreach (var (name, text) in offsets)
        {
            if (SinkLosses.Parse(name) is not var (cause, partition)) continue;

            // The reset lets a stopped topic continue.
            inherited[SinkLosses.NameOf(cause == SinkLoss.Replaced ? SinkLoss.Damaged : cause, partition)] = text;
            var (entry, routes) = ($"{KeyWord} {partition.Partition} {partition.Topic}", SinkInput.RoutesKeyOf(partition));
            inherited[entry] = offsets.GetValueOrDefault(entry) ?? JsonSerializer.Serialize(
                sinkState.Where(note => note.Key == routes || note.Key.StartsWith(IndexPrefix, StringComparison.Ordinal)).ToDictionary());

            // Offsets without a task count would pass for those of release 1.0.
            inherited[ConnectorTask.Setting] = $"{ConnectorTask.CountIn(offsets)}";
        }

        return inherited;
    }

    /// <summary>Call it before the task writes. Other tasks may be writing already, so only the rows of its own partitions count.</summary>
    /// <param name="hasRows">See <see cref="SinkConnector.HasRowsAsync"/>.</param>
    public static async Task ReviewAsync(
        SinkOffsets offsets, ConnectorTask task, Transforms transforms,
        Func<string, TopicPartition, Dictionary<string, string>, Task<bool>> hasRows)
    {
        foreach (var (name, json) in offsets.All)
        {
            if (name.Split(' ') is not [KeyWord, var number, var topic]) continue;
            var partition = new TopicPartition(topic, int.Parse(number, CultureInfo.InvariantCulture));
            if (!task.Owns(partition)) continue;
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
}
