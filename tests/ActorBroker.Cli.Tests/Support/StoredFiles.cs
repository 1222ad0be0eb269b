using System.Text;
using ActorBroker.Backup;
using ActorBroker.Log;

namespace ActorBroker.Cli.Tests.Support;

/// <summary>One partition of a backup, written batch by batch.</summary>
internal sealed class StoredFiles : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public string Folder => _folder.Name;

    public BackedUpPartition Partition { get; private set; } = new();

    public List<string> Notices { get; } = [];

    /// <summary>A batch of these values, with offsets starting at <paramref name="from"/>.</summary>
    /// <param name="offsets">Each record's offset, for a batch with gaps; null for consecutive ones.</param>
    public static byte[] Batch(long from, string[] values, long[]? offsets = null, CompressionCodec codec = CompressionCodec.None)
    {
        var plain = new BatchWriter { BaseOffset = new Offset(from), Codec = codec };
        foreach (var value in values) plain.Add(1000, (byte[]?)null, Encoding.UTF8.GetBytes(value));
        if (offsets is null) return plain.ToArray();

        // Like compaction: copies some of the records of a batch without gaps.
        var all = new BatchWriter { BaseOffset = new Offset(from) };
        for (var offset = from; offset <= offsets[^1]; offset++)
        {
            var at = Array.IndexOf(offsets, offset);
            all.Add(1000, (byte[]?)null, Encoding.UTF8.GetBytes(at < 0 ? "removed" : values[at]));
        }

        Assert.Equal(BatchError.None, BatchView.Read(all.ToArray(), int.MaxValue, out var batch));
        var compacted = BatchWriter.Like(batch);
        compacted.Codec = codec;
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            if (offsets.Contains(records.Current.Offset.Value)) compacted.Add(records.Current);
        }

        return compacted.ToArray();
    }

    /// <summary>Writes the batches, each alone, into one file or, above <paramref name="fileBytesMax"/>, several.</summary>
    public async Task WriteAsync(long fileBytesMax, params byte[][] batches)
    {
        using var writer = new PartitionWriter(Folder, Partition, fileBytesMax);
        foreach (var batch in batches)
        {
            await writer.WriteAsync([batch], long.MaxValue, CancellationToken.None);
            Assert.Equal(BatchError.None, BatchView.Read(batch, int.MaxValue, out var view));
            Partition.End = view.NextOffset.Value;
        }

        await writer.CompleteAsync();
    }

    /// <summary>Resets the catalog's state to an earlier one.</summary>
    public void ForgetSince(BackedUpPartition then) => Partition = then;

    public string FileOf(int number) => Path.Combine(Folder, PartitionInventory.FileName(Partition.Files[number].From));

    public Task<long> TakeInventoryAsync(bool isThorough = false) =>
        PartitionInventory.TakeAsync(Folder, Partition, isThorough, Notices.Add, CancellationToken.None);

    public void Dispose() => _folder.Dispose();
}
