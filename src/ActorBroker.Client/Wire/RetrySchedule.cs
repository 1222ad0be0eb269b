namespace ActorBroker.Client.Wire;

/// <summary>The pauses between one request's attempts, and when it gives up on a cluster that has never responded.</summary>
internal sealed class RetrySchedule(BackoffSettings backoff, FirstContact firstContact)
{
    private TimeSpan _pause;

    /// <summary>Returns the pause before the next attempt, or null if no broker has ever responded and that attempt would start after the
    /// timeout for reaching the first one.</summary>
    /// <param name="elapsed">The time since the request began.</param>
    /// <param name="areAllUnreachable">Whether the last attempts reached no broker at any address.</param>
    public TimeSpan? Next(TimeSpan elapsed, bool areAllUnreachable)
    {
        _pause = backoff.After(_pause);
        return areAllUnreachable && firstContact.IsGivenUp(elapsed + _pause) ? null : _pause;
    }
}
