namespace ActorBroker.Connect;

/// <summary>Why <see cref="ConnectorEditor"/> has not made a change, or could not confirm it.</summary>
internal enum ChangeFailure
{
    /// <summary>The settings are invalid, or the connector fails with them.</summary>
    Invalid,
    Missing,

    /// <summary>The name is taken, or another client has changed the connector meanwhile.</summary>
    Conflict,

    /// <summary>The change is stored, and waits for a worker or its source.</summary>
    Pending,
}

internal sealed class ConnectorChangeException(ChangeFailure failure, string message) : Exception(message)
{
    public ChangeFailure Failure => failure;
}
