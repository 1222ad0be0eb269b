using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Repair;

/// <summary>Request from the scrubber: what is there to check from this offset on? It neither activates a replica nor keeps it
/// active. Answered by <see cref="ScrubTarget"/> or <see cref="FetchRefused"/>.</summary>
internal sealed record FindScrubTarget(RequestId Id, Offset From) : IPartitionMessage;

/// <summary>A replica's local log and objects, which the scrubber then reads on its own thread.</summary>
/// <param name="Check">The next segment of an open log; the receiver disposes it. Null at the log end, and for a passivated log.</param>
/// <param name="Root">The pointer to the manifest in the object store; null unless the partition is tiered.</param>
internal sealed record ScrubTarget(RequestId Id, Offset Start, Offset End, SegmentCheck? Check, RemoteRoot? Root, bool IsLeader) : IReply
{
    /// <summary>The end of the records that every replica must agree on.</summary>
    public Offset Committed { get; init; } = End;

    /// <summary>Below it, the local log has records that no client reads, and that a repair may have dropped.</summary>
    public Offset ServedFrom => Offset.Max(Start, new Offset(Math.Max(Root?.Start ?? 0, Root?.PlaceholdersEnd ?? 0)));

    public static ScrubTarget Of(FindScrubTarget request, PassivatedLog log) => new(
        request.Id, log.Start, log.End, null, log is { Remote.IsDisabled: false } ? log.Remote : null, log.Epoch != LeaderEpoch.None);

    /// <exception cref="LogIOException">The segment's file has been deleted. An open file stays readable, so only reopening the log
    /// finds the gap and has it repaired.</exception>
    public static ScrubTarget Of(FindScrubTarget request, IActiveState state, ILogFiles files)
    {
        var (log, root) = (state.Replica.Log, state.Replica.Tier.Active);
        var from = Offset.Max(request.From, log.Offsets.Start);
        var check = from < log.Offsets.End ? SegmentCheck.Of(log, from) : null;
        try
        {
            return check is null || state.Replica.Maintenance.IsCompacting || files.FileExists(check.Path)
                ? new(request.Id, log.Offsets.Start, log.Offsets.End, check, root, state is LeaderState)
                {
                    Committed = state.Replica.IsRepairing ? log.Offsets.Start : log.Offsets.HighWatermark,
                }
                : throw new LogIOException($"{check.Path}: the file has been deleted", check.Path);
        }
        catch (LogIOException)
        {
            check?.Dispose();
            throw;
        }
    }
}
