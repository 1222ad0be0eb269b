using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>The state of one run of a <see cref="ClusterLink"/>. All that must survive a restart is part of its status, the key-value
/// entries that the caller stores after each refresh. "There" is the source cluster, and "here" the target.</summary>
internal sealed class LinkRun(
    BrokerAdmin source, BrokerAdmin target, LinkOptions options, IReadOnlyDictionary<string, string> previous, CancellationToken ct)
    : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(ct);
    private readonly RecordCopier _copier = new(source, target);
    private readonly TopicSync _topics = new(source, target, options);
    private readonly GroupSync _groups = new(source, target, options, previous);
    private readonly CompactionAudit _audit = new(source, target, previous);
    private readonly SkippedOffsets _skipped = new(target.Options.Clock, previous);

    /// <summary>The entries about groups, ACLs and quotas.</summary>
    private Dictionary<string, string> _groupAndAccessEntries =
        AccessSync.StateIn(previous).Concat(ClusterLink.EntriesOf(previous, LinkEntries.GroupOffsets)).ToDictionary();

    private Task<Dictionary<string, string>>? _syncing;
    private bool _areTopicsStable;
    private volatile bool _hasAnnounced;

    public bool IsBehind => _copier.Partitions.Values.Any(partition => !partition.HasCaughtUp);

    /// <summary>Whether a refresh should not wait for the link's interval.</summary>
    public bool NeedsRefresh => !_areTopicsStable || _copier.NeedsRefresh || _audit.HasResults
        || (_syncing is { IsCompleted: true } && _hasAnnounced);

    /// <returns>The status.</returns>
    public async Task<Dictionary<string, string>> RefreshAsync(ClusterSnapshot there, ClusterSnapshot here)
    {
        await _audit.TakeResultsAsync(here);
        Dictionary<string, TopicProgress> topics = [];
        foreach (var name in there.Topics.Keys.Union(here.Topics.Keys.Where(name => here.Topics[name].IsLinkedBy(options.Name))))
        {
            var progress = await _topics.SyncAsync(
                there.Topics.GetValueOrDefault(name), here.Topics.GetValueOrDefault(name), here.Cluster, _end.Token);
            topics[name] = progress.State == LinkState.Copying && _audit.ProblemOf(name) is { } problem
                ? new(LinkState.Stopped, Detail: problem)
                : progress;
        }

        string[] copied = [.. topics.Keys.Where(name => topics[name].State == LinkState.Copying)];
        await _copier.AssignAsync(copied, there, here);
        _areTopicsStable = !topics.Values.Any(topic => topic.State is LinkState.Starting or LinkState.Retrying);
        foreach (var copy in copied.Select(name => here.Topics[name]))
        {
            LinkedPartition[] partitions = [.. there.Topics[copy.Name].Partitions.Select(name => _copier.Partitions[name])];
            var progress = topics[copy.Name].With(partitions);
            progress = _skipped.UpdateProgress(copy, partitions, progress);
            topics[copy.Name] = partitions[0].SourceTopic.IsCompacted ? _audit.UpdateProgress(copy, partitions, progress) : progress;
        }

        _audit.StartChecks(_end.Token);
        if (_syncing is { IsCompleted: true })
        {
            (_groupAndAccessEntries, _syncing) = (await _syncing, null);
        }

        return new(_groupAndAccessEntries.Concat(_audit.Entries).Concat(_skipped.EntriesFor(here))
            .Concat(topics.Select(topic => TopicProgress.All[topic.Key].With(topic.Value)))
            .Append(LinkEntries.Records.With(_copier.CopiedRecords)));
    }

    /// <summary>Copies offsets, ACLs and quotas in the background: an unavailable group coordinator must not keep record copying from
    /// following a leader change. This work starts only after the status is stored, because the status lists the ACLs and quotas that the
    /// link is about to create.</summary>
    public void OnStatusStored()
    {
        if (_syncing is null && _copier.Partitions.Count > 0)
        {
            var ends = _copier.Partitions.Values.Where(each => each.Copied >= 0 && each.Problem is null);
            _syncing = SyncGroupsAndAccessAsync(
                ends.ToDictionary(each => each.Name, each => each.Copied), _groupAndAccessEntries, _end.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _end.Cancel();
        await Task.WhenAny(Task.WhenAll(_syncing ?? Task.CompletedTask, _audit.Running));
        await _copier.DisposeAsync();
        _end.Dispose();
    }

    private async Task<Dictionary<string, string>> SyncGroupsAndAccessAsync(
        Dictionary<TopicPartition, long> ends, Dictionary<string, string> before, CancellationToken end)
    {
        var groups = (await OrFailureAsync(LinkEntries.Groups, SyncGroupsAsync())).Concat(_groups.Entries);
        if (!options.CopiesAccess)
        {
            return new(groups.Concat(AccessSync.StateIn(before)));
        }

        var access = new AccessSync(source, target) { Announces = true };
        var acls = await OrFailureAsync(LinkEntries.Acls, access.SyncAclsAsync(before, end));
        var quotas = await OrFailureAsync(LinkEntries.Quotas, access.SyncQuotasAsync(before, end));
        _hasAnnounced = access.HasAnnounced;
        return new(groups.Concat(acls).Concat(quotas).Append(AccessSync.Format));

        async Task<Dictionary<string, string>> SyncGroupsAsync() => (await _groups.SyncAsync(ends, end))
            .ToDictionary(group => LinkEntries.Groups[group.Key].Name, group => ClusterLink.NotCopied + group.Value.Message);

        async Task<Dictionary<string, string>> OrFailureAsync(StateFamily<string?> family, Task<Dictionary<string, string>> syncing)
        {
            try
            {
                return await syncing;
            }
            catch (BrokerException failure)
            {
                return new(ClusterLink.EntriesOf(before, family)) { [family["*"].Name] = ClusterLink.NotCopied + failure.Message };
            }
        }
    }
}
