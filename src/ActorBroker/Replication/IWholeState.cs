namespace ActorBroker.Replication;

/// <summary>An event that holds an actor's complete hard state, and supersedes all earlier events.</summary>
internal interface IWholeState : IStored;
