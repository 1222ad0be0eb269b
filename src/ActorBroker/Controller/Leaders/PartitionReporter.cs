using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Controller.Leaders;

/// <summary>Reports the state of this node's partitions to the metadata leader: elections, ISRs, lost replicas and reassignments.</summary>
internal sealed class PartitionReporter(ControllerContext context, LeaderTracker leader)
{
    /// <summary>Partitions that open together are reported together.</summary>
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>The delay while an earlier report is uncommitted. It limits a mass failover to ten records per second per node.</summary>
    private static readonly TimeSpan BusyBatchDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ResendInterval = TimeSpan.FromSeconds(1);

    /// <summary>The ISRs are compared with the image on every tick. The interval grows by one tick per this many partitions.</summary>
    private const int PartitionsPerScanTick = 10_000;

    private readonly LeaderReports _elections = new(context.Id);
    private readonly InSyncReports _inSync = new(context.Id);
    private TimeSpan _nextResend;
    private int _ticksSinceScan;

    public void OnElected(LeaderElected elected, ITimerScheduler timers)
    {
        _inSync.OnElected(elected);
        if (_elections.Add(elected, context.Node.Published.Current))
        {
            timers.StartSingleTimer(nameof(SendReports), new SendReports(), _elections.PendingCount > 1 ? BusyBatchDelay : BatchDelay);
        }
    }

    public void OnLag(FollowersLag lag) => _inSync.Add(lag);

    public void OnLost(ReplicaLost lost)
    {
        var (image, number) = (context.Node.Published.Current, lost.Partition.Partition);

        if (image.Topic(lost.TopicId)?.Partition(number) is not { IsSoleSurvivor: false } partition)
        {
            return;
        }

        if (partition.Replicas.Contains(context.Id) && !partition.ReplicasWithLostLog.Contains(context.Id))
        {
            leader.Send(new ReportLogLoss(new ReplicaWithLostLog(lost.TopicId, number, context.Id.Value), partition.Epoch.Value));
        }

        if (lost.MayRebuild(image, partition, context.Id))
        {
            leader.Send(new ReportReplicaLost(lost.TopicId, number, context.Id.Value));
        }
    }

    public void OnReassigned(GroupChanged done) =>
        leader.Send(new ReportReassignmentReady(new MoveFinished(done.TopicId, done.Partition, done.Move, done.Epoch, context.Id.Value)));

    public void OnApplied(ClusterImage image) => _elections.OnApplied(image);

    public void SendNewElections() => Send(_elections.TakeNew());

    public void ResendElections() => Send(_elections.TakeAll());

    public void OnTick()
    {
        var (image, isResendDue) = (context.Node.Published.Current, context.Now >= _nextResend);
        if (isResendDue)
        {
            _nextResend = context.Now + ResendInterval;
            ResendElections();
        }

        if (isResendDue || (++_ticksSinceScan > _inSync.Count / PartitionsPerScanTick && _inSync.IsNextDue(image)))
        {
            _ticksSinceScan = 0;
            if (_inSync.Take(image, context.Node.Directory.Peers) is { } change)
            {
                leader.Send(new ReportInSync(change, image.IsrResetCount));
            }
        }
    }

    private void Send(LeadersElected? elections)
    {
        if (elections is not null)
        {
            leader.Send(new ReportLeaders(elections, context.Settings.Process));
        }
    }
}
