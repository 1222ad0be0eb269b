namespace ActorBroker.Samples.Retries;

/// <summary>The task, the same for each way to do it: book orders; one that fails comes again after each of the delays, and is a dead letter after the last.</summary>
/// <param name="Bootstrap">Where a broker listens.</param>
/// <param name="Book">Throws where an order cannot be booked now.</param>
public sealed record Billing(string Bootstrap, string Topic, string Group, IReadOnlyList<TimeSpan> Delays, Action<string> Book);
