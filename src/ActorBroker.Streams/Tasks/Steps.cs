namespace ActorBroker.Streams.Tasks;

/// <summary>Processes an event, and synchronously passes the results downstream.</summary>
internal delegate void Step<TKey, TValue>(in Event<TKey, TValue> next);

internal static class Steps
{
    /// <summary>A step that passes each event to all of the given steps.</summary>
    public static Step<TKey, TValue> ToAll<TKey, TValue>(Step<TKey, TValue>[] steps)
    {
        if (steps is [var only])
        {
            return only;
        }

        return (in Event<TKey, TValue> next) =>
        {
            foreach (var step in steps)
            {
                step(next);
            }
        };
    }
}
