using ActorBroker.Cluster;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Reports the state of this node's partitions to the metadata leader: elections, ISRs, lost replicas and reassignments.</summary>
internal sealed class PartitionReporter(ControllerContext context, LeaderTracker leader)
{
    /// <summary>Partitions that open together are reported together.</summary>
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>While an earlier report is uncommitted. A mass failover then takes ten records a second from each node.</summary>
    private static readonly TimeSpan BusyBatchDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ResendInterval = TimeSpan.FromSeconds(1);

    private readonly LeaderReports _elections = new(context.Id);
    private readonly InSyncReports _inSync = new(context.Id);
    private TimeSpan _nextResend;

    public void OnElected(LeaderElected elected, ITimerScheduler timers)
    {
        _inSync.OnElected(elected);
        if (_elections.Add(elected, context.Node.Published.Current))
        {
            timers.StartSingleTimer(nameof(SendReports), new SendReports(), _elections.PendingCount > 1 ? BusyBatchDelay : BatchDelay);
        }
    }

    public void OnLag(FollowersLag lag) => _inSync.Add(lag);

    public void OnLost(ReplicaLost lost) => leader.Send(new ReportReplicaLost(lost.TopicId, lost.Partition.Partition, context.Id.Value));

    public void OnReassigned(GroupChanged done) =>
        leader.Send(new ReportMoveReady(new MoveFinished(done.TopicId, done.Partition, done.Move, done.Epoch, context.Id.Value)));

    public void Applied(ClusterImage image) => _elections.Applied(image);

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

        if ((isResendDue || _inSync.IsNextDue(image)) && _inSync.Take(image) is { } change)
        {
            leader.Send(new ReportInSync(change));
        }
    }

    private void Send(LeadersElected? elections)
    {
        if (elections is not null)
        {
            leader.Send(new ReportLeaders(elections));
        }
    }
}
