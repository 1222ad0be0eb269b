using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Queries;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>The tasks for the partitions assigned to this instance.</summary>
/// <remarks>Owner: the <see cref="StreamWorker"/>.</remarks>
/// <param name="tables">Returns the committed state of a store partition.</param>
/// <param name="globals">Returns a global table, which all tasks share.</param>
internal sealed class TaskTable(
    Topology topology, Func<StoreNode, int, IStateTable> tables, Func<StoreNode, StateStore> globals, TimeProvider clock,
    Action<string> warn)
{
    private readonly Dictionary<string, Subtopology> _subtopologies = topology.Sources.ToDictionary(
        source => source.Topic, source => source.Subtopology.Merged);
    private readonly bool _waitsForSenders = SenderLagMonitor.IsNeededBy(topology);
    private readonly HashSet<TopicPartition> _assigned = [];
    private readonly Dictionary<TopicPartition, (ActiveTask Run, Inbox Inbox)> _reading = [];
    private readonly List<ActiveTask> _activeTasks = [];

    public IReadOnlyList<ActiveTask> ActiveTasks => _activeTasks;

    /// <summary>Completes when the restoration of every removed task has stopped.</summary>
    public Task RemovedTasksStopped { get; private set; } = Task.CompletedTask;

    /// <summary>The partition's task and inbox, or null if no task reads it.</summary>
    public (ActiveTask Run, Inbox Inbox)? Find(TopicPartition partition) => _reading.TryGetValue(partition, out var found) ? found : null;

    /// <returns>The new tasks, whose stores must be restored.</returns>
    public List<ActiveTask> Add(IEnumerable<TopicPartition> partitions)
    {
        var made = new List<ActiveTask>();
        foreach (var partition in partitions)
        {
            _assigned.Add(partition);
            var coPartitioned = CoPartitioned(partition);
            if (!coPartitioned.All(_assigned.Contains) || _reading.ContainsKey(partition))
            {
                continue;    // the task's other partitions are not assigned yet
            }

            var number = partition.Partition;
            var task = new StreamTask(
                topology, _subtopologies[partition.Topic], number, node => tables(node, number), globals,
                () => clock.GetUtcNow().ToUnixTimeMilliseconds())
            {
                Warn = warn,
            };
            if (_waitsForSenders)
            {
                task.WaitForSenders();
            }

            var activeTask = new ActiveTask(topology, task, coPartitioned);
            foreach (var inbox in activeTask.Inboxes)
            {
                _reading.Add(inbox.Partition, (activeTask, inbox));
            }

            _activeTasks.Add(activeTask);
            made.Add(activeTask);
        }

        return made;
    }

    /// <param name="pause">Pauses partitions that stay assigned, but whose task has lost another of its partitions.</param>
    /// <returns>The tasks that have ended.</returns>
    public List<ActiveTask> Remove(IEnumerable<TopicPartition> partitions, Action<IEnumerable<TopicPartition>> pause)
    {
        var ended = new List<ActiveTask>();
        foreach (var partition in partitions)
        {
            _assigned.Remove(partition);
            if (_reading.TryGetValue(partition, out var found))
            {
                _activeTasks.Remove(found.Run);
                ended.Add(found.Run);
                found.Run.Dispose();
                RemovedTasksStopped = Task.WhenAll(RemovedTasksStopped, found.Run.Loading);
                foreach (var other in found.Run.Partitions)
                {
                    _reading.Remove(other);
                }

                pause(found.Run.Partitions.Where(_assigned.Contains));
            }
        }

        return ended;
    }

    /// <summary>Updates the tasks with the lag of their senders: the upstream tasks that write to their repartition topics.</summary>
    public void UpdateSenders(SenderReport report, Consumer<byte[], byte[]> consumer)
    {
        foreach (var activeTask in _activeTasks.Where(activeTask => activeTask.IsReady))
        {
            foreach (var (topic, senders) in activeTask.Task.Senders)
            {
                var inbox = activeTask.InboxOf(topic);
                var next = inbox.Records.TryPeek(out var waiting) ? waiting.Offset : consumer.Position(inbox.Partition) ?? Offset.Zero;
                senders.Expect(report.Ends[inbox.Partition], report.Times[topic]);
                senders.Update(report.Senders[topic], report.Ends[inbox.Partition], next, activeTask.Task.NewestMs);
            }
        }
    }

    /// <summary>The store partitions and the consumer positions of the tasks that are ready.</summary>
    public (IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions) Describe(
        Consumer<byte[], byte[]> consumer)
    {
        var ready = _activeTasks.Where(activeTask => activeTask.IsReady).ToArray();
        var stores = ready
            .SelectMany(activeTask => activeTask.Task.Stores.Keys, (activeTask, store) => (store.Name, activeTask.Task.Partition))
            .GroupBy(store => store.Name)
            .ToDictionary(store => store.Key, store => store.Select(each => each.Partition).Order().ToArray());
        var partitions = ready
            .SelectMany(activeTask => activeTask.Partitions)
            .Select(each => new PartitionReport(each.Topic, each.Partition, consumer.Position(each)?.Value, consumer.Lag(each)));
        return (stores, [.. partitions]);
    }

    public void Clear() => Remove([.. _assigned], static _ => { });

    /// <summary>The partitions that belong to the same task. If its topics must be co-partitioned, these are all partitions with the same
    /// number.</summary>
    private TopicPartition[] CoPartitioned(TopicPartition partition)
    {
        var subtopology = _subtopologies[partition.Topic];
        return subtopology.CoPartitionedFor is null
            ? [partition]
            : [.. _subtopologies.Where(each => each.Value == subtopology)
                .Select(each => new TopicPartition(each.Key, partition.Partition))];
    }
}
