using ActorBroker.Messages;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Storage;
using Akka.Actor;

namespace ActorBroker.Partitions.Disk;

/// <summary>The actors that block on the disk for all partitions. A partition always uses the same ones, which keeps its order.</summary>
internal sealed class DiskWorkers
{
    private const string Dispatcher = "broker.io-dispatcher";

    /// <summary>The workers are siblings of the partitions' actors, so their names have a character that no topic name has.</summary>
    private const char Mark = '@';

    private readonly List<IActorRef> _flushers = [];
    private readonly List<IActorRef> _folders = [];

    public DiskWorkers(IActorContext host, int threads, NodeStorage storage, CleanerSettings cleaning)
    {
        for (var i = 0; i < threads; i++)
        {
            _flushers.Add(host.ActorOf(Props.Create(() => new FlushActor()).WithDispatcher(Dispatcher), $"flush{Mark}{i}"));
            _folders.Add(host.ActorOf(Props.Create(() => new FolderActor(storage)).WithDispatcher(Dispatcher), $"folders{Mark}{i}"));
        }

        Cleaner = host.ActorOf(Props.Create(() => new CleanerActor(cleaning)).WithDispatcher(Dispatcher), $"cleaner{Mark}0");
    }

    public IActorRef Cleaner { get; }

    public static bool IsWorker(IActorRef child) => child.Path.Name.Contains(Mark, StringComparison.Ordinal);

    public IActorRef FlusherOf(TopicPartition name) => Pick(_flushers, name);

    /// <summary>Deletes a closed log. The calling actor receives <see cref="FolderDeleted"/>.</summary>
    public void DeleteFolder(TopicPartition name) => Pick(_folders, name).Tell(new DeleteFolder(name));

    public void Measure(MeasureDisk request) => _folders[0].Forward(request);

    private static IActorRef Pick(List<IActorRef> actors, TopicPartition name) =>
        actors[(int)((uint)name.GetHashCode() % (uint)actors.Count)];
}
