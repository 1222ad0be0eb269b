using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: log a console session out on all nodes. Answered by <see cref="SecurityChanged"/> or
/// <see cref="ControllerRefused"/>.</summary>
internal sealed record LogOutSession(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Session")] SessionEnded Session) : IControllerCommand;

/// <summary>Stores logouts on the metadata leader. Each node's console enforces them.</summary>
internal static class SessionCommands
{
    public static void Execute(IMetadataLeader leadership, LogOutSession command, CommandSender sender)
    {
        if (!leadership.ProposedState.Image.Supports(ClusterFeature.Logouts))
        {
            leadership.Reply(sender, new ControllerRefused(command.Id, ControllerError.InvalidUser, ClusterFeature.Logouts.Refusal));
            return;
        }

        leadership.Propose([command.Session], isCommitted =>
            leadership.Reply(sender, isCommitted ? new SecurityChanged(command.Id) : CommandOutcomes.Unknown(command)));
    }
}
