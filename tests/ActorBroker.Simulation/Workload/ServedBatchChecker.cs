using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Checks every batch that a log hands to a client or to another replica. A client that drops a damaged batch and fetches it
/// again would hide that it was served.</summary>
internal sealed class ServedBatchChecker
{
    /// <summary>Damaged batches whose CRC is valid, because it covers neither the offset nor the epoch.</summary>
    private readonly HashSet<(uint Crc, Offset Offset, LeaderEpoch Epoch)> _forbidden = [];
    private readonly VirtualWorld _world;

    /// <summary>Observes every message from now on.</summary>
    public ServedBatchChecker(VirtualWorld world) => (_world = world).Observe += Observe;

    /// <summary>The first violation, or null.</summary>
    public string? Problem { get; private set; }

    public static bool AreWhole(ReadOnlySpan<byte> bytes)
    {
        var batches = new BatchSequence(bytes, int.MaxValue);
        while (batches.MoveNext())
        {
        }

        return batches.BytesRead == bytes.Length;
    }

    public void Forbid(ReadOnlySpan<byte> damaged)
    {
        if (BatchView.Read(damaged, int.MaxValue, out var batch) == BatchError.None)
        {
            _forbidden.Add((batch.Crc, batch.BaseOffset, batch.Epoch));
        }
    }

    private void Observe(string recipient, object message)
    {
        var bytes = message switch
        {
            Fetched { Batches: { } fetched } => fetched.Bytes.Span,
            ReplicaEnvelope { Records: { } replicated } => replicated.Bytes.Span,
            RaftEnvelope metadata => metadata.Bytes,
            _ => default(ReadOnlySpan<byte>),
        };
        var batches = new BatchSequence(bytes, int.MaxValue);
        var isForbidden = false;
        while (batches.MoveNext())
        {
            isForbidden |= _forbidden.Contains((batches.Current.Crc, batches.Current.BaseOffset, batches.Current.Epoch));
        }

        if (isForbidden || batches.BytesRead < bytes.Length)
        {
            Problem ??= $"a damaged batch was served to {recipient} in a {message.GetType().Name} at {_world.Now.Ticks}";
        }
    }
}
