using System.Runtime.InteropServices;
using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Keys;

/// <summary>Collects the entries of an <see cref="ErasureBatch"/>, and appends it.</summary>
internal sealed class ErasureDraft(IPartitionView actor, LeaderState leader)
{
    private readonly List<KeyEntry> _entries = [];

    private PartitionLog Log => leader.Replica.Log;

    /// <summary>The obstacles that do not depend on an index.</summary>
    public ErasureRefused? WhyNot(EraseKeys command) =>
        RemoteErasure.WhyImpossible(leader.Replica.Tier.Active, actor.Topic) is { } why ? new(command.Id, why, IsTransient: false)
        : command.Records.Max(record => (long?)record.Offset) is { } last && last >= Log.StagedEnd.Value
            ? new(command.Id, $"there is no record at offset {last}, because the log ends at {Log.StagedEnd}", IsTransient: false)
        : null;

    public void Add(KeyHash key, long version, long erasedEnd, long erasedVersion)
    {
        _entries.Add(new(key, 0, version, KeyEntryKind.Carried));
        _entries.Add(new(key.ErasedEnd(), 0, erasedEnd, KeyEntryKind.Carried));
        _entries.Add(new(key.ErasedVersion(), 0, erasedVersion, KeyEntryKind.Carried));
    }

    /// <summary>Adds the command's records, and writes the batch. Requires <see cref="LeaderState.CanCarryVersions"/>, and that no batch
    /// is staged.</summary>
    /// <returns>The batch, as the log has it.</returns>
    public byte[] Append(EraseKeys command, CarriedRange mark)
    {
        foreach (var (offset, place) in command.Records.Select(record => (record.Offset, record.Place)).Distinct())
        {
            Add(KeyHash.OfRecord(offset, place), version: 0, offset + 1, place);
        }

        var nowMs = RetentionTime.Of(actor.PartitionContext.Storage.Clock).NowMs;
        var batch = CarriedVersions.Batch(CollectionsMarshal.AsSpan(_entries), mark, nowMs);
        BatchView.Stamp(batch, Log.StagedEnd, leader.Epoch);
        Check.That(leader.TryRelease(batch, null));
        return batch;
    }
}
