namespace ActorBroker.Connect.Tests.Aging;

/// <summary>A topic, and the truth about it. Each event and each version of a row has a value of its own in one field.</summary>
/// <param name="ReadAsync">Gives the values from the database, or those that were sent.</param>
internal sealed record Feed(string Topic, string Field, bool HasRows, Func<Task<IEnumerable<string>>> ReadAsync);
