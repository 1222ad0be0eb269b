using ActorBroker.Client;

namespace ActorBroker.Cli.Administration;

/// <summary>Requests whose response the caller can do without.</summary>
internal static class OptionalAnswers
{
    /// <summary>Returns the response, or null if the broker does not support the request.</summary>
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

    /// <summary>Returns the response, or null on any broker error, for callers that show partial results.</summary>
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
