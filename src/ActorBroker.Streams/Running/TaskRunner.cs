using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Gives each ready task its turn: processes the records in its inboxes, and fires its timers.</summary>
internal sealed class TaskRunner(
    Topology topology, TaskTable tasks, Consumer<byte[], byte[]> consumer, InboxFeed feed, TaskCommitter committer,
    OperatorWatchdog watchdog, TimeProvider clock)
{
    /// <summary>The maximum number of records that one task processes in its turn.</summary>
    private const int TurnMax = 1000;

    private readonly Func<TopicPartition, bool> _isAtEnd = partition => consumer.Lag(partition) == 0;
    private readonly Func<TopicPartition, Offset?> _positionOf = consumer.Position;
    private int _roundRobinStart;

    private long NowMs => (long)clock.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Runs the tasks round-robin, each at most once, and stops early if a commit is due.</summary>
    public bool Process()
    {
        var isBusy = false;
        _roundRobinStart++;
        for (var turn = 0; turn < tasks.ActiveTasks.Count && !(isBusy && committer.IsDue); turn++)
        {
            var activeTask = tasks.ActiveTasks[(turn + _roundRobinStart) % tasks.ActiveTasks.Count];
            if (!activeTask.IsReady)
            {
                continue;
            }

            var (count, now) = (0, NowMs);
            for (; count < TurnMax && !(count > 0 && committer.IsDue) && activeTask.Next(_isAtEnd, _positionOf, now) is { } inbox; count++)
            {
                ProcessNext(activeTask.Task, inbox);
            }

            if (activeTask.Task.HasWallClocks)
            {
                FireTimers(activeTask.Task, includesWallClock: true);
            }

            if (count > 0)
            {
                isBusy = true;
                activeTask.Clock.MarkActive(activeTask.Task, NowMs);
            }
            else if (activeTask.Task.HasClocks && activeTask.IsIdle
                && Array.TrueForAll(activeTask.Inboxes, inbox => _isAtEnd(inbox.Partition)))
            {
                using (watchdog.Begin(activeTask.Task))
                {
                    activeTask.Clock.Idle(activeTask.Task, NowMs);
                }

                committer.Send(activeTask.Task);
            }
        }

        return isBusy;
    }

    private void ProcessNext(StreamTask task, Inbox inbox)
    {
        // A record that fails stays in its inbox. An empty inbox would let the commit go on to the consumer's position, past that record.
        var (record, flowing) = (inbox.Records.Peek(), task.FlowCount);
        var startedAt = TopologyMeter.Messaging.MeasuresProcessing ? clock.GetTimestamp() : (long?)null;
        using (watchdog.Begin(task))
        {
            task.Process(record);
        }

        inbox.Records.Dequeue();
        if (startedAt is { } timestamp)
        {
            var (topic, partition) = (record.From.Topic, record.From.Partition);
            TopologyMeter.Messaging.Consumed(topic, partition, topology.Name, 1);
            var seconds = clock.GetElapsedTime(timestamp).TotalSeconds;
            TopologyMeter.Messaging.Processed(topic, partition, topology.Name, seconds, null);
        }

        committer.Oversize.Processed(task, record);
        inbox.Next = record.Offset + 1;
        if (task.HasWallClocks)
        {
            FireTimers(task, includesWallClock: false);
        }

        committer.CountBuffered(task, task.FlowCount - flowing);
        committer.Send(task);
        feed.ResumeIfDrained(inbox);
    }

    private void FireTimers(StreamTask task, bool includesWallClock)
    {
        using (watchdog.Begin(task))
        {
            task.FireTimers(includesWallClock);
        }

        committer.Send(task);
    }
}
