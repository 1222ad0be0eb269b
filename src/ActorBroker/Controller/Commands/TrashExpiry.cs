using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;

namespace ActorBroker.Controller.Commands;

/// <summary>On the metadata leader: purges the entries and the deleted topics that have expired, or exceed the trash's limit.</summary>
internal sealed class TrashExpiry(IMetadataLeader leader, HiddenTopicManager hidden)
{
    /// <summary>Beyond this many deleted topics, the oldest leave the trash early.</summary>
    private const int DeletedMax = DeletedTopics.CountMax / 2;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private TimeSpan _nextCheck;

    private ClusterImage Image => leader.ProposedState.Image;

    public void OnTick()
    {
        var isTrashEmpty = Image.Trash.IsEmpty && Image.Hidden is null;
        if (isTrashEmpty || leader.Now < _nextCheck)
        {
            return;
        }

        _nextCheck = leader.Now + CheckInterval;
        var nowMs = RetentionTime.Of(leader.Settings.Clock).DeletionMs;
        PurgeEntries(nowMs);
        PurgeTopics(nowMs);
    }

    private void PurgeEntries(long nowMs)
    {
        var expired = Image.Trash.Values.Where(entry => entry.ExpiresAtMs <= nowMs).ToList();
        var entries = WithoutRestoreSources(expired, entry => entry.Id);
        if (entries.Count > 0)
        {
            leader.Propose([new TrashPurged([.. entries.Select(entry => entry.TopicId).Order()])]);
        }
    }

    private void PurgeTopics(long nowMs)
    {
        var topics = WithoutRestoreSources(DueTopics(nowMs), topic => topic.Name);
        if (topics.Count > 0)
        {
            hidden.Purge([.. topics.Take(HiddenTopicManager.PurgedAtOnceMax)], "it has expired, or the trash is at its limit", _ => { });
        }
    }

    /// <summary>The newest first.</summary>
    private List<TopicImage> DueTopics(long nowMs)
    {
        var (topics, partitions) = (0, 0);
        List<TopicImage> due = [];
        foreach (var topic in Image.HiddenTopics.OrderByDescending(topic => (topic.Deletion!.AtMs, topic.Id)))
        {
            (topics, partitions) = (topics + 1, partitions + topic.Partitions.Length);
            var isExcess = topics > DeletedMax || (topics > 1 && partitions > leader.Settings.PartitionsTotalMax);
            if (isExcess || topic.Deletion!.ExpiresAtMs <= nowMs) due.Add(topic);
        }

        return due;
    }

    /// <summary>An entry stays while its restore is unfinished.</summary>
    private List<T> WithoutRestoreSources<T>(List<T> due, Func<T, string> entryIdOf)
    {
        if (due.Count == 0) return due;

        var sources = Image.Topics.Values.Select(TrashEntry.RestoredInto).ToHashSet();
        return due.FindAll(each => !sources.Contains(entryIdOf(each)));
    }
}
