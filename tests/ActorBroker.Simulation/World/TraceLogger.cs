using Akka.Event;

namespace ActorBroker.Simulation.World;

/// <summary>Writes a machine's log to the trace. It runs synchronously, because a logger actor would block the start of the actor
/// system.</summary>
internal sealed class TraceLogger : MinimalLogger
{
    private readonly Machine _machine = Machine.Starting;

    protected override void Log(object message)
    {
        if (_machine.IsUp && message is LogEvent line)
        {
            var text = $"{line.LogLevel()} {line.LogSource}: {line.Message}";
            _machine.World.AddTrace(_machine.Name, text, line.Cause);
            _machine.World.Coverage.OnLogLine(text);
            if (IsBug(line.Cause)) _machine.World.ReportBug($"{_machine.Name} logs {text}: {line.Cause}");
        }
    }

    /// <summary>No fault explains these, and the restart of the actor hides them from clients.</summary>
    private static bool IsBug(Exception? failure) => failure is not null && (IsBug(failure.InnerException)
        || failure is InvariantException or NullReferenceException or InvalidCastException or IndexOutOfRangeException
            or ArgumentOutOfRangeException or KeyNotFoundException);
}
