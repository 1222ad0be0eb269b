using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>The epochs of a <see cref="PartitionLog"/> for its <see cref="RaftCore"/>, including that of the record before the log
/// start.</summary>
internal static class LogEpochs
{
    /// <remarks>A log whose epochs were rebuilt from its batches lacks the epoch of the record before its start, so its first batch's epoch
    /// is used. A wrong value cannot match another log by mistake; at worst, a log is reset needlessly.</remarks>
    public static ImmutableArray<EpochStart> Of(PartitionLog log)
    {
        var first = log.FirstBatch.Value;
        var epochs = ImmutableArray.CreateBuilder<EpochStart>();
        foreach (var (epoch, start) in log.Epochs)
        {
            var from = epochs.Count == 0 ? Math.Min(start.Value, Math.Max(first - 1, 0)) : start.Value;
            epochs.Add(new EpochStart(epoch.Value, from));
        }

        if (epochs.Count == 0 && first > 0)
        {
            epochs.Add(new EpochStart(0, first - 1));    // an empty log that has lost its epochs, or never had any
        }

        return epochs.ToImmutable();
    }
}
