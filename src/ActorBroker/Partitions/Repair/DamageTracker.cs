using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Repair;

/// <summary>Tracks each damaged range of a replica from its discovery to its end, and reports it: to the node's log, to its
/// <see cref="DamageRegistry"/>, and to those who asked for a repair.</summary>
/// <remarks>Owner: <see cref="ReplicaRepair"/>.</remarks>
internal sealed class DamageTracker(PartitionContext context, ILoggingAdapter logger, IActorRef self)
{
    private const int WaitersMax = 16, UnreportedLossesMax = 1024;

    private readonly SortedDictionary<Offset, DamageEntry> _entries = [];
    private readonly List<Waiter> _waiters = [];

    /// <summary>The operator's command reaches the replicas in turn, and is told of what happened before: losses that came through the
    /// log, and unrepairable ranges that a retry has ended, perhaps by copying another replica's gap.</summary>
    private readonly List<DamageEvent> _unreportedLosses = [];

    public IReadOnlyCollection<DamageEntry> Entries => _entries.Values;

    public bool IsFull => _waiters.Count >= WaitersMax;

    private DamageRegistry Registry => context.Storage.Damage;

    /// <summary>Updates the tracked ranges to match the log's current list of damaged ranges.</summary>
    /// <param name="inRepair">The range that is being repaired. It stays tracked, because it leaves the log's list before its repair is
    /// durable.</param>
    public void Update(IReadOnlyList<DamagedRange> ranges, DamageEntry? inRepair)
    {
        var listed = ranges.Select(range => range.From).ToHashSet();
        foreach (var gone in _entries.Values.Where(entry => entry != inRepair && !listed.Contains(entry.Range.From)).ToArray())
        {
            if (ranges.Any(range => range.Overlaps(gone.Range.From, gone.Range.End)))
            {
                Close(gone, []);    // a range with other bounds has replaced it
            }
            else
            {
                OnRepaired(gone, "it reads correctly again, or has left the log");
            }
        }

        foreach (var range in ranges)
        {
            if (_entries.TryGetValue(range.From, out var known))
            {
                known.Range = range;
                continue;
            }

            _entries.Add(range.From, new DamageEntry(range));
            logger.Warning("{0}: {1} are damaged, and are not served until they are repaired", context.Name, range);
            Registry.Set(new OpenDamage(context.TopicId, context.Name, range, IsUnrepairable: false, ""));
            Registry.Report(new DamageEvent(DamageEventKind.Found, context.Name, range, range.Reason));
        }
    }

    /// <summary>Replies once each range has been attempted with at least this policy.</summary>
    /// <param name="known">Outcomes that the reply lists first.</param>
    public void Await(RequestId id, IActorRef client, LossPolicy loss, DamageEvent[] known)
    {
        _waiters.Add(new Waiter(id, client, loss, [.. _entries.Values]));
        _waiters[^1].Outcomes.AddRange(loss == LossPolicy.Keep ? known : [.. known, .. _unreportedLosses]);
        _unreportedLosses.RemoveAll(_ => loss != LossPolicy.Keep);
        NotifyWaiters(entry: null, [], LossPolicy.Keep);
    }

    /// <summary>The strongest policy that a waiting request has for a range.</summary>
    public LossPolicy PolicyFor(DamageEntry entry) =>
        _waiters.Where(waiter => waiter.Pending.Contains(entry)).Select(waiter => waiter.Loss).DefaultIfEmpty().Max();

    public bool IsAwaited(DamageEntry entry) => _waiters.Exists(waiter => waiter.Pending.Contains(entry));

    public void OnRepaired(DamageEntry entry, string how)
    {
        logger.Info("{0}: offsets {1}..{2} are repaired: {3}", context.Name, entry.Range.From, entry.Range.End + -1, how);
        Close(entry, [new DamageEvent(DamageEventKind.Repaired, context.Name, entry.Range, how)]);
    }

