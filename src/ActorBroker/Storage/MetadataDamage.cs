using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Storage;

/// <summary>Reports damage in the metadata folder to the <see cref="DamageRegistry"/>, under the name that Kafka gives its metadata
/// log.</summary>
/// <remarks>A file is repaired as a whole, so the range has no offsets.</remarks>
internal sealed class MetadataDamage(DamageRegistry registry, string file, long position, string reason)
{
    private static readonly TopicPartition Name = new(InternalNames.ClusterMetadata, 0);

    private readonly DamagedRange _range = new(Offset.Zero, Offset.Zero, file, (int)Math.Min(position, int.MaxValue), 0, reason);

    /// <summary>The damage that an earlier controller has left listed as unrepaired; null if there is none.</summary>
    public static MetadataDamage? FindOpen(DamageRegistry registry) =>
        registry.Open.FirstOrDefault(open => open.Partition == Name) is { Range: var range }
            ? new MetadataDamage(registry, range.File, range.Position, range.Reason)
            : null;

    public void Found() => registry.Report(new DamageEvent(DamageEventKind.Found, Name, _range, ""));

    /// <summary>Lists the damage in the registry as unrepaired, with what the repair waits for, until <c>Repaired</c> is called.</summary>
    public void Awaits(string what) => registry.Set(new OpenDamage(Guid.Empty, Name, _range, IsUnrepairable: false, what));

    public void Repaired(string source)
    {
        registry.Remove(Guid.Empty, Name, _range);
        registry.Report(new DamageEvent(DamageEventKind.Repaired, Name, _range, source));
    }

    public override string ToString() => $"{file}: damaged at byte {position}: {reason}";
}
