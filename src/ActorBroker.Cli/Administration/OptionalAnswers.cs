using ActorBroker.Client;

namespace ActorBroker.Cli.Administration;

/// <summary>Requests whose response the caller can do without.</summary>
internal static class OptionalAnswers
{
    /// <summary>The answer; null where the broker does not know the question.</summary>
    public static async Task<T?> IfServedAsync<T>(this Task<T> answer)
        where T : class
    {
        try
        {
            return await answer;
        }
        catch (BrokerException missing) when (missing.Error == SessionError.UnsupportedVersion)
        {
            return null;
        }
    }

    /// <summary>The answer; null where there is none, for who shows what can be known.</summary>
    public static async Task<T?> OrNothingAsync<T>(this Task<T> answer)
        where T : class?
    {
        try
        {
            return await answer;
        }
        catch (BrokerException)
        {
            return default;
        }
    }
}