    public void OnLossAccepted(DamageEntry entry, IReadOnlyList<(Offset From, Offset End)> lost)
    {
        foreach (var (from, end) in lost)
        {
            logger.Error("{0}: the records at offsets {1}..{2} are lost, as an operator has accepted", context.Name, from, end + -1);
        }

        Close(entry, [.. lost.Select(part => new DamageEvent(
            DamageEventKind.LossAccepted, context.Name, entry.Range with { From = part.From, End = part.End }, "no copy was left"))]);
    }

    /// <param name="loss">The policy of the attempt.</param>
    public void OnFailed(DamageEntry entry, string problem, bool isUnrepairable, LossPolicy loss)
    {
        var outcome = new DamageEvent(DamageEventKind.Unrepairable, context.Name, entry.Range, problem);
        Registry.Set(new OpenDamage(context.TopicId, context.Name, entry.Range, isUnrepairable, problem));
        if (isUnrepairable && !entry.WasUnrepairable)
        {
            logger.Error(
                "{0}: {1} cannot be repaired: {2}. Reads of these offsets fail. {3} up their records with "
                + "`actorbroker topics repair {4} --partition {5} --accept-loss`",
                context.Name, entry.Range, problem, entry.Range.WasInSharedLog ? "Give" : "Restore the file and restart the node, or give",
                context.TopicForCommands, context.Name.Partition);
            Registry.Report(outcome);
        }
        else if (!isUnrepairable && entry.Failures == DamageEntry.UnloggedFailuresMax)
        {
            logger.Warning("{0}: {1} are not repaired yet, will retry: {2}", context.Name, entry.Range, problem);
        }

        entry.WasUnrepairable |= isUnrepairable;
        NotifyWaiters(entry, [outcome], loss);
    }

    /// <summary>Forgets all ranges when the log is closed. A reopened log discovers its damage again.</summary>
    public void Clear()
    {
        foreach (var entry in _entries.Values)
        {
            Registry.Remove(context.TopicId, context.Name, entry.Range);
        }

        _waiters.ForEach(waiter => waiter.Client.Tell(new FetchRefused(waiter.Id, FetchError.NotLeader, Offset.None, Offset.None), self));
        _entries.Clear();
        _waiters.Clear();
    }

    private void Close(DamageEntry entry, DamageEvent[] outcomes)
    {
        _entries.Remove(entry.Range.From);
        Registry.Remove(context.TopicId, context.Name, entry.Range);
        Array.ForEach(outcomes, Registry.Report);
        if (!IsAwaited(entry) && _unreportedLosses.Count < UnreportedLossesMax)
        {
            _unreportedLosses.AddRange(outcomes.Where(each => each.Kind == DamageEventKind.LossAccepted || entry.WasUnrepairable));
        }

        NotifyWaiters(entry, outcomes, LossPolicy.Force);
    }

    private void NotifyWaiters(DamageEntry? entry, DamageEvent[] outcomes, LossPolicy loss)
    {
        foreach (var waiter in _waiters.ToArray())
        {
            if (entry is not null && waiter.Loss <= loss && waiter.Pending.Remove(entry))
            {
                waiter.Outcomes.AddRange(outcomes);
            }

            if (waiter.Pending.Count == 0)
            {
                _waiters.Remove(waiter);
                waiter.Client.Tell(DamageRepaired.Of(waiter.Id, waiter.Outcomes), self);
            }
        }
    }

    private sealed class Waiter(RequestId id, IActorRef client, LossPolicy loss, HashSet<DamageEntry> pending)
    {
        public RequestId Id => id;

        public IActorRef Client => client;

        public LossPolicy Loss => loss;

        public HashSet<DamageEntry> Pending => pending;

        public List<DamageEvent> Outcomes { get; } = [];
    }
}

/// <summary>A damaged range, and the state of its retries.</summary>
internal sealed class DamageEntry(DamagedRange range)
{
    /// <summary>Failures that are not logged, because the peers of a node that has just started are not connected yet.</summary>
    public const int UnloggedFailuresMax = 5;

    public DamagedRange Range { get; set; } = range;

    public int Failures { get; set; }

    /// <summary>The clock's timestamp of the last failure; null if an attempt is due at once.</summary>
    public long? FailedAt { get; set; }

    public bool WasUnrepairable { get; set; }
}
