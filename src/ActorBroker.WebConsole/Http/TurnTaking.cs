using ActorBroker.Limits;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Takes a permit from <see cref="Turns"/> for a request, or rejects the request.</summary>
internal static class TurnTaking
{
    /// <inheritdoc cref="Turns.TryTake"/>
    /// <returns>To be disposed of when the work is done.</returns>
    /// <exception cref="Refusal">The concurrency limit is reached.</exception>
    public static IDisposable Take(this Turns turns, string? user) => turns.TryTake(user) ?? throw new Refusal(StatusCodes.Status429TooManyRequests, turns.Refusal);
}
