using ActorBroker.Limits;
using Akka.Actor;
using Akka.Event;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Tells the operator what senders cannot: a beacon has no response, and exporters hide theirs. Any client can cause a refusal,
/// so only the node's own failures are warnings.</summary>
/// <remarks>Thread-safe. Each kind of line appears once a minute for a status or a topic.</remarks>
internal sealed class IngestLog(ActorSystem system, TimeProvider clock)
{
    /// <summary>The system's own log counts as Akka's, whose info lines a node omits.</summary>
    private readonly BusLogging _log = new(system.EventStream, "ingest", typeof(IngestLog), system.Settings.LogFormatter);
    private readonly LogRateLimiter _lines = new(clock, TimeSpan.FromMinutes(1), linesMax: 50);

    public void Refused(HttpContext http, int status, string message)
    {
        if (!_lines.TryPass(out _, subject: status)) return;
        _log.Info("Refused a request from {0} with {1}: {2}", HttpAuthentication.AddressOf(http), status, Printable(message));
    }

    public void Rejected(string topic, int items, string reason)
    {
        if (!_lines.TryPass(out _, subject: (nameof(Rejected), topic))) return;
        _log.Info("Rejected {0} for topic {1}, because {2}", MessageFormat.Count(items, "item"), topic, Printable(reason));
    }

    public void NotStored(string topic, string cause)
    {
        if (_lines.TryPass(out _, subject: (nameof(NotStored), topic))) _log.Warning("Cannot write to topic {0}: {1}", topic, cause);
    }

    public void Failed(Exception cause)
    {
        if (_lines.TryPass(out _, subject: cause.GetType())) _log.Error(cause, "A request failed");
    }

    private static string Printable(string text) => string.Concat(text.Select(each => char.IsControl(each) ? '?' : each));
}
