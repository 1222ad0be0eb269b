namespace ActorBroker.Simulation.Checks;

internal enum SymptomKind
{
    /// <summary>A client misses what was acknowledged.</summary>
    Loss,

    /// <summary>A client gets a record, a version or a response that contradicts the model.</summary>
    Wrong,
    Duplicate,

    /// <summary>A client's call fails, or does not end in time.</summary>
    Stop,

    /// <summary>A healthy cluster refuses a topic or a setting, so the script does not test what it says.</summary>
    Refusal,

    /// <summary>A replica, a node or an object is not back to normal after the faults.</summary>
    Unrepaired,

    /// <summary>Replicas that are in sync have different records.</summary>
    Divergence,

    /// <summary>The broker has removed the last copy of a committed record without a recorded decision.</summary>
    Destruction,

    /// <summary>Leaders keep changing although the faults do not.</summary>
    Flapping,
    Exception,
}

/// <param name="Subject">A topic, or empty.</param>
internal sealed record Symptom(SymptomKind Kind, string Subject, string Text)
{
    /// <summary>Whether the faults were more than the cluster promises to hide.</summary>
    public bool IsBeyondBudget { get; init; }

    /// <summary>One for each record that is missing, repeated or wrong. Empty if the symptom concerns no particular records.</summary>
    public IReadOnlyList<Origin> Origins { get; init; } = [];

    /// <summary>The checks of <c>doctor</c> that report this state of a replica or a node.</summary>
    public IReadOnlyList<string> Checks { get; init; } = [];

    public override string ToString() => $"{Kind}{(Subject.Length > 0 ? " in " : "")}{Subject}: {Text}";
}
