namespace ActorBroker.Client.Connectors;

/// <summary>What a connector is to do.</summary>
/// <param name="Name">Up to 40 small letters, digits and hyphens.</param>
/// <param name="Kind">As workers know it: <c>postgres</c>, <c>sql</c>, …</param>
/// <param name="Settings">Those of its kind. Secrets are named, as <c>{env:NAME}</c> or <c>{file:NAME}</c>.</param>
public sealed record ConnectorDescription(string Name, string Kind, IReadOnlyDictionary<string, string> Settings)
{
    public ConnectorGoal Goal { get; init; }

    /// <summary>Another one with each change; given by <see cref="ConnectorCatalog"/>.</summary>
    public string Revision { get; init; } = "";

    /// <summary>Names its positions; given by <see cref="ConnectorCatalog"/>. Empty: it is to begin without any.</summary>
    public string Lineage { get; init; } = "";

    /// <summary>Without settings, which may be secret.</summary>
    public override string ToString() => $"{Kind} connector {Name}";
}

public enum ConnectorGoal
{
    Run,
    Pause,

    /// <summary>Take away what it has set up at its source, then forget it.</summary>
    Delete,
}

public enum ConnectorState
{
    Starting,
    Running,

    /// <summary>Something waits for it, and it has written nothing for a minute.</summary>
    Stalled,
    Paused,

    /// <summary>It is started again and again, with pauses.</summary>
    Failing,
}

/// <summary>How far a connector is behind what it reads.</summary>
/// <param name="Unit">In the plural: <c>bytes</c>, <c>records</c>.</param>
/// <param name="Alarm">What somebody should see to; null: nothing.</param>
public sealed record ConnectorLag(long Amount, string Unit, string? Alarm = null);

/// <summary>What a worker says of a connector: when it changes, and every ten seconds.</summary>
/// <param name="Revision">Of the description that this is about.</param>
public sealed record ConnectorStatus(string Revision, string Worker, ConnectorState State)
{
    public DateTimeOffset Time { get; init; }

    /// <summary>Null: it cannot be measured.</summary>
    public ConnectorLag? Lag { get; init; }

    /// <summary>Since this worker has this revision, as <see cref="DeadLetters"/> and <see cref="Failures"/>.</summary>
    public long Records { get; init; }

    public long DeadLetters { get; init; }

    public int Failures { get; init; }

    /// <summary>Why it is failing, without secrets.</summary>
    public string? Error { get; init; }
}
