using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Membership;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole;

/// <summary>The console of a node that is not ready. A node that loses its majority restarts, and stays in this state until the majority
/// is back, which is when the operator needs the console most.</summary>
/// <remarks>Such a node cannot authenticate, so it tells only the numbers of nodes.</remarks>
internal static class StartingConsole
{
    private static readonly StaticPages Pages = new();

    /// <summary>The application shows why its requests are refused, and repeats them.</summary>
    public static Task ShowPageAsync(HttpContext context) => Pages.ServeAsync(context);

    /// <summary>The response to every request of the API.</summary>
    /// <param name="peers">Null before the node looks for them.</param>
    public static Refusal RefusalOf(AbsentPeers? peers) => peers?.Find() is [_, ..] absent
        ? new Refusal(
            StatusCodes.Status503ServiceUnavailable,
            $"Node {peers.Self} has no contact with {MessageFormat.Nodes(absent)}, and serves nothing without a majority of its cluster. "
                + NodeDefinitions.NoMetadataLeader.Remedy)
        : Refusal.NotReady();
}
