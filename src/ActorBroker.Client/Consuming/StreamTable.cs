using System.Globalization;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>The engine's streams: opens one for each partition at its leader, takes what comes, gives credit back.</summary>
/// <remarks>Runs inside the engine actor. A stream's number is never used twice, in no session: what comes for an old one finds nobody.</remarks>
internal sealed class StreamTable(
    ClusterAccess cluster, IsolationLevel isolation, TurnQueue turns, IActorContext context, ITimerScheduler timers, CancellationToken ended)
{
    private readonly Dictionary<int, AssignedPartition> _streams = [];
    private readonly Dictionary<NodeId, Link> _links = [];
    private readonly ILoggingAdapter _logging = context.GetLogger();
    private readonly IActorRef _self = context.Self;
    private int _lastStream;
    private int _lastLink;
    private bool _isRenewalDue;
    private bool _isRenewing;
    private TimeSpan _renewalPause;

    /// <summary>Opens the partition's stream at its next offset, or sees to it that this can be done.</summary>
    public void Open(AssignedPartition partition)
    {
        if (partition.IsGone || partition.IsFaulted || partition.Stream != 0 || partition.NextFetch == Offset.None || partition.NextFetch >= partition.End)
        {
            return;
        }

        var view = cluster.View;
        var leader = view.LeaderOf(partition.Partition);
        if (leader == NodeId.None || cluster.AddressOf(leader) is not { } address)    // the second: it is gone, and others lead now
        {
            RenewSoon();
        }
        else if (LinkTo(leader, address) is { IsOpen: true } link)
        {
            partition.Stream = ++_lastStream;
            partition.Node = leader;
            _streams.Add(partition.Stream, partition);
            var credit = partition.Credit.Open(link.CreditBytesMax);
            link.Actor.Tell(new OpenStream(partition.Stream, partition.Partition, partition.NextFetch, view.EpochOf(partition.Partition), credit) { IsolationLevel = isolation }, _self);
        }
    }

    /// <summary>What still comes is dropped.</summary>
    public void Close(AssignedPartition partition)
    {
        partition.Chunks.Clear();
        timers.Cancel(partition);
        if (partition.Stream != 0)
        {
            StopFetching(partition);
        }
    }

    /// <summary>Null when nobody waits for that.</summary>
    public AssignedPartition? Find(int stream) => _streams.GetValueOrDefault(stream);

    /// <summary>False when the bytes are not what was asked for; the stream is closed then.</summary>
    public bool OnBatches(AssignedPartition partition, BatchesRead read)
    {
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
        turns.Offer(partition);
        if (next >= partition.End)
        {
            StopFetching(partition);
        }

        return true;
    }

    /// <summary>The application is through with it.</summary>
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
    /// <param name="willReopen">At the same offset, when that may help.</param>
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
            cluster.Doubt(partition.Node);
            Renew(partition.Partition.Topic);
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
            OpenAll(all);
        }
    }

    public void OnLinkClosed(LinkClosed closed, IEnumerable<AssignedPartition> all)
    {
        if (!_links.TryGetValue(closed.Node, out var link))
        {
            return;
        }

        if (link.Pause == TimeSpan.Zero)   // what follows are attempts to come back
        {
            var place = cluster.AddressOf(closed.Node) is { } address ? $" at {address}" : "";    // the view may have dropped it already
            _logging.Warning("Consumer's session with node {0}{1} is over: {2}{3}", closed.Node, place, closed.Error == SessionError.None ? "" : $"{closed.Error}, ", closed.Reason);
        }

        foreach (var partition in all.Where(partition => partition.Stream != 0 && partition.Node == closed.Node).ToArray())
        {
            _streams.Remove(partition.Stream);
            (partition.Stream, partition.HighWatermark) = (0, null);    // nobody says how far it goes by now
        }

        link.IsOpen = false;
        link.Pause = cluster.Settings.MetadataBackoff.After(link.Pause);
        link.Actor = ActorRefs.Nobody;
        timers.StartSingleTimer(closed.Node, new RelinkTick(closed.Node), link.Pause);

        // A node that has just gone cannot say who leads now, and who asks it waits; it is asked when it is back, or stays away.
        if (closed.Error != SessionError.None || cluster.View.Nodes.Count > 1)
        {
            Renew(TopicsOf(all));
        }
    }

    /// <summary>The pause after a session's end is over.</summary>
    public void OnRelink(RelinkTick tick, IEnumerable<AssignedPartition> all)
    {
        if (_links.TryGetValue(tick.Node, out var link) && link.Actor.IsNobody())
        {
            link.MayOpen = true;
        }

        OpenAll(all);
    }

    public void OnViewRenewed(ViewRenewed renewed, IEnumerable<AssignedPartition> all)
    {
        _isRenewing = false;
        if (renewed.Error is not null)
        {
            if (renewed.Error is BrokerUnavailableException { WasNeverAvailable: true })
            {
                _self.Tell(renewed.Error);
            }

            _renewalPause = cluster.Settings.MetadataBackoff.After(_renewalPause);
            timers.StartSingleTimer(new RenewTick(), new RenewTick(), _renewalPause);
            return;
        }

        _renewalPause = TimeSpan.Zero;
        OpenAll(all);
    }

    public void OnRenewTick(IEnumerable<AssignedPartition> all)
    {
        _isRenewalDue = false;
        Renew(TopicsOf(all));
    }

    public void OpenAll(IEnumerable<AssignedPartition> all)
    {
        foreach (var partition in all)
        {
            Open(partition);
        }
    }

    private static HashSet<string> TopicsOf(IEnumerable<AssignedPartition> all) => all.Select(partition => partition.Partition.Topic).ToHashSet(StringComparer.Ordinal);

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
            var (way, timeout) = (cluster.WayTo(address), cluster.Settings.ConnectTimeout);
            var name = string.Create(CultureInfo.InvariantCulture, $"node-{node}-{++_lastLink}");
            link.Actor = context.ActorOf(Props.Create(() => new ConsumerLinkActor(node, way, timeout)), name);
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

    /// <summary>When all that are to be opened now have been looked at: their topics are asked for together.</summary>
    private void RenewSoon()
    {
        if (!_isRenewalDue)
        {
            _isRenewalDue = true;
            _self.Tell(new RenewTick(), ActorRefs.NoSender);
        }
    }

    /// <summary>Asks for a newer view; one question at a time, which the cluster access paces.</summary>
    /// <param name="topics">Whose leaders are to be known: without, only the nodes are.</param>
    private void Renew(params IReadOnlyCollection<string> topics)
    {
        if (!_isRenewing && !ended.IsCancellationRequested)
        {
            _isRenewing = true;
            cluster.RefreshAsync(topics, createMissing: false, cluster.View.Number, ended)
                .PipeTo(_self, _self, _ => new ViewRenewed(null), error => new ViewRenewed(error));
        }
    }

    private sealed class Link
    {
        public IActorRef Actor { get; set; } = ActorRefs.Nobody;

        public bool IsOpen { get; set; }

        /// <summary>Where the session was opened.</summary>
        public string? Address { get; set; }

        /// <summary>False during the pause after an end.</summary>
        public bool MayOpen { get; set; } = true;

        public int CreditBytesMax { get; set; } = 1;

        public TimeSpan Pause { get; set; }
    }
}

/// <summary>Timer: open that partition's stream again.</summary>
internal sealed record ReopenTick(AssignedPartition Partition);

/// <summary>Timer: open a session with that node again, if one is needed.</summary>
internal sealed record RelinkTick(NodeId Node);

/// <summary>Timer: try again to renew the view.</summary>
internal sealed record RenewTick;

/// <summary>The view of the cluster is newer, or could not be renewed.</summary>
internal sealed record ViewRenewed(Exception? Error);
