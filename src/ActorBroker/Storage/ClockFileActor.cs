using ActorBroker.Log;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Storage;

/// <summary>Reply to a <see cref="ClockState"/> that was sent to <see cref="ClockFileActor"/>.</summary>
internal sealed record ClockSaved;

/// <summary>Writes the <see cref="ClockFile"/>, so that a slow disk does not delay the comparison of clocks.</summary>
internal sealed class ClockFileActor : ReceiveActor
{
    public ClockFileActor(NodeStorage storage)
    {
        var log = Context.GetLogger();
        Receive<ClockState>(state =>
        {
            try
            {
                ClockFile.Write(storage.Files, storage.DataFolder, state);
            }
            catch (LogIOException cause)
            {
                // An older time only makes the next start more cautious.
                log.Warning("Could not write {0}, and will try again: {1}", ClockFile.Name, cause.Message);
            }

            Sender.Tell(new ClockSaved());
        });
    }
}
