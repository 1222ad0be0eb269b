using ActorBroker.Limits;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary><see cref="Turns"/> as requests take them.</summary>
internal static class TurnTaking
{
    /// <inheritdoc cref="Turns.TryTake"/>
    /// <returns>To be disposed of when the work is done.</returns>
    /// <exception cref="Refusal">There is no room.</exception>
    public static IDisposable Take(this Turns turns, string? user) => turns.TryTake(user) ?? throw new Refusal(StatusCodes.Status429TooManyRequests, turns.Refusal);
}
