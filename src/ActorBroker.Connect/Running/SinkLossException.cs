namespace ActorBroker.Connect.Running;

/// <summary>As the inner exception of a sink's failure, says that its target has lost data. See <see cref="SinkLosses"/>.</summary>
/// <param name="describesTarget">Selects the entries of the sink's state that the loss makes obsolete. Without them, the sink can continue
/// once the operator has accepted the loss.</param>
internal sealed class SinkLossException(SinkLoss cause, Func<string, bool>? describesTarget = null) : RebuildException
{
    /// <summary>False if a check has found damage beside which the target can still be written. A batch is then delivered again,
    /// so the loss must make the entry obsolete by which it was found.</summary>
    public bool Stops { get; init; } = true;

    /// <summary>The target has no rows, which is no loss if <see cref="DeletedRows"/> explains it.</summary>
    public bool IsEmptied { get; init; }

    public SinkLoss Cause => cause;

    public bool Invalidates(string note) => describesTarget?.Invoke(note) == true;
}
