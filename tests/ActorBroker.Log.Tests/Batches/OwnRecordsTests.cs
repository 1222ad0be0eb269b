using System.Text;

namespace ActorBroker.Log.Tests.Batches;

public sealed class OwnRecordsTests
{
    [Fact]
    public void Consumers_get_an_empty_batch_in_place_of_Raft_records_and_other_batches_unchanged()
    {
        var user = new BatchWriter();
        user.Add(5, "k"u8, "v"u8);
        byte[][] batches =
        [
            user.ToArray(), ControlRecord.Batch(ControlType.RaftVoters, Encoding.UTF8.GetBytes("1,2,3"), 7),
            ControlRecord.EndMarker(ControlType.Commit, 1, 0, 0, 9), user.ToArray(),
        ];
        for (var i = 0; i < batches.Length; i++)
        {
            BatchView.Stamp(batches[i], new Offset(i), new LeaderEpoch(3));
        }

        using var left = OwnRecords.Without(BatchLease.CopyOf([.. batches.SelectMany(batch => batch)]));

        List<(long Offset, int Epoch, int Records, bool IsControl, int Size)> seen = [];
        for (ReadOnlySpan<byte> rest = left.Bytes.Span; !rest.IsEmpty;)
        {
            Assert.Equal(BatchError.None, BatchView.Read(rest, rest.Length, out var batch));    // with its checksum
            seen.Add((batch.BaseOffset.Value, batch.Epoch.Value, batch.RecordCount, batch.IsControl, batch.SizeInBytes));
            rest = rest[batch.SizeInBytes..];
        }

        Assert.Equal(
            [(0, 3, 1, false, batches[0].Length), (1, 3, 0, true, BatchView.HeaderBytes), (2, 3, 1, true, batches[2].Length),
                (3, 3, 1, false, batches[3].Length)], seen);
    }
}
