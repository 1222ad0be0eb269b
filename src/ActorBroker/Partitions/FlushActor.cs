using ActorBroker.Log;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Partitions.Repair;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>Command: fsync the files that the ticket, a log's prepared flush, covers. Answered by <see cref="Flushed"/> or
/// <see cref="FlushFailed"/>.</summary>
internal sealed record RunFlush(FlushTicket Ticket);

/// <summary>Reply: the flushed data is on the disk.</summary>
internal sealed record Flushed(FlushTicket Ticket);

/// <summary>Reply: the flush failed, so the durable state is unknown.</summary>
internal sealed record FlushFailed(FlushTicket Ticket, LogIOException Cause);

/// <summary>Command: forward a message, which thereby follows the work that was queued before it.</summary>
internal sealed record PassOn(object Message, IActorRef To);

/// <summary>Runs flushes, log maintenance and the steps of repairs, one at a time, on a dispatcher that may block.</summary>
internal sealed class FlushActor : ReceiveActor
{
    public FlushActor()
    {
        Receive<RunFlush>(command => Sender.Tell(
            Try(command.Ticket.Run) is { } cause ? new FlushFailed(command.Ticket, cause) : new Flushed(command.Ticket)));
        Receive<RunDeferredFlush>(command => Sender.Tell(new DeferredFlushEnded(command.Flush, Try(command.Flush.Run))));
        Receive<RunMaintenance>(command =>
        {
            command.Ticket.Run();
            Sender.Tell(new MaintenanceEnded(command.Ticket));
        });
        Receive<RunRepairStep>(command => Sender.Tell(new RepairStepEnded(command.Step, Try(command.Step.Run))));
        Receive<ReleaseRepair>(command => command.Repair.Dispose());
        Receive<PassOn>(command => command.To.Forward(command.Message));
    }

    private static LogIOException? Try(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (LogIOException cause)
        {
            return cause;
        }
    }
}
