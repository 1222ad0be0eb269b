using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Undo;

/// <summary>Runs the <see cref="TrashReader"/> and the <see cref="TrashCleaner"/> in turn on the I/O dispatcher, so that the cleaner
/// changes no file during a read.</summary>
internal sealed class TrashActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CollectDelay = TimeSpan.FromSeconds(1), CollectInterval = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly TrashReader _reader;
    private readonly TrashCleaner _cleaner;

    public TrashActor(
        NodeId self, NodeStorage storage, PublishedImage image, PartitionDirectory directory, TopicSettings defaults,
        DiskSpaceSettings space)
    {
        _reader = new TrashReader(self, storage, image, directory, space);
        _cleaner = new TrashCleaner(self, storage, image, defaults, _log);
        Receive<MeasureTrash>(request => Sender.Tell(_reader.Measure(request), ActorRefs.NoSender));
        Receive<ServeTrash>(request => { _ = ServeAsync(request, Sender); });
        Receive<EraseCopies>(request =>
        {
            _reader.ForgetPositions();
            Sender.Tell(_cleaner.Erase(request), ActorRefs.NoSender);
        });
        Receive<CollectTick>(_ => _cleaner.Collect());
        Receive<TrashChanged>(_ =>
        {
            if (!Timers.IsTimerActive(nameof(TrashChanged))) Timers.StartSingleTimer(nameof(TrashChanged), new CollectTick(), CollectDelay);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        NodeId self, NodeStorage storage, PublishedImage image, PartitionDirectory directory, TopicSettings defaults,
        DiskSpaceSettings space) =>
        Akka.Actor.Props.Create(() => new TrashActor(self, storage, image, directory, defaults, space))
            .WithDispatcher("broker.io-dispatcher");

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(CollectTick), new CollectTick(), CollectInterval);

    private async Task ServeAsync(ServeTrash request, IActorRef client)
    {
        try
        {
            client.Tell(request.Action == TrashNames.Purge ? Purge(request) : await _reader.ServeAsync(request), ActorRefs.NoSender);
        }
        catch (Exception cause)
        {
            if (cause is not (LogIOException or ObjectStoreException)) _log.Error(cause, "A request for the trash has failed");
            var isTransient = cause is ObjectStoreException { Error: ObjectStoreError.Unavailable };
            client.Tell(new TrashServed(request.Id, null, cause.Message, isTransient), ActorRefs.NoSender);
        }
    }

    private TrashServed Purge(ServeTrash request)
    {
        _cleaner.Purge(request.Entry.EntryId);
        return new(request.Id, new());
    }

    private sealed record CollectTick : IDeadLetterSuppression;
}
