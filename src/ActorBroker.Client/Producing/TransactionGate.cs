using Akka.Actor;

namespace ActorBroker.Client.Producing;

/// <summary>The engine's part of transactions: lets a batch be sent only in an open transaction, with the coordinator's current epoch, to a
/// partition that was added to it.</summary>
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
    private readonly HashSet<PartitionLane> _added = [];
    private readonly List<PartitionLane> _toAdd = [];    // not requested yet
    private ProducerIdentity? _identity;
    private CloseTransaction? _closing;
    private bool _isOpen;
    private bool _isAdding;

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

        _added.Clear();
        _toAdd.Clear();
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

        transactions.MarkReachedBroker();
        if (link.AddsPartitionsImplicitly || _added.Contains(lane))
        {
            return true;
        }

        if (!_toAdd.Contains(lane))
        {
            _toAdd.Add(lane);
            AddPartitions();
        }

        return false;
    }

    public void OnPartitionsAdded(PartitionsAddedToTransaction added)
    {
        _isAdding = false;
        CheckDrained();
        if (!_isOpen || added.Identity != _identity)
        {
            return;
        }

        if (added.Error is not null)
        {
            Fail(added.Error);
            return;
        }

        _added.UnionWith(added.Lanes);
        foreach (var lane in added.Lanes)
        {
            pump(lane);
        }

        AddPartitions();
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
        CheckDrained();
    }

    /// <summary>Completes a pending close once no write is in flight. Without an epoch bump per transaction, a late write would join the
    /// next one.</summary>
    public void CheckDrained()
    {
        if (_closing is { } closing && !_isAdding && links.All(link => link.AddsPartitionsImplicitly || link.InFlight.Count == 0))
        {
            _closing = null;
            closing.Done.TrySetResult();
        }
    }

    /// <summary>Adds all waiting partitions in one request, because a coordinator handles one at a time.</summary>
    private void AddPartitions()
    {
        if (_isAdding || _toAdd.Count == 0)
        {
            return;
        }

        _isAdding = true;
        var (identity, requested) = (_identity!, _toAdd.ToArray());
        _toAdd.Clear();
        transactions.AddPartitionsAsync(identity, [.. requested.Select(lane => lane.Partition)]).PipeTo(
            self, self, () => new PartitionsAddedToTransaction(identity, requested, null),
            error => new PartitionsAddedToTransaction(identity, requested, error));
    }
}
