using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using Akka.Event;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Compares the logs that a shard starts passivated with the sizes in their summaries, and activates those that differ, so that
/// recovery repairs or reports them. While a node is down, a file system check can shorten a log, and a restore can make the journal older
/// than the log. The replica would then vote for a candidate that lacks records, or count as in sync.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>. It measures one log at a time, so other disk work does not queue behind it.
/// <see cref="PassivatedRaft"/> does not wait for a replica's turn, and has it measured at once.</remarks>
internal sealed class PassivatedSizeCheck(DiskWorkers workers, PartitionActivator activator, ILoggingAdapter log)
{
    private Queue<HostedPartition> _remaining = new();

    public void Start(IEnumerable<HostedPartition> partitions)
    {
        _remaining = new(partitions.Where(partition => partition.IsSizeUnchecked));
        MeasureNext();
    }

    /// <param name="partition">Null if it has been deleted since.</param>
    /// <returns>Whether this measurement has confirmed its summary.</returns>
    public bool OnMeasured(SegmentsMeasured measured, HostedPartition? partition)
    {
        var isConfirmed = partition is not null && Compare(partition, measured.Bytes);
        if (_remaining.TryPeek(out var first) && first.StoredName == measured.Partition)
        {
            _remaining.Dequeue();
            MeasureNext();
        }

        return isConfirmed;
    }

    private bool Compare(HostedPartition partition, long bytes)
    {
        if (partition is not { IsSizeUnchecked: true, State: HostedState.Passivated, Closed: { } closed })
        {
            return false;
        }

        if (bytes == closed.Bytes)
        {
            partition.IsSizeUnchecked = false;
            return true;
        }

        if (partition.Replica is not { IsActivating: true })
        {
            log.Warning("{0}: found {1} bytes, but it was closed with {2}, so its log is checked", partition.Name, bytes, closed.Bytes);
            activator.Activate(partition);
        }

        return false;
    }

    private void MeasureNext()
    {
        while (_remaining.TryPeek(out var done) && !done.IsSizeUnchecked)
        {
            _remaining.Dequeue();
        }

        if (!activator.IsClosing && _remaining.TryPeek(out var next))
        {
            workers.MeasureSegments(next.StoredName);
        }
        else
        {
            _remaining = new();
        }
    }
}
