using System.Text.Json.Serialization;

namespace ActorBroker.Client.Connectors;

/// <summary>A connector's configuration and target state.</summary>
/// <param name="Name">Up to 40 lowercase letters, digits and hyphens.</param>
/// <param name="Kind">The connector type: <c>postgres</c>, <c>sql</c>, …</param>
/// <param name="Settings">Type-specific settings. Secrets are referenced as <c>{env:NAME}</c> or <c>{file:NAME}</c>.</param>
public sealed record ConnectorDescription(string Name, string Kind, IReadOnlyDictionary<string, string> Settings)
{
    public ConnectorGoal Goal { get; init; }

    /// <summary>Changes with every update; assigned by <see cref="ConnectorCatalog"/>.</summary>
    public string Revision { get; init; } = "";

    /// <summary>
    /// Identifies the connector's stored offsets; assigned by <see cref="ConnectorCatalog"/>. If empty, the connector starts without
    /// offsets.
    /// </summary>
    public string Lineage { get; init; } = "";

    /// <summary>Omits the settings, which may be secret.</summary>
    public override string ToString() => $"{Kind} connector {Name}";
}

public enum ConnectorGoal
{
    Run,
    Pause,

    /// <summary>Remove the resources that the connector created at its source, then delete the connector.</summary>
    Delete,
}

public enum ConnectorState
{
    Starting,
    Running,

    /// <summary>The connector has pending input but has written nothing for a minute.</summary>
    Stalled,
    Paused,

    /// <summary>The connector is being restarted repeatedly, with backoff.</summary>
    Failing,
}

/// <summary>How far a connector is behind what it reads.</summary>
/// <param name="Unit">In the plural: <c>bytes</c>, <c>records</c>.</param>
/// <param name="Alarm">A condition that needs the operator's attention, or null.</param>
public sealed record ConnectorLag(long Amount, string Unit, string? Alarm = null)
{
    /// <summary>What the connector or one of its snapshots waits for, such as a lock in its database, or null. Unlike an alarm, a wait
    /// ends by itself.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Waiting { get; init; }
}

/// <summary>A connector's status, reported by its worker on every change and every ten seconds.</summary>
/// <param name="Revision">The revision of the description that this status refers to.</param>
public sealed record ConnectorStatus(string Revision, string Worker, ConnectorState State)
{
    public DateTimeOffset Time { get; init; }

    /// <summary>The lag, or null if it cannot be measured.</summary>
    public ConnectorLag? Lag { get; init; }

    /// <summary>
    /// The record count since this worker started this revision. <see cref="DeadLetters"/> and <see cref="Failures"/> cover the same
    /// period.
    /// </summary>
    public long Records { get; init; }

    public long DeadLetters { get; init; }

    public int Failures { get; init; }

    /// <summary>The number of tasks that the connector is divided into, at least 1.</summary>
    public int Tasks { get; init => field = Math.Max(value, 1); } = 1;

    /// <summary>Why it is failing, without secrets.</summary>
    public string? Error { get; init; }

    /// <summary>Null if a worker of release 1.5.0 has reported the status.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal EarlierRuns? Earlier { get; init; }

    /// <summary>The status as operators see it, whose counts include those from before each pause, restart and change of worker.</summary>
    internal ConnectorStatus WithEarlierRuns() => Earlier is not { } earlier ? this : this with
    {
        Records = Records + earlier.Records,
        DeadLetters = DeadLetters + earlier.DeadLetters,
        Failures = Failures + earlier.Failures,
        Error = Error ?? earlier.Error,
        Earlier = null,
    };
}
