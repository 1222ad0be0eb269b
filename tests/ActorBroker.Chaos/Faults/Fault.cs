namespace ActorBroker.Chaos.Faults;

/// <summary>A temporary fault injected into nodes.</summary>
/// <param name="What">The description for the report.</param>
/// <param name="EndAsync">The nodes serve again when it has ended.</param>
internal sealed record Fault(string What, TimeSpan Time, Func<Task> BeginAsync, Func<Task> EndAsync);
