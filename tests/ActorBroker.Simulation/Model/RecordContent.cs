using System.IO.Hashing;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Simulation.Model;

/// <summary>What a producer sent. No two records of a run have the same content, so it identifies them.</summary>
internal sealed record RecordContent(byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader> Headers)
{
    /// <summary>Covers all but the headers that the broker adds or removes.</summary>
    public string Id { get; } = $"{TextOf(Key)}:{TextOf(Value)}" + string.Concat(Headers
        .Where(header => header.Key is not (Client.KeyStore.VersionHeader or DeliveryHeaders.After))
        .Select(header => $" {header.Key}:{TextOf(header.Value)}"));

    public string KeyText { get; } = TextOf(Key);

    public override string ToString() => Id.Length > 60 ? $"{Id[..60]}…" : Id;

    private static string TextOf(byte[]? bytes) => bytes is null ? "null"
        : bytes.Length <= 24 && Ascii.IsValid(bytes) ? $"'{Encoding.ASCII.GetString(bytes)}'"
        : $"{bytes.Length}#{XxHash3.HashToUInt64(bytes):x}";
}

/// <summary>A record as some way out returns it.</summary>
internal sealed record ReadRecord(long Offset, long Timestamp, RecordContent Content)
{
    /// <summary>The records of all intact batches, wherever they lie in these bytes.</summary>
    public static List<ReadRecord> In(byte[] bytes)
    {
        List<ReadRecord> found = [];
        for (var at = 0; at < bytes.Length; at++)
        {
            if (BatchView.Read(bytes.AsSpan(at), int.MaxValue, out var batch) != BatchError.None) continue;
            using var records = new RecordReader(batch);
            while (!batch.IsControl && records.MoveNext())
            {
                var each = records.Current;
                found.Add(new(each.Offset.Value, each.Timestamp, new(each.Key.ToArray(), each.Value.ToArray(), each.Headers.ToList())));
            }

            at += batch.SizeInBytes - 1;
        }

        return found;
    }
}
