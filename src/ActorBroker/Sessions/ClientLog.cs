using ActorBroker.History;
using ActorBroker.Kafka.Frames;
using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Transport;
using Akka.Event;

namespace ActorBroker.Sessions;

/// <summary>What the node's log and the cluster's history say about one client.</summary>
/// <remarks>Owner: the session's actor.</remarks>
internal sealed class ClientLog(ILoggingAdapter log, IClientConnection connection, NodeServices node, SessionLogin login)
{
    /// <summary>Letters of a client's id, and of what it is refused for, that the log shows: both may hold what the client sent.</summary>
    private const int ClientIdShown = 100;
    private const int RefusalShown = 500;

    /// <summary>What the client calls itself.</summary>
    public string? ClientId { get; set; }

    /// <summary>The client for people: its address, and what it calls itself.</summary>
    private string Name => string.IsNullOrEmpty(ClientId)
        ? connection.Client
        : $"{connection.Client} ({Printable(ClientId, ClientIdShown)})";

    /// <summary>The same in a sentence of the history, where a port would say nothing.</summary>
    private string Who => string.IsNullOrEmpty(ClientId) ? $"a client at {connection.Address}" : $"client {Printable(ClientId, ClientIdShown)} at {connection.Address}";

    public void TellClosed(string why)
    {
        TellDisconnect(why);
        if (node.Limits.Closed.TryPass(out var held, connection.Address))
        {
            log.Warning("Kafka client {0}: connection closed: {1}{2}", Name, why, LogGate.More(held));
        }
    }

    /// <summary>Leaves a line about a request that was refused for good: a client that keeps its errors to itself loses everything otherwise, and
    /// nobody knows. The same is told once a minute, since clients try again, also with new connections.</summary>
    public void TellRefusal(RequestHeader header, string why)
    {
        why = Printable(why, RefusalShown);
        var kind = string.Concat(why.Where(c => !char.IsAsciiDigit(c)));    // each record that is refused has an offset and a time of its own
        node.Events?.AddOfClient(EventOf(EventKinds.Refusal, $"refused {header.Key} to {Who}", why));
        if (node.Limits.RefusedRequests.TryPass(out var held, connection.Address, header.ClientId ?? "", (connection.Address, header.ClientId, header.Key, kind)))
        {
            log.Warning("Kafka client {0}: {1} v{2} refused: {3}{4}", Name, header.Key, header.Version, why, LogGate.More(held));
        }
    }

    /// <param name="quota">Which one, with its limit.</param>
    public void TellThrottled(TimeSpan pause, string quota) =>
        node.Events?.AddOfClient(EventOf(EventKinds.Throttle, $"throttled {Who} for {EventTrail.Seconds(pause)}", $"it exceeds the quota {quota}"));

    public void TellIdle()
    {
        TellEnded("closed: idle");
        TellDisconnect($"it was idle for {EventTrail.Seconds(node.Settings.IdleTimeout)} (broker.kafka.idle-timeout)");
    }

    /// <summary>The connection has ended in a way that is nobody's fault.</summary>
    public void TellEnded(string how) => log.Debug("Kafka client {0}: connection {1}", connection.Client, how);

    private void TellDisconnect(string why) => node.Events?.AddOfClient(EventOf(EventKinds.Disconnect, $"closed the connection of {Who}", why));

    private CausalEvent EventOf(string kind, string what, string cause) => new(kind, $"node {node.Node} {what}", cause)
    {
        Client = ClientId,
        User = login.Rights.User == ClientRights.Anonymous ? null : login.Rights.User,
        Address = connection.Address,
        Nodes = [node.Node.Value],
    };

    private static string Printable(string text, int lettersMax) => string.Concat(text.Take(lettersMax).Select(letter => char.IsControl(letter) ? '?' : letter));
}
