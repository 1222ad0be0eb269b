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
/// <param name="keys">Creates the partitioning check for a task of a subtopology.</param>
internal sealed class TaskTable(Topology topology, Func<StoreNode, int, IStateTable> tables, Func<StoreNode, StateStore> globals, Func<Part, KeyCheck> keys, TimeProvider clock)
{
    private readonly Dictionary<string, Part> _parts = topology.Sources.ToDictionary(source => source.Topic, source => source.Part.Root);
    private readonly bool _waitsForSenders = SenderWatch.IsNeededBy(topology);
    private readonly HashSet<TopicPartition> _assigned = [];
    private readonly Dictionary<TopicPartition, (TaskRun Run, Inbox Inbox)> _reading = [];
    private readonly List<TaskRun> _runs = [];

    public IReadOnlyList<TaskRun> Runs => _runs;

    /// <summary>Completes when the restoration of every removed task has stopped.</summary>
    public Task Left { get; private set; } = Task.CompletedTask;

    /// <summary>The partition's inbox, or null if no task reads it.</summary>
    public Inbox? Find(TopicPartition partition) => _reading.TryGetValue(partition, out var found) ? found.Inbox : null;

    /// <returns>The new tasks, whose stores must be restored.</returns>
    public List<TaskRun> Add(IEnumerable<TopicPartition> partitions)
    {
        var made = new List<TaskRun>();
        foreach (var partition in partitions)
        {
            _assigned.Add(partition);
            var together = Together(partition);
            if (!together.All(_assigned.Contains) || _reading.ContainsKey(partition))
            {
                continue;    // the task's other partitions are not assigned yet
            }

            var number = partition.Partition;
            var task = new StreamTask(topology, _parts[partition.Topic], number, node => tables(node, number), globals, () => clock.GetUtcNow().ToUnixTimeMilliseconds())
            {
                Keys = keys(_parts[partition.Topic]),
            };
            if (_waitsForSenders)
            {
                task.WaitForSenders();
            }

            var run = new TaskRun(task, together);
            foreach (var inbox in run.Inboxes)
            {
                _reading.Add(inbox.Partition, (run, inbox));
            }

            _runs.Add(run);
            made.Add(run);
        }

        return made;
    }

    /// <param name="pause">Pauses partitions that stay assigned, but whose task has lost another of its partitions.</param>
    /// <returns>The tasks that have ended.</returns>
    public List<TaskRun> Remove(IEnumerable<TopicPartition> partitions, Action<IEnumerable<TopicPartition>> pause)
    {
        var ended = new List<TaskRun>();
        foreach (var partition in partitions)
        {
            _assigned.Remove(partition);
            if (_reading.TryGetValue(partition, out var found))
            {
                _runs.Remove(found.Run);
                ended.Add(found.Run);
                found.Run.Dispose();
                Left = Task.WhenAll(Left, found.Run.Loading);
                foreach (var other in found.Run.Partitions)
                {
                    _reading.Remove(other);
                }

                pause(found.Run.Partitions.Where(_assigned.Contains));
            }
        }

        return ended;
    }

    /// <summary>Updates the tasks with the lag of their senders.</summary>
    public void Know(SenderReport report, Consumer<byte[], byte[]> consumer)
    {
        foreach (var run in _runs.Where(run => run.IsReady))
        {
            foreach (var (topic, senders) in run.Task.Senders)
            {
                var inbox = Array.Find(run.Inboxes, inbox => inbox.Partition.Topic == topic)!;
                var next = inbox.Records.TryPeek(out var waiting) ? waiting.Offset : consumer.Position(inbox.Partition) ?? Offset.Zero;
                senders.Know(report.Senders[topic], report.Ends[inbox.Partition], next, run.Task.NewestMs);
            }
        }
    }

    /// <summary>The store partitions and the consumer positions of the tasks that are ready.</summary>
    public (IReadOnlyDictionary<string, int[]> Stores, IReadOnlyList<PartitionReport> Partitions) Describe(Consumer<byte[], byte[]> consumer)
    {
        var ready = _runs.Where(run => run.IsReady).ToArray();
        var stores = ready
            .SelectMany(run => run.Task.Stores.Keys, (run, store) => (store.Name, run.Task.Partition))
            .GroupBy(store => store.Name)
            .ToDictionary(store => store.Key, store => store.Select(each => each.Partition).Order().ToArray());
        var partitions = ready
            .SelectMany(run => run.Partitions)
            .Select(each => new PartitionReport(each.Topic, each.Partition, consumer.Position(each)?.Value, consumer.Lag(each)));
        return (stores, [.. partitions]);
    }

    public void Clear() => Remove([.. _assigned], static _ => { });

    /// <summary>The partitions that belong to the same task. If its topics must be co-partitioned, these are all partitions with the same number.</summary>
    private TopicPartition[] Together(TopicPartition partition)
    {
        var part = _parts[partition.Topic];
        return part.Needs is null ? [partition] : [.. _parts.Where(each => each.Value == part).Select(each => new TopicPartition(each.Key, partition.Partition))];
    }
}
