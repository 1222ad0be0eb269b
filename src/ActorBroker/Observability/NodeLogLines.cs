using System.Text.RegularExpressions;
using ActorBroker.Limits;
using Akka.Event;

namespace ActorBroker.Observability;

/// <summary>A node's log for operators. It omits Akka's info messages, and its warnings about unreachable nodes (<c>ClusterWatchActor</c>
/// reports them once), connections closed at shutdown, and a port in use (the start fails with a clearer error). With <c>akka.loglevel =
/// DEBUG</c> nothing is omitted.</summary>
internal sealed partial class NodeLogLines : LogLines
{
    /// <summary>Akka's error for bytes that it cannot read, which <c>IncompatiblePeerActor</c> reports with their origin.</summary>
    internal const string UndecodableMessage = "Error while decoding incoming Akka PDU";

    /// <summary>Rate-limits transport errors, which any host that reaches the Akka port can cause.</summary>
    private readonly LogRateLimiter _transportErrors = new(TimeProvider.System, TimeSpan.FromMinutes(1), linesMax: 5);
    private volatile bool _isDebugging;

    protected override void Log(object message)
    {
        // Debug events arrive only if the log level is DEBUG.
        _isDebugging |= message is Debug;
        if (_isDebugging || message is not LogEvent logEvent
            || (IsForOperators(logEvent) && (!IsTransportError(logEvent) || _transportErrors.TryPass(out _))))
        {
            base.Log(message);
        }
    }

    private static bool IsTransportError(LogEvent logEvent) =>
        logEvent.LogClass.Namespace?.StartsWith(
            logEvent.Cause is null ? "Akka.Remote.Transport" : "Akka.Remote", StringComparison.Ordinal) == true;

    internal static bool IsForOperators(LogEvent logEvent) =>
        logEvent.LogClass.Namespace is not { } name || !name.StartsWith("Akka", StringComparison.Ordinal)
        || (logEvent.LogLevel() > LogLevel.InfoLevel && Text(logEvent.Message) is var text && !ExpectedClusterWarning().IsMatch(text)
            && !text.Contains(UndecodableMessage, StringComparison.Ordinal));

    [GeneratedRegex(
        """
        ^(AssociationError|Tried\ to\ associate|Association\ with\ remote\ system)\b.*(refused|[Dd]isassociated|timed\ out|unreachable\ host|No\ route|has\ quarantined|Association\ failed\ with\ [^\ ]+\]\ \[\]$|reset\ by\ peer|Channel\ is\ closed)
        | ^Tried\ to\ associate.*(NullReference|InvalidCast)Exception.*AssociateInternal    # Akka looks into a connection that has ended at once, with TLS and without
        | ^TLS\ handshake\ failed\ .*(Channel\ is\ closed|reset\ by\ peer|Failed\ to\ write|Broken\ pipe)
        | ^Rejected\ incoming\ connection    # which the line before it tells of, with the reason
        | ^Failed\ to\ bind | ^Remoting\ error:\ \[Startup\ failed | ^Disassociated | irrecoverably\ failed | has\ quarantined\ this\ system
        | Marking\ node\(s\)\ as\ UNREACHABLE | ^Detected\ unreachable | ^Couldn't\ join\ seed\ nodes | ^heartbeat\ interval\ is\ growing
        | ^Received\ gossip\ where\ this\ member\ has\ been\ downed
        | ^No\ response\ from\ remote\b    # a connection that is silent, before or after its handshake, is replaced
        | ^Unable\ to\ (ADD|REMOVE)\ channel | ^Half-close\ failed
        """,
        RegexOptions.Singleline | RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex ExpectedClusterWarning();
}
