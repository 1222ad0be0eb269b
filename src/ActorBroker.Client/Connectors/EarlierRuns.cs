namespace ActorBroker.Client.Connectors;

/// <summary>What a task has counted before its worker started the current revision. Each status passes it on to the next.</summary>
/// <param name="Lineage">The offsets that the counts belong to. A reset, or a new connector of the same name, counts from 0.</param>
internal sealed record EarlierRuns(string Lineage, long Records = 0, long DeadLetters = 0, int Failures = 0)
{
    /// <summary>Why the task was failing when it was paused or moved. Null once it has run again.</summary>
    public string? Error { get; init; }

    /// <param name="last">The status that the task's previous run has left.</param>
    public static EarlierRuns Of(ConnectorDescription connector, ConnectorStatus? last)
    {
        var isSameRevision = last?.Revision == connector.Revision;
        if (last is null || !(isSameRevision || last.Earlier?.Lineage == connector.Lineage)) return new(connector.Lineage);

        // Any other revision may have corrected the cause.
        var keepsError = isSameRevision || connector.Goal == ConnectorGoal.Pause;
        return new EarlierRuns(connector.Lineage).Plus(last.WithEarlierRuns()) with
        {
            Error = !keepsError ? null : last.State == ConnectorState.Failing ? last.Error : last.Earlier?.Error,
        };
    }

    public EarlierRuns Plus(ConnectorStatus status) => this with
    {
        Records = Records + status.Records,
        DeadLetters = DeadLetters + status.DeadLetters,
        Failures = Failures + status.Failures,
    };
}
