using System.Collections.Immutable;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>Bounds how much of something is under way, in all and for one user. Who finds no room is refused, and does not wait.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="what">In the plural.</param>
internal sealed class Turns(string what, int max, int userMax)
{
    private ImmutableList<Turn> _taken = [];

    /// <param name="user">Null: somebody who may take all.</param>
    /// <returns>To be disposed of when the work is done.</returns>
    /// <exception cref="Refusal">There is no room.</exception>
    public IDisposable Take(string? user)
    {
        var turn = new Turn(this, user);
        return ImmutableInterlocked.Update(ref _taken, taken => HasRoom(taken, user) ? taken.Add(turn) : taken)
            ? turn
            : throw new Refusal(StatusCodes.Status429TooManyRequests, $"The node takes {max} {what} at a time, and {userMax} of one user. Try again in a moment.");
    }

    private bool HasRoom(ImmutableList<Turn> taken, string? user) => taken.Count < max && (user is null || taken.Count(each => each.User == user) < userMax);

    private sealed class Turn(Turns of, string? user) : IDisposable
    {
        public string? User => user;

        public void Dispose() => ImmutableInterlocked.Update(ref of._taken, taken => taken.Remove(this));
    }
}
