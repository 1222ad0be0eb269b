using System.Globalization;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>The engine's fetch streams: opens one for each partition at its leader, buffers the batches, and grants credit.</summary>
/// <remarks>Runs inside the engine, the actor that fetches for a consumer. Credit is the number of bytes that a stream may still deliver. A
/// link is the session with one node. Stream IDs are never reused, even across sessions, so late messages for a closed stream are
/// ignored.</remarks>
internal sealed class StreamTable(
    ClusterAccess cluster, ReadTopics topics, IsolationLevel isolation, ReadyPartitionQueue readyQueue, IActorContext context,
    ITimerScheduler timers, CancellationToken ended)
{
    private readonly Dictionary<int, AssignedPartition> _streams = [];
    private readonly Dictionary<NodeId, Link> _links = [];
    private readonly ILoggingAdapter _logging = context.GetLogger();
    private readonly IActorRef _self = context.Self;
    private int _lastStream;
    private int _lastLink;
    private bool _isRefreshDue;
    private bool _isRefreshing;
    private TimeSpan _refreshPause;

    /// <summary>Opens the partition's stream at its next offset, first refreshing metadata or opening a session if necessary.</summary>
    public void Open(AssignedPartition partition)
    {
        if (!partition.NeedsStream)
        {
            return;
        }

        var (view, topic) = (cluster.View, partition.Partition.Topic);
        topics.Bind(partition, view.IdOf(topic));
        var leader = view.IsRecreated(topic, partition.TopicId) ? NodeId.None : view.LeaderOf(partition.Partition);
        if (leader == NodeId.None || cluster.AddressOf(leader) is not { } address)    // a leader without an address is gone
        {
            RefreshSoon();
        }
        else if (LinkTo(leader, address) is { IsOpen: true } link)
        {
            partition.Stream = ++_lastStream;
            partition.Node = leader;
            _streams.Add(partition.Stream, partition);
            var credit = partition.Credit.Open(link.CreditBytesMax);
            link.Actor.Tell(
                new OpenStream(
                    partition.Stream, partition.Partition, partition.NextFetch, view.EpochOf(partition.Partition),
                    credit)
                { IsolationLevel = isolation, TopicId = partition.TopicId }, _self);
        }
    }

    /// <summary>Closes the stream, and drops buffered and late data.</summary>
    public void Close(AssignedPartition partition)
    {
        partition.Chunks.Clear();
        timers.Cancel(partition);
        if (partition.Stream != 0)
        {
            StopFetching(partition);
        }
    }

    /// <summary>Null if the stream is closed.</summary>
    public AssignedPartition? Find(int stream) => _streams.GetValueOrDefault(stream);

    /// <summary>Returns false, and closes the stream, if the batches do not continue at the requested offset.</summary>
    public bool OnBatches(AssignedPartition partition, BatchesRead read)
    {
        if (!partition.IsTopicConfirmed)
        {
            topics.Confirm(partition, cluster.View.Topics.GetValueOrDefault(partition.Partition.Topic));
        }

        partition.HighWatermark = read.HighWatermark;
        partition.Pause = TimeSpan.Zero;
        partition.Credit.Received(read.Batches.Length);
        if (!BatchRun.TryMeasure(read.Batches.Span, partition.NextFetch, out var next))
        {
            partition.Credit.Consumed(read.Batches.Length);
            StopFetching(partition);
            return false;
        }

        if (read.Batches.IsEmpty)
        {
            return true;
        }

        partition.NextFetch = next;
        partition.Chunks.AddLast(new Chunk(partition, read.Batches, next) { Aborted = read.Aborted });
        readyQueue.Offer(partition);
        if (next >= partition.End)
        {
            StopFetching(partition);
        }

        return true;
    }

    /// <summary>Returns the credit of a chunk that the application has processed.</summary>
    public void Consumed(Chunk chunk)
    {
        var partition = chunk.Of;
        partition.Credit.Consumed(chunk.Batches.Length);
        if (partition.Stream != 0 && _links.TryGetValue(partition.Node, out var link)
            && partition.Credit.TakeGrant(link.CreditBytesMax) is var grant and > 0)
        {
            Tell(partition, new GrantCredit(partition.Stream, grant));
        }
    }

    /// <summary>The node has ended the stream.</summary>
    /// <param name="willReopen">Whether to reopen it at the same offset.</param>
    public void OnEnded(AssignedPartition partition, StreamEnded ended, bool willReopen)
    {
        _streams.Remove(ended.Stream);
        (partition.Stream, partition.HighWatermark) = (0, null);
        if (!willReopen)
        {
            return;
        }

        if (SessionErrors.NeedsNewView(ended.Error))
        {
            cluster.Deprioritize(partition.Node);
            Refresh(partition.Partition.Topic);
        }
        else
        {
            partition.Pause = cluster.Settings.MetadataBackoff.After(partition.Pause);
            timers.StartSingleTimer(partition, new ReopenTick(partition), partition.Pause);
        }
    }

    public void OnLinkOpened(LinkOpened opened, IEnumerable<AssignedPartition> all)
    {
        if (_links.TryGetValue(opened.Node, out var link))
        {
            (link.IsOpen, link.CreditBytesMax, link.Pause) = (true, Math.Max(1, opened.CreditBytesMax), TimeSpan.Zero);
            link.HasWarned = false;
            OpenAll(all);
        }
    }

    public void OnLinkClosed(LinkClosed closed, IEnumerable<AssignedPartition> all)
    {
        if (!_links.TryGetValue(closed.Node, out var link))
        {
            return;
        }

        LogClosed(closed, link);
        foreach (var partition in all.Where(partition => partition.Stream != 0 && partition.Node == closed.Node).ToArray())
        {
            _streams.Remove(partition.Stream);
            (partition.Stream, partition.HighWatermark) = (0, null);    // the lag is unknown while disconnected
        }

        link.IsOpen = false;
        link.Pause = cluster.Settings.MetadataBackoff.After(link.Pause);
        link.Actor = ActorRefs.Nobody;
        timers.StartSingleTimer(closed.Node, new RelinkTick(closed.Node), link.Pause);

        // If the only node has disconnected, a metadata request would just wait for it. Refresh when it responds again.
        if (closed.Error != SessionError.None || cluster.View.Nodes.Count > 1)
        {
            Refresh(TopicsOf(all));
        }
    }

    /// <summary>The reconnect backoff has elapsed.</summary>
    public void OnRelink(RelinkTick tick, IEnumerable<AssignedPartition> all)
    {
        if (_links.TryGetValue(tick.Node, out var link) && link.Actor.IsNobody())
        {
            link.MayOpen = true;
        }

        OpenAll(all);
    }

    public void OnMetadataRefreshed(MetadataRefreshed refreshed, IEnumerable<AssignedPartition> all)
    {
        _isRefreshing = false;
        if (refreshed.Error is not null)
        {
            if (refreshed.Error is BrokerUnavailableException { WasNeverAvailable: true })
            {
                _self.Tell(refreshed.Error);
            }

            _refreshPause = cluster.Settings.MetadataBackoff.After(_refreshPause);
            timers.StartSingleTimer(new RefreshTick(), new RefreshTick(), _refreshPause);
            return;
        }

        _refreshPause = TimeSpan.Zero;
        OpenAll(all);
    }

    public void OnRefreshTick(IEnumerable<AssignedPartition> all)
    {
        _isRefreshDue = false;
        Refresh(TopicsOf(all));
    }

    public void OpenAll(IEnumerable<AssignedPartition> all)
    {
        foreach (var partition in all)
        {
            Open(partition);
        }
    }

    private static HashSet<string> TopicsOf(IEnumerable<AssignedPartition> all) =>
        all.Select(partition => partition.Partition.Topic).ToHashSet(StringComparer.Ordinal);

    private void StopFetching(AssignedPartition partition)
    {
        _streams.Remove(partition.Stream);
        Tell(partition, new CloseStream(partition.Stream));
        partition.Stream = 0;
    }

    private Link LinkTo(NodeId node, string address)
    {
        if (!_links.TryGetValue(node, out var link))
        {
            link = new Link();
            _links.Add(node, link);
        }

        if (link.Actor.IsNobody() && link.MayOpen)
        {
            (link.MayOpen, link.Address) = (false, address);
            var (route, timeout) = (cluster.RouteTo(address), cluster.Settings.ConnectTimeout);
            var name = string.Create(CultureInfo.InvariantCulture, $"node-{node}-{++_lastLink}");
            link.Actor = context.ActorOf(Props.Create(() => new ConsumerLinkActor(node, route, timeout)), name);
        }
        else if (link.IsOpen && link.Address != address)
        {
            // Another node may have the old address, and would keep the session open while it refuses every stream.
            link.IsOpen = false;
            link.Actor.Tell(new CloseSession(SessionError.None, $"the node has moved from {link.Address}"), _self);
        }

        return link;
    }

    private void Tell(AssignedPartition partition, ISessionMessage message)
    {
        if (_links.TryGetValue(partition.Node, out var link))
        {
            link.Actor.Tell(message, _self);
        }
    }

    /// <summary>Schedules a refresh after the current message, so that one request covers the topics of all waiting partitions.</summary>
    private void RefreshSoon()
    {
        if (!_isRefreshDue)
        {
            _isRefreshDue = true;
            _self.Tell(new RefreshTick(), ActorRefs.NoSender);
        }
    }

    /// <summary>Every restart of a node ends its sessions, and its partitions move on at once. So a session that merely ends is a warning
    /// only if the consumer still needs the node when the backoff has reached its maximum.</summary>
    private void LogClosed(LinkClosed closed, Link link)
    {
        var mustWarn = !link.HasWarned && (closed.Error != SessionError.None || link.Pause >= cluster.Settings.MetadataBackoff.Max);
        if (mustWarn || link.Pause == TimeSpan.Zero)
        {
            link.HasWarned |= mustWarn;
            var place = cluster.AddressOf(closed.Node) is { } address ? $" at {address}" : "";    // the view may have dropped it already
            var error = closed.Error == SessionError.None ? "" : $"{closed.Error}, ";
            _logging.Log(
                mustWarn ? LogLevel.WarningLevel : LogLevel.InfoLevel, null,
                "Consumer's session with node {0}{1} ended: {2}", closed.Node, place, error + closed.Reason);
        }
    }

    /// <summary>Refreshes metadata, one request at a time. <see cref="ClusterAccess"/> throttles the requests.</summary>
    /// <param name="names">The topics whose leaders are needed. If empty, only the nodes are refreshed.</param>
    private void Refresh(params IReadOnlyCollection<string> names)
    {
        if (!_isRefreshing && !ended.IsCancellationRequested)
        {
            _isRefreshing = true;
            cluster.RefreshAsync(names, createMissing: false, cluster.View.Number, ended)
                .PipeTo(_self, _self, _ => new MetadataRefreshed(null), error => new MetadataRefreshed(error));
        }
    }

    private sealed class Link
    {
        public IActorRef Actor { get; set; } = ActorRefs.Nobody;

        public bool IsOpen { get; set; }

        /// <summary>Where the session was opened.</summary>
        public string? Address { get; set; }

        /// <summary>False during the backoff after the session has ended.</summary>
        public bool MayOpen { get; set; } = true;

        public int CreditBytesMax { get; set; } = 1;

        public TimeSpan Pause { get; set; }

        /// <summary>Since the session was last open.</summary>
        public bool HasWarned { get; set; }
    }
}

/// <summary>Timer: open that partition's stream again.</summary>
internal sealed record ReopenTick(AssignedPartition Partition);

/// <summary>Timer: open a session with that node again, if one is needed.</summary>
internal sealed record RelinkTick(NodeId Node);

/// <summary>Timer: refresh metadata.</summary>
internal sealed record RefreshTick;

/// <summary>A metadata refresh has completed or failed.</summary>
internal sealed record MetadataRefreshed(Exception? Error);
