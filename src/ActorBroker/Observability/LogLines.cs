using System.Globalization;
using Akka.Event;

namespace ActorBroker.Observability;

/// <summary>Writes the log to standard output in a readable format:
/// <code>2026-01-31T12:00:00.123Z INFO  controller  Node 1 leads the metadata, epoch 1</code></summary>
/// <remarks>Named by <c>akka.stdout-logger-class</c>. Continuation lines are indented, so that a client cannot forge a log line.</remarks>
internal class LogLines : MinimalLogger
{
    protected override void Log(object message)
    {
        if (message is LogEvent logEvent && Filter.ShouldTryKeepMessage(logEvent, out _))
        {
#pragma warning disable RS0030 // the log goes to standard output
            Console.WriteLine(Format(logEvent));
#pragma warning restore RS0030
        }
    }

    internal static string Format(LogEvent logEvent)
    {
        var text = Text(logEvent.Message);
        if (logEvent.Cause is { } cause)
        {
            // For I/O and TLS errors the message is enough: a stack trace does not help an operator.
            var detail = cause is IOException or UnauthorizedAccessException or TimeoutException or System.Net.Sockets.SocketException
                ? cause.Message
                : cause.GetBaseException() is System.Security.Authentication.AuthenticationException refused ? refused.Message
                : cause.ToString();
            text += text.Contains(detail, StringComparison.Ordinal) ? "" : $"\n{detail}";
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{logEvent.Timestamp:yyyy-MM-ddTHH:mm:ss.fffZ} {Level(logEvent.LogLevel()),-5} {Source(logEvent.LogSource),-10}  "
                + $"{text.ReplaceLineEndings("\n    ")}");
    }

    protected static string Text(object message)
    {
        try
        {
            return message.ToString() ?? "";
        }
        catch (FormatException) when (message is LogMessage unformatted)
        {
            return $"{unformatted.Format} {unformatted.Unformatted()}";
        }
    }

    private static string Level(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => "DEBUG",
        LogLevel.InfoLevel => "INFO",
        LogLevel.WarningLevel => "WARN",
        _ => "ERROR",
    };

    /// <summary>The component name: <c>akka.tcp://ActorBroker@host:port/user/broker/controller/flush</c> becomes
    /// <c>controller</c>.</summary>
    private static string Source(string source) => source.Split('/') switch
    {
        [_, "", _, "user", "broker", var part, ..] => part,
        [_, "", _, "user", ['$', ..], ..] => "client",    // the node's own consumers, producers and connectors have no names
        [_, "", _, _, var part, ..] => part,
        [var system] when system.StartsWith("ActorSystem(", StringComparison.Ordinal) => "node",
        _ => source.Split(' ')[0].Split('.')[^1],
    };
}
