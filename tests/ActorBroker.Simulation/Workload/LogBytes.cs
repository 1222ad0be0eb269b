using ActorBroker.Log;

namespace ActorBroker.Simulation.Workload;

/// <summary>All batches of a replica, as they are on its disk.</summary>
internal static class LogBytes
{
    /// <summary>Whether the replicas are byte-identical from the highest start offset on. Records are deleted by segment, and segment
    /// boundaries differ between replicas.</summary>
    /// <param name="logStart">The records before it are deleted, and a repair does not restore them.</param>
    /// <param name="wasGivenUp">Tells the offsets of accepted losses. Each replica has written the markers there again, at its own time.
    /// </param>
    public static bool AreSame(IReadOnlyCollection<byte[]> replicas, long logStart = 0, Func<long, bool>? wasGivenUp = null)
    {
        var logs = Array.ConvertAll(
            FromCommonStart(replicas, logStart), log => wasGivenUp is null ? log : WithRememberedMarkers(log, wasGivenUp));
        return logs.All(log => log.AsSpan().SequenceEqual(logs[0]));
    }

    /// <summary>Cuts the replicas to the highest of their start offsets.</summary>
    public static byte[][] FromCommonStart(IReadOnlyCollection<byte[]> replicas, long logStart)
    {
        replicas = [.. replicas.Select(log => WithoutDeletedDamage(log, logStart))];
        var start = replicas.Max(
            log => new BatchSequence(log, int.MaxValue) is var batches && batches.MoveNext() ? batches.Current.BaseOffset.Value : 0);
        return [.. replicas.Select(log => From(log, Math.Max(start, logStart)).ToArray())];
    }

    /// <summary>Removes the bytes before the batch that holds the log start, if some of them are damaged. No read or scrub covers
    /// them.</summary>
    public static byte[] WithoutDeletedDamage(byte[] log, long logStart)
    {
        var (at, end, isDamaged) = (0, 0L, false);
        while (at < log.Length)
        {
            // The CRC does not cover the base offset, so a batch that does not follow its predecessor is damaged too.
            // The first batch has no predecessor, but its successor shows whether it is deleted.
            if (BatchView.Read(log.AsSpan(at), int.MaxValue, out var batch) != BatchError.None
                || (at == 0 && batch.NextOffset.Value > logStart && BeginsAtOrBefore(log.AsSpan(batch.SizeInBytes), logStart))
                || (at > 0 && end < logStart && (isDamaged ? batch.BaseOffset.Value > logStart : batch.BaseOffset.Value != end)))
            {
                (at, isDamaged) = (at + 1, true);
            }
            else if (batch.NextOffset.Value <= logStart)
            {
                (at, end) = (at + batch.SizeInBytes, batch.NextOffset.Value);
            }
            else
            {
                return isDamaged && batch.BaseOffset.Value <= logStart ? log[at..] : log;
            }
        }

        return isDamaged && end == logStart && logStart > 0 ? [] : log;
    }

    /// <summary>Removes the batches of earlier epochs beyond the leader's log end. A follower keeps them until the leader appends.
    /// </summary>
    public static byte[] WithoutUncommittedTail(byte[] log, byte[] leaderLog, LeaderEpoch leaderEpoch)
    {
        var (leaderEnd, at) = (Offset.Zero, 0);
        foreach (var batch in new BatchSequence(leaderLog, int.MaxValue))
        {
            leaderEnd = batch.NextOffset;
        }

        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            if (batch.BaseOffset == leaderEnd && batch.Epoch < leaderEpoch && log.AsSpan(0, at).SequenceEqual(leaderLog))
            {
                return log[..at];
            }

            at += batch.SizeInBytes;
        }

        return log;
    }

    /// <summary>Whether these replicas of a compacted partition have the same last value of each key.</summary>
    public static bool HaveSameState(IReadOnlyCollection<byte[]> replicas) => replicas.Select(StateOf).Distinct().Count() == 1;

    /// <summary>Whether the log has a control batch that Raft wrote for an election or a membership change. If it has none, its offsets are
    /// used only by users' records, transaction markers, and the control batches that store (<c>Held</c>) and release delayed
    /// records.</summary>
    public static bool HasRaftBatch(byte[] log)
    {
        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            using var records = new RecordReader(batch);
            if (batch.IsControl && records.MoveNext() && ControlRecord.TryReadType(records.Current, out var type)
                && type is not (ControlType.Commit or ControlType.Abort or ControlType.Held or ControlType.Released)
                && type is not (ControlType.KeyVersions or ControlType.AcceptedLoss))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A copy whose lost transaction markers are reduced to what a replica always remembers when it writes them again: the
    /// offset, the producer, the outcome, and the transaction number of each producer's latest marker.</summary>
    private static byte[] WithRememberedMarkers(byte[] log, Func<long, bool> wasGivenUp)
    {
        Dictionary<long, Offset> latest = [];
        foreach (var batch in new BatchSequence(log, int.MaxValue))
        {
            if (IsMarker(batch)) latest[batch.ProducerId] = batch.BaseOffset;
        }

        List<byte> copy = [];
        var batches = new BatchSequence(log, int.MaxValue);
        while (batches.MoveNext())
        {
            var batch = batches.Current;
            copy.AddRange(IsMarker(batch) && wasGivenUp(batch.BaseOffset.Value)
                ? System.Text.Encoding.UTF8.GetBytes(RememberedOf(batch, isLatest: latest[batch.ProducerId] == batch.BaseOffset))
                : log.AsSpan(batches.BytesRead - batch.SizeInBytes, batch.SizeInBytes));
        }

        return [.. copy, .. log.AsSpan(batches.BytesRead)];
    }

    private static bool IsMarker(BatchView batch) => batch is { IsControl: true, IsTransactional: true };

    private static string RememberedOf(BatchView marker, bool isLatest)
    {
        using var records = new RecordReader(marker);
        var outcome = records.MoveNext() && ControlRecord.TryReadType(records.Current, out var type)
            ? $"{type} {(isLatest ? ControlRecord.ReadNumber(records.Current) : -1)}"
            : "";
        return $"{marker.BaseOffset} {marker.ProducerId} {outcome}";
    }

    private static bool BeginsAtOrBefore(ReadOnlySpan<byte> batches, long offset) =>
        BatchView.Read(batches, int.MaxValue, out var first) == BatchError.None && first.BaseOffset.Value <= offset;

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
