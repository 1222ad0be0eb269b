namespace ActorBroker.WebConsole.Http;

/// <summary>The times between which a request searches.</summary>
internal static class TimeInterval
{
    /// <exception cref="Refusal">They are reversed. An empty result would look as if nothing had happened then.</exception>
    public static void Check(DateTimeOffset? since, DateTimeOffset? until)
    {
        if (since > until) throw Refusal.BadRequest($"Since ({since:u}) is after Until ({until:u}). Swap them, or leave one out.");
    }
}
