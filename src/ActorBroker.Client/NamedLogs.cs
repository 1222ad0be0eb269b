using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client;

internal static class NamedLogs
{
    /// <summary>A log with a name of our choice. With <c>Logging.GetLogger</c>, its events would count as Akka's own, which the host's
    /// log shows only at the debug level.</summary>
    public static ILoggingAdapter NamedLog(this ActorSystem system, string name) =>
        new BusLogging(system.EventStream, name, typeof(BrokerClient), system.Settings.LogFormatter);
}
