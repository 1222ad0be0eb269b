namespace ActorBroker.Sessions;

/// <summary>Tells a session that its connection has data or has closed.</summary>
internal sealed record Readable
{
    public static readonly Readable Instance = new();
}

/// <summary>Tells a session that a send has completed or failed.</summary>
internal sealed record Sent
{
    public static readonly Sent Instance = new();
}
