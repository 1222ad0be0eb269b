namespace ActorBroker.Streams.Windows;

/// <summary>The functions that aggregate a window's events.</summary>
/// <param name="First">Creates the state from the first event.</param>
/// <param name="Add">Adds an event to the state.</param>
/// <param name="State">The state's serde.</param>
internal sealed record Aggregator<TValue, TState>(Func<TValue, TState> First, Func<TState, TValue, TState> Add, Serde<TState> State)
{
    public byte[] Write(TState result) => State.Write(result) ?? throw new InvalidOperationException("the result of a window is null");
}
