using Akka.Actor;

namespace ActorBroker.Client.Producing;

/// <summary>The engine's part of transactions: lets a batch be sent only in an open transaction, with the coordinator's current epoch, to a partition that was added to it.</summary>
/// <remarks>Runs inside the engine actor.</remarks>
/// <param name="drop">Fails all that is not acknowledged.</param>
/// <param name="pump">Sends what may be sent to a partition.</param>
internal sealed class TransactionGate(
    ProducerTransactions transactions,
    IReadOnlyCollection<NodeLink> links,
    IReadOnlyList<PartitionLane> lanes,
    Action<Exception> drop,
    Action<PartitionLane> pump,
    IActorRef self)
{
    private readonly HashSet<PartitionLane> _joined = [];
    private readonly List<PartitionLane> _joining = [];    // not requested yet
    private ProducerIdentity? _identity;
    private CloseTransaction? _closing;
    private bool _isOpen;
    private bool _isAsking;

    /// <returns>The producer id.</returns>
    public long Begin(BeginTransaction begin)
    {
        drop(ProducerTransactions.NoneIsOpen());
        if (begin.Identity != _identity)
        {
            _identity = begin.Identity;
            foreach (var lane in lanes)
            {
                Number(lane);
            }
        }

        _joined.Clear();
        _joining.Clear();
        _isOpen = true;
        begin.Done.TrySetResult();
        return begin.Identity.Id;
    }

    /// <summary>Restarts the partition's sequence numbers with the current producer ID and epoch.</summary>
    public void Number(PartitionLane lane)
    {
        if (_identity is not null)
        {
            lane.Queue.Renumber(_identity);
        }
    }

    /// <summary>If this returns false, the partition is pumped again once it may send.</summary>
    public bool MaySend(PartitionLane lane, NodeLink link)
    {
        if (!_isOpen)
        {
            return false;
        }

        transactions.Reach();
        if (link.Joins || _joined.Contains(lane))
        {
            return true;
        }

        if (!_joining.Contains(lane))
        {
            _joining.Add(lane);
            AskToJoin();
        }

        return false;
    }

    public void Joined(PartitionsJoined joined)
    {
        _isAsking = false;
        CheckQuiet();
        if (!_isOpen || joined.Identity != _identity)
        {
            return;
        }

        if (joined.Error is not null)
        {
            Fail(joined.Error);
            return;
        }

        _joined.UnionWith(joined.Lanes);
        foreach (var lane in joined.Lanes)
        {
            pump(lane);
        }

        AskToJoin();
    }

    /// <summary>Returns the fencing exception if the error means that the producer is fenced, otherwise null.</summary>
    public ProducerFencedException? Fenced(ProduceException error) => transactions.Fenced(error);

    /// <summary>Fails the transaction and its other records, because one record was not written.</summary>
    public void Fail(Exception error)
    {
        if (_isOpen)
        {
            _isOpen = false;
            drop(transactions.Fail(error));
        }
    }

    public void Close(CloseTransaction close)
    {
        _isOpen = false;
        drop(close.Why);
        _closing = close;
        CheckQuiet();
    }

    /// <summary>Completes a pending close once no write is in flight. Without an epoch bump per transaction, a late write would join the next one.</summary>
    public void CheckQuiet()
    {
        if (_closing is { } closing && !_isAsking && links.All(link => link.Joins || link.Unanswered.Count == 0))
        {
            _closing = null;
            closing.Done.TrySetResult();
        }
    }

    /// <summary>Adds all waiting partitions in one request, because a coordinator handles one at a time.</summary>
    private void AskToJoin()
    {
        if (_isAsking || _joining.Count == 0)
        {
            return;
        }

        _isAsking = true;
        var (identity, asked) = (_identity!, _joining.ToArray());
        _joining.Clear();
        transactions.JoinAsync(identity, [.. asked.Select(lane => lane.Partition)]).PipeTo(
            self, self, () => new PartitionsJoined(identity, asked, null), error => new PartitionsJoined(identity, asked, error));
    }
}
