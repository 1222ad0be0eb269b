namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>A simulation violated one of Raft's guarantees.</summary>
public sealed class GuaranteeViolatedException : Exception
{
    public GuaranteeViolatedException(string message)
        : base(message)
    {
    }

    public GuaranteeViolatedException(string message, Exception inner)
        : base(message, inner)
    {
    }
}
