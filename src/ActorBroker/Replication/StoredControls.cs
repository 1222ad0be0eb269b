using System.Text.Json.Serialization;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary><see cref="ControlEntries"/> on disk, as two arrays of equal length.</summary>
internal sealed record StoredControls(
    [property: JsonPropertyName("StartOffset")] long StartOffset,
    [property: JsonPropertyName("Dropped")] long Dropped,
    [property: JsonPropertyName("Offsets")] long[] Offsets,
    [property: JsonPropertyName("Epochs")] int[] Epochs)
{
    /// <returns>Null for <see cref="ControlEntries.None"/>.</returns>
    public static StoredControls? Of(ControlEntries controls) => controls == ControlEntries.None ? null : new(
        controls.StartOffset,
        controls.Dropped,
        [.. controls.Entries.Select(entry => entry.Offset)],
        [.. controls.Entries.Select(entry => entry.Epoch)]);

    public ControlEntries ToControls() =>
        new(StartOffset, Dropped, [.. Offsets.Zip(Epochs, (offset, epoch) => new ControlEntry(offset, epoch))]);

    public bool IsValid() => Dropped >= 0 && Offsets.Length == Epochs.Length
        && IsSorted<long>([0, StartOffset, .. Offsets]) && IsSorted<int>([0, .. Epochs]);

    private static bool IsSorted<T>(T[] values) => values.SequenceEqual(values.Order());
}
