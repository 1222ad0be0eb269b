namespace ActorBroker.Replication;

/// <summary>An event that says all there is to know of an actor's hard state: those before it are forgotten.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IWholeState : IStored;
