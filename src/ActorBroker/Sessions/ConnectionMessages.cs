namespace ActorBroker.Sessions;

/// <summary>To a session, from its connection: bytes have come, or the end.</summary>
internal sealed record Readable
{
    public static readonly Readable Instance = new();
}

/// <summary>To a session, from its connection: what it was sending is gone, or cannot be sent.</summary>
internal sealed record Sent
{
    public static readonly Sent Instance = new();
}
