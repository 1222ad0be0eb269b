using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Versions;
using Akka.Actor;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The logouts of shared sessions. They are in the cluster's metadata, so they reach every node and outlast restarts.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ClusterLogouts(ConsoleHost host)
{
    /// <summary>How long the user waits for the cluster, and how long each attempt lasts.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    private IClusterMetadata Metadata => host.Node.Metadata;

    public bool Contains(ConsoleSession session) => Metadata.Current.EndedSessions.Contains(EventOf(session));

    /// <param name="end">When the session expires by itself.</param>
    /// <exception cref="Refusal">The cluster has not stored it in time. The node keeps trying.</exception>
    public async Task ShareAsync(ConsoleSession session, DateTimeOffset end)
    {
        if (!Metadata.Current.Supports(ClusterFeature.Logouts) || await TryStoreAsync(session)) return;

        _ = RetryAsync(session, end);
        throw new Refusal(
            StatusCodes.Status503ServiceUnavailable,
            "You are logged out on this node. Other nodes accept a copy of your cookie until the cluster has a metadata leader again.");
    }

    private static SessionEnded EventOf(ConsoleSession session) => new(session.User.Name, session.StartedAt.ToUnixTimeMilliseconds());

    private async Task RetryAsync(ConsoleSession session, DateTimeOffset end)
    {
        while (!host.Node.Ended.IsCompleted && host.Clock.GetUtcNow() < end && !await TryStoreAsync(session))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), host.Clock);
        }
    }

    private async Task<bool> TryStoreAsync(ConsoleSession session)
    {
        try
        {
            var command = new RetriedCommand(new LogOutSession(default, EventOf(session)), Wait);
            return await Metadata.Controller.Ask<IReply>(command, 2 * Wait) is SecurityChanged;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
