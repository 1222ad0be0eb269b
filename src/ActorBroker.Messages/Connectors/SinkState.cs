using System.Globalization;
using static ActorBroker.Messages.Connectors.StateLifetime;

namespace ActorBroker.Messages.Connectors;

/// <summary>Why a sink's copy may differ from its topic. The names are stored.</summary>
internal enum SinkLoss
{
    /// <summary>A change event became a dead letter.</summary>
    Rejected,

    /// <summary>The target was dropped, replaced or restored. Only this loss keeps its topics stopped.</summary>
    Replaced,

    /// <summary>The target has lost a column or some keys.</summary>
    Damaged,

    /// <summary>The log has lost records that the target has.</summary>
    Ahead,

    /// <summary>Another topic overwrites the target's rows.</summary>
    Shared,

    /// <summary>Keys have moved to other partitions, and the target orders their records by offset.</summary>
    Moved,

    /// <summary>Records were deleted before they were read, alone or with their topic. That stops the topic, and cannot be accepted,
    /// so it becomes a known loss only with the reset that skips them.</summary>
    Skipped,
}

/// <summary>The entries of every sink. All its tasks share them, and each writes those of its partitions.</summary>
internal static class SinkState
{
    /// <summary>The task count that wrote the state. No source has this entry.</summary>
    public static readonly StateEntry<long?> Tasks = new("tasks", StateFormat.Number, UntilReset);

    /// <summary>The sink began under release 1.0, whose output it has to continue.</summary>
    public static readonly StateEntry<bool> IsOfFirstRelease = new("created by 1.0", StateFormat.Flag, UntilReset);

    /// <summary>A hash of the address with which the sink last started. It is too short to reveal a password.</summary>
    public static readonly StateEntry<string?> Server = new("server", StateFormat.Text, UntilReset);

    /// <summary>By topic, the ID of the one that the offsets refer to.</summary>
    public static readonly StateFamily<string?> TopicIds = new("topic ", StateFormat.Text, UntilReset);

    /// <summary>The offset to read next.</summary>
    public static readonly StateFamily<TopicPartition, long?> Next = new("", KeyFormat.Partition, StateFormat.Number, UntilReset);

    /// <summary>The end of the batch in flight, for a sink that needs exactly the same batch again after a failure.</summary>
    public static readonly StateFamily<TopicPartition, long?> InFlight = new("writing ", KeyFormat.Partition, StateFormat.Number);

    /// <summary>The timestamp of the last truncate event.</summary>
    public static readonly StateFamily<TopicPartition, long?> TruncatedAt =
        new("truncated ", KeyFormat.Partition, StateFormat.Number, UntilReset);

    /// <summary>The alarms about a stopped target and about rows that have waited too long, and the waits that precede each.</summary>
    public static readonly StateFamily<TopicPartition, string?> Stops = Reports("stopped "), OverdueRows = Reports("checked "),
        BusyTargets = Reports("busy "), WaitingRows = Reports("waits ");

    /// <summary>The description of each known loss, and of each that only a reset will make one.</summary>
    public static readonly StateFamily<(SinkLoss Cause, TopicPartition Partition), string?> Losses = LossesAfter("alarm "),
        PendingLosses = LossesAfter("pending-alarm ");

    /// <summary>The notes that say which targets a partition with a loss had before a reset, until the sink has looked at them.</summary>
    public static readonly StateFamily<TopicPartition, string?> EarlierTargets = new(
        "reset ",
        KeyFormat.Of<TopicPartition>(
            text => text.Split(' ') is [var number, var topic] ? KeyFormat.ParsePartition($"{topic}-{number}") : null,
            partition => $"{partition.Partition} {partition.Topic}"),
        StateFormat.Text,
        UntilDeletion);

    /// <summary>The state that a kind of sink keeps for itself. It declares those entries without this prefix.</summary>
    public static readonly StateFamily<string?> Notes = new("note ", StateFormat.Text, UntilReset);

    /// <summary>The notes about what a partition has written to a target. After a restore, new records reuse those offsets.</summary>
    private static readonly PlaceFamily<string?> TargetNotes = NotesOfTargets(StateFormat.Text);

    /// <summary>Declares notes that a restore ends, by partition and target.</summary>
    public static PlaceFamily<T> NotesOfTargets<T>(StateFormat<T> format, string suffix = "") =>
        new("", " in ", format, suffix: suffix);

    /// <summary>The entry that stores a note.</summary>
    public static StateEntry<T> NoteOf<T>(StateEntry<T> note) => Notes[note.Name].As(note.Format);

    /// <summary>The sink continues where its topics now end, if that is before its offsets.</summary>
    /// <param name="ends">By the name of each restored partition; null if it is unknown.</param>
    public static StoredState AfterRestore(StoredState state, IReadOnlyDictionary<string, long?> ends)
    {
        var changes = state.EndedByRestore(
            Tasks, IsOfFirstRelease, Server, TopicIds, Next, InFlight, TruncatedAt, Stops, OverdueRows, BusyTargets, WaitingRows, Losses,
            PendingLosses, EarlierTargets, Notes);

        // A custom sink's note can look like one of a target, so it must also name a partition that exists.
        foreach (var note in state.KeysOf(Notes))
        {
            if (TargetNotes.TryParse(note, out var of) && ends.ContainsKey($"{of.Partition}")) changes[Notes[note]] = null;
        }

        foreach (var (partition, next) in state.EntriesOf(Next))
        {
            if (ends.GetValueOrDefault($"{partition}") is { } end && end < next) changes[Next[partition]] = end;
        }

        return state.With(changes);
    }

    private static StateFamily<TopicPartition, string?> Reports(string prefix) =>
        new(prefix, KeyFormat.Partition, StateFormat.Text, UntilReset);

    private static StateFamily<(SinkLoss Cause, TopicPartition Partition), string?> LossesAfter(string prefix) => new(
        prefix,
        KeyFormat.Of(ParseLoss, loss => $"{loss.Cause.ToString().ToLowerInvariant()}-{loss.Partition.Partition} {loss.Partition.Topic}"),
        StateFormat.Text,
        UntilDeletion);

    /// <param name="text">Like <c>damaged-3 orders</c>.</param>
    private static (SinkLoss Cause, TopicPartition Partition)? ParseLoss(string text) =>
        text.Split(' ') is [var kind, var topic] && kind.Split('-') is [var word, var digits]
        && Enum.TryParse<SinkLoss>(word, ignoreCase: true, out var cause)
        && int.TryParse(digits, CultureInfo.InvariantCulture, out var number)
            ? (cause, new(topic, number))
            : null;
}
