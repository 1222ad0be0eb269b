using ActorBroker.Log;

namespace ActorBroker.Simulation.Workload;

/// <summary>All batches of a replica, as they are on its disk.</summary>
internal static class LogBytes
{
    /// <summary>Whether the replicas are byte-identical from the highest start offset on. Records are deleted by segment, and segment
    /// boundaries differ between replicas.</summary>
    public static bool AreSame(IReadOnlyCollection<byte[]> replicas)
    {
        var start = replicas.Max(
            log => new BatchSequence(log, int.MaxValue) is var batches && batches.MoveNext() ? batches.Current.BaseOffset.Value : 0);
        var first = From(replicas.First(), start);
        return replicas.All(log => From(log, start).Span.SequenceEqual(first.Span));
    }

    /// <summary>Whether these replicas of a compacted partition have the same last value of each key.</summary>
    public static bool HaveSameState(IReadOnlyCollection<byte[]> replicas) => replicas.Select(StateOf).Distinct().Count() == 1;

    /// <summary>Whether an election or a membership change has taken an offset. Batches are contiguous, so otherwise the end offset
    /// counts only users' records, transaction markers and the batches of delayed delivery.</summary>
    public static bool HasRaftBatch(byte[] log)
    {
        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            using var records = new RecordReader(batch);
            if (batch.IsControl && records.MoveNext() && ControlRecord.TryReadType(records.Current, out var type)
                && type is not (ControlType.Commit or ControlType.Abort or ControlType.Held or ControlType.Released))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The offsets of aborted batches, which compaction eventually removes.</summary>
    private static HashSet<long> AbortedIn(byte[] log)
    {
        var aborted = new HashSet<long>();
        var open = new Dictionary<long, List<long>>();
        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            if (!batch.IsTransactional)
            {
                continue;
            }

            if (!batch.IsControl)
            {
                open.TryAdd(batch.ProducerId, []);
                open[batch.ProducerId].Add(batch.BaseOffset.Value);
            }
            else if (open.Remove(batch.ProducerId, out var written) && !ControlRecord.IsCommit(batch))
            {
                aborted.UnionWith(written);
            }
        }

        return aborted;
    }

    private static string StateOf(byte[] log)
    {
        var aborted = AbortedIn(log);
        var state = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            using var records = new RecordReader(batch);
            while (!batch.IsControl && !aborted.Contains(batch.BaseOffset.Value) && records.MoveNext())
            {
                var key = Convert.ToHexString(records.Current.Key.Span);
                if (records.Current.Value.IsNull)
                {
                    state.Remove(key);
                }
                else
                {
                    state[key] = Convert.ToHexString(records.Current.Value.Span);
                }
            }
        }

        return string.Join(' ', state.Select(each => $"{each.Key}:{each.Value}"));
    }

    private static ReadOnlyMemory<byte> From(byte[] log, long start)
    {
        var batches = new BatchSequence(log, int.MaxValue);
        for (var at = 0; batches.MoveNext(); at = batches.BytesRead)
        {
            if (batches.Current.BaseOffset.Value >= start)
            {
                return log.AsMemory(at);
            }
        }

        return default;
    }
}
