using ActorBroker.Messages;

namespace ActorBroker.Connect.Running;

/// <summary>Carries a sink's losses over a reset of its offsets, and ends those whose targets were emptied. A replay alone repairs nothing
/// that the topic no longer has, such as a delete.</summary>
/// <remarks>The <see cref="LossCopies"/> have each loss, and its partition's <see cref="SinkState.EarlierTargets"/>. After a reset, the
/// offsets have that entry too, until the sink has looked at those targets.</remarks>
internal static class SinkReset
{
    /// <summary>By name, the ID of each index that was written. <see cref="SinkConnector.HasRowsAsync"/> gets these notes.</summary>
    public static readonly StateFamily<string?> Indexes = new("index ", StateFormat.Text, StateLifetime.UntilReset);

    private static readonly StateFamily<(SinkLoss Cause, TopicPartition Partition), string?>[] AllLosses =
        [SinkState.Losses, SinkState.PendingLosses];

    public static bool IsLoss(string name) => Array.Exists(AllLosses, losses => losses.Declares(name));

    /// <returns>Null unless the entry is one of the <see cref="LossCopies"/>.</returns>
    public static TopicPartition? PartitionOf(string name)
    {
        if (SinkState.Losses.TryParse(name, out var loss) || SinkState.PendingLosses.TryParse(name, out loss)) return loss.Partition;
        return SinkState.EarlierTargets.TryParse(name, out var partition) ? partition : null;
    }

    /// <summary>The entries that must outlast these offsets.</summary>
    public static Dictionary<string, string> CopiesOf(StateView state, Func<string, bool> isWantedLoss)
    {
        Dictionary<string, string> texts = [];
        var (copies, notes) = (new StateEditor(texts), SinkOffsets.NotesOf(state));
        string[] indexes = [.. notes.Keys.Where(Indexes.Declares)];
        foreach (var (name, text) in state.Texts.Where(each => IsLoss(each.Key) && isWantedLoss(each.Key)))
        {
            var partition = PartitionOf(name)!.Value;
            var targets = indexes.Append(SinkInput.Routes[partition].Name).Where(notes.ContainsKey);
            texts[name] = text;
            copies[TargetsOf(partition)] = state[TargetsOf(partition)] ?? targets.ToDictionary(note => note, note => notes[note]);
        }

        return texts;
    }

    /// <summary>Adds the entries with which a sink begins after a reset.</summary>
    public static void Inherit(StateView copies, StateView state, StateChanges changes)
    {
        foreach (var losses in AllLosses)
        {
            foreach (var ((cause, partition), text) in copies.EntriesOf(losses).Where(each => !state.Has(losses[each.Key])))
            {
                // The reset lets a stopped topic continue.
                changes[SinkState.Losses[(cause == SinkLoss.Replaced ? SinkLoss.Damaged : cause, partition)]] = text;
                changes[TargetsOf(partition)] = copies[TargetsOf(partition)] ?? [];
            }
        }
    }

    /// <summary>Call it before the task writes. Other tasks may be writing already, so only the rows of its own partitions count.</summary>
    /// <param name="hasRows">See <see cref="SinkConnector.HasRowsAsync"/>.</param>
    public static async Task ReviewAsync(
        SinkOffsets offsets, ConnectorTask task, Transforms transforms, Func<string, TopicPartition, StateEditor, Task<bool>> hasRows)
    {
        var state = offsets.All;
        foreach (var partition in state.KeysOf(SinkState.EarlierTargets).Where(task.Owns))
        {
            var earlier = new StateEditor(state[TargetsOf(partition)]!);
            HashSet<string> filled = [];
            foreach (var target in transforms.RoutesByField ? earlier[SinkInput.Routes[partition]] : [transforms.Route(partition.Topic)])
            {
                if (await hasRows(target, partition, earlier)) filled.Add(target);
            }

            offsets.Deferred[TargetsOf(partition)] = null;
            if (filled.Count == 0)
            {
                foreach (var cause in Enum.GetValues<SinkLoss>()) offsets.Deferred[SinkState.Losses[(cause, partition)]] = null;
            }
            else if (transforms.RoutesByField)
            {
                // The truncate or the next reset that ends the loss must know these targets.
                offsets.Deferred[SinkState.NoteOf(SinkInput.Routes[partition])] = filled;
            }
        }
    }

    private static StateEntry<Dictionary<string, string>?> TargetsOf(TopicPartition partition) =>
        SinkState.EarlierTargets[partition].As(StateJson.Of<Dictionary<string, string>>());
}
