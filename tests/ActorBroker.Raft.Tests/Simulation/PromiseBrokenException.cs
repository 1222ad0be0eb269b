namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>A simulation violated one of Raft's guarantees.</summary>
public sealed class PromiseBrokenException : Exception
{
    public PromiseBrokenException(string message)
        : base(message)
    {
    }

    public PromiseBrokenException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
