using ActorBroker.Log;

namespace ActorBroker.Benchmarks.Parts;

/// <summary>Record batches for the microbenchmarks.</summary>
internal static class Batches
{
    private const int RecordBytes = 100;

    /// <summary>A batch of about this size, with records of 100 bytes.</summary>
    public static byte[] OfSize(int batchBytes)
    {
        var writer = new BatchWriter();
        var value = new byte[RecordBytes];
        Array.Fill(value, (byte)'a');
        while (writer.SizeInBytes + RecordBytes < batchBytes) writer.Add(1_700_000_000_000, NullableBytes.Null, value);
        return writer.ToArray();
    }
}
