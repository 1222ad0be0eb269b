using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Undo;

/// <summary>Asks the metadata leader to purge the oldest hidden topics when this node's disk is short of space. The node destroys nothing
/// on its own decision, so without a metadata leader its disk fills, and it refuses producers.</summary>
internal sealed class PurgeRequesterActor : ReceiveActor
{
    /// <summary>While producers are still accepted, a purge must free at least this share of the shortage. Otherwise a disk that something
    /// else has filled would cost every deleted topic at once, for nothing.</summary>
    private const double UsefulShareMin = 0.1;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly NodeId _self;
    private readonly NodeStorage _storage;
    private readonly IClusterMetadata _metadata;
    private readonly HiddenReplicas _replicas;

    /// <summary>The reply comes when the space is free. Asking again before that would purge more than is needed.</summary>
    private long? _askedAt;

    public PurgeRequesterActor(NodeId self, NodeStorage storage, IClusterMetadata metadata, PartitionDirectory directory)
    {
        (_self, _storage, _metadata, _replicas) = (self, storage, metadata, new HiddenReplicas(directory, storage));
        Receive<SpaceWanted>(OnSpaceWanted);
        Receive<IReply>(_ => _askedAt = null);
    }

    private void OnSpaceWanted(SpaceWanted wanted)
    {
        var image = _metadata.Current;
        if (image.Hidden is null || (_askedAt is { } since && _storage.Clock.GetElapsedTime(since) < Timeout))
        {
            return;
        }

        if (Choose(image, MeasureShortage(wanted)) is [var oldest, ..] topics)
        {
            _log.Warning(
                "The disk is short of space, so this node asks to purge {0} from the trash early, beginning with {1}",
                MessageFormat.Count(topics.Count, "deleted topic"), oldest.Name);
            var purge = new PurgeTopics(default, [.. topics.Select(topic => topic.Id)], $"node {_self} is short of disk space");
            _metadata.Controller.Tell(new RetriedCommand(purge, Timeout), Self);
            _askedAt = _storage.Clock.GetTimestamp();
        }
    }

    /// <summary>The message may have waited in the mailbox while a purge freed the space.</summary>
    private long MeasureShortage(SpaceWanted wanted)
    {
        try
        {
            return wanted.FreeBytes - _storage.Files.MeasureDisk(_storage.DataFolder).Usable;
        }
        catch (LogIOException)
        {
            return 0;
        }
    }

    private List<TopicImage> Choose(ClusterImage image, long shortage)
    {
        var sources = image.Topics.Values.Select(TrashEntry.RestoredInto).ToHashSet();
        List<TopicImage> chosen = [];
        var freed = 0L;
        var oldestFirst = image.HiddenTopics.OrderBy(each => (each.Deletion!.AtMs, each.Id));
        foreach (var topic in oldestFirst.Where(each => !sources.Contains(each.Name)))
        {
            if (freed >= shortage || chosen.Count == HiddenTopicManager.PurgedAtOnceMax) break;
            if (_replicas.SizesOf(topic).Sum(size => size.Bytes) is > 0 and var bytes)
            {
                chosen.Add(topic);
                freed += bytes;
            }
        }

        var isUseful = freed >= shortage * UsefulShareMin || chosen.Count == HiddenTopicManager.PurgedAtOnceMax;
        return isUseful || _storage.Space.Pressure != DiskPressure.None ? chosen : [];
    }
}
