namespace ActorBroker.MultiNode.Links;

/// <summary>A fault of the link from one node to another. As with any TCP connection, data that arrives is intact and in order.</summary>
/// <param name="IsHeld">Nothing arrives, not even the end of a connection, until the fault is over.</param>
/// <param name="IsCut">Connections are reset; new ones as soon as their initiator is known.</param>
/// <param name="Delay">The added latency. At most 1 MB per connection is in flight.</param>
/// <param name="Loss">Probability, below 1, that a piece of up to 64 KB is lost. TCP sends it again: the connection stalls for
/// 200 ms.</param>
/// <param name="BytesPerSecond">For all connections together; 0: no limit.</param>
internal sealed record LinkFault(
    bool IsHeld = false, bool IsCut = false, TimeSpan Delay = default, double Loss = 0, long BytesPerSecond = 0)
{
    public static readonly LinkFault None = new();
    public static readonly LinkFault Blackhole = new(IsHeld: true);
    public static readonly LinkFault Cut = new(IsCut: true);
}

/// <summary>The direction of a fault, as seen from the first of the two nodes.</summary>
internal enum FaultDirection
{
    Send,
    Receive,
    Both,
}
