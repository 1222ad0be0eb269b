using System.Text;
using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Controller.Replication;
using ActorBroker.Fuzz.Running;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Tests.Cluster;

namespace ActorBroker.Fuzz.Targets;

/// <summary>The JSON in metadata log records, and a follower's validation of replicated batches.</summary>
/// <remarks>Events that can be parsed must be applicable.</remarks>
internal sealed class MetadataTarget : FuzzTarget
{
    private static readonly MetadataState StateBefore = MetadataState.Empty.Apply(
        Enumerable.Range(1, 30).SelectMany(number => new RandomEvents(number).Record()), 100);

    public override string Name => "metadata";

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
        [.. Enumerable.Range(1, 30).Select(number => new FuzzSeed($"record-{number}", Value(new RandomEvents(number).Record())))];

    public override IReadOnlyList<byte[]> Words => JsonWords.All;

    public override void Try(FuzzSeed seed, byte[] input)
    {
        _ = ReplicatedLog.AreBatches(input, 0, 1, 1, MetadataRecords.BytesMax);
        var writer = new BatchWriter();
        writer.Add(0, NullableBytes.Null, input);
        if (BatchView.Read(writer.ToArray(), int.MaxValue, out var batch) != BatchError.None)
        {
            throw new FuzzFailure("batch: not whole");
        }

        try
        {
            _ = StateBefore.Apply(MetadataRecords.Read(batch), 101).ToSnapshot();
        }
        catch (JsonException)
        {
            // Rejecting the input is allowed.
        }
    }

    public override long AllocatedMax(FuzzSeed seed, int inputBytes) => 10 * base.AllocatedMax(seed, inputBytes);

    private static byte[] Value(IReadOnlyList<IMetadataEvent> events)
    {
        BatchView.Read(MetadataRecords.Batch(events, 0), int.MaxValue, out var batch);
        using var records = new RecordReader(batch);
        return records.MoveNext() ? records.Current.Value.Span.ToArray() : Encoding.UTF8.GetBytes("[]");
    }
}
