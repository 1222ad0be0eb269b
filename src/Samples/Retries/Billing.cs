namespace ActorBroker.Samples.Retries;

/// <summary>The task that all variants share: book orders, retry a failed one after each delay, and dead-letter it after the
/// last.</summary>
/// <param name="Bootstrap">A broker's address.</param>
/// <param name="Book">Throws if an order cannot be booked now.</param>
public sealed record Billing(string Bootstrap, string Topic, string Group, IReadOnlyList<TimeSpan> Delays, Action<string> Book);
