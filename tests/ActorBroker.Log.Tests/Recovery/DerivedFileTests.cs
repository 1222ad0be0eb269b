using System.Text;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Recovery;

/// <summary>No flipped bit in a file beside the segments changes what a log returns.</summary>
public sealed class DerivedFileTests
{
    private const int Start = 7;

    private readonly LogFixture _fixture = new() { Settings = Small with { SegmentBytes = 1500, IndexIntervalBytes = 150 } };

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(".index", true)]
    [InlineData(".timeindex", true)]
    [InlineData(".snapshot", true)]
    [InlineData(".snapshot", false)]
    [InlineData("transactions.aborted", true)]
    [InlineData("transactions.aborted", false)]
    [InlineData("leader-epoch-checkpoint", true)]
    [InlineData("leader-epoch-checkpoint", false)]
    [InlineData("log-start.checkpoint", true)]
    [InlineData("recovery-point.checkpoint", false)]
    [InlineData("clean-close.checkpoint", true)]
    public void A_flipped_bit_changes_no_result(string ending, bool isClosed)
    {
        var log = Written();
        var expected = Results(log);
        (isClosed ? log.Close : (Action)log.Dispose)();
        var (disk, random) = (_fixture.Disk, new Random(1));
        var files = disk.Contents().Where(file => file.Key.EndsWith(ending, StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(files);

        foreach (var (path, bytes) in files)
        {
            for (var at = 0; at < bytes.Length; at++)
            {
                var (damaged, bit) = (bytes.ToArray(), random.Next(8));
                damaged[at] ^= (byte)(1 << bit);
                _fixture.Disk = disk.Copy();
                _fixture.Overwrite(path, damaged);
                using var reopened = Open();
                Assert.True(expected == Results(reopened), $"bit {bit} of byte {at} of {path}");
            }
        }
    }

    [Fact]
    public void Aborted_transactions_that_are_damaged_while_the_log_is_open_are_rebuilt_in_their_file()
    {
        using var log = Written();
        var (path, expected) = (PathOf(AbortedIndex.FileName), Results(log));
        var intact = _fixture.Disk.Contents()[path];

        _fixture.Overwrite(path, new byte[intact.Length]);

        Assert.Equal(expected, Results(log));
        Assert.Equal(intact, _fixture.Disk.Contents()[path]);
    }

    [Fact]
    public void A_damaged_copy_of_the_log_start_is_written_again()
    {
        Written().Close();
        var intact = _fixture.Disk.Contents()[PathOf(LogCheckpoints.LogStartName)];
        _fixture.Damage(PathOf(LogCheckpoints.LogStartName), 15);

        Assert.Contains(LogCheckpoints.LogStartName, Open().Recovery.RebuiltIndexes);
        Assert.Equal(intact, _fixture.Disk.Contents()[PathOf(LogCheckpoints.LogStartName)]);
    }

    [Theory]
    [InlineData(CleanerCheckpoint.FileName)]
    [InlineData(SealedSegments.FileName)]
    public void A_flipped_bit_in_a_summary_of_many_segments_changes_no_result(string name)
    {
        _fixture.Settings = _fixture.Settings with { SegmentBytes = 100 };
        var log = Written(count: 110);
        var cleaning = log.BeginCleaning(new CleaningRules(0, TimeSpan.Zero, null, TimeSpan.FromDays(1), Offset.Zero), 1000)!;
        while (cleaning.Next() is { } step)
        {
            for (var parts = 0; step.Advance(4096); parts++) Assert.InRange(parts, 0, 1000);
            log.CompleteStep(cleaning, step);
        }

        log.CompleteCleaning(cleaning);
        var expected = Results(log, withAborted: false);
        log.Close();
        var (disk, random) = (_fixture.Disk, new Random(1));

        for (var round = 0; round < 20; round++)
        {
            _fixture.Disk = disk.Copy();
            _fixture.Damage(PathOf(name), random.Next(disk.Contents()[PathOf(name)].Length));
            using var reopened = Open();
            Assert.Equal(expected, Results(reopened, withAborted: false));
            Assert.Contains(reopened.CleanedTo, (Offset[])[Offset.Zero, cleaning.End]);
        }
    }

    /// <param name="withAborted">Whether to include the aborted transactions. They cannot be compared for a compacted log that has lost its
    /// checkpoint, because it also lists transactions whose records are gone.</param>
    private static string Results(PartitionLog log, bool withAborted = true)
    {
        var (end, all) = (log.Offsets.End, new List<object?> { log.Offsets.Start, log.Offsets.End, log.FirstOpenTransaction });
        for (var offset = end + -1; offset >= log.Offsets.Start; offset += -1)
        {
            var read = log.Read(offset, end, 1, firstBatchWhole: true);
            using var batches = read.Batches!;
            all.AddRange([Crc32C.Of(batches.Bytes.Span), log.EpochAt(offset), log.FindByTimestamp(TimeOf(offset.Value), end)]);
            all.AddRange(withAborted ? log.AbortedBetween(offset, read.Next).Cast<object>() : []);
        }

        all.Add(log.FindMaxTimestamp(end));
        all.AddRange(log.Producers.OrderBy(each => each.ProducerId).Cast<object>());
        return string.Join('\n', all);
    }

    private static long TimeOf(long offset) => 1000 + (offset * 10) + (offset * 7 % 25);

    private PartitionLog Open() => PartitionLog.Open(_fixture.Disk, Folder, _fixture.Settings, _fixture.Clock, new RecoveryOptions());

    /// <summary>Overlapping transactions of three producers in several epochs, with timestamps out of order.</summary>
    private PartitionLog Written(int count = 50)
    {
        var (log, sequences, random) = (Open(), new int[3], new Random(1));
        for (var offset = 0; offset < count; offset++)
        {
            var (producer, epoch) = (random.Next(3), Epoch(1 + (offset / 15)));
            var sequence = sequences[producer];
            var batch = new BatchWriter { IsTransactional = true, ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence };
            batch.Add(TimeOf(offset), Encoding.UTF8.GetBytes($"k{offset}"), "value"u8);
            var ends = log.HasOpenTransaction(producer, 0) && random.Next(2) == 0;
            var type = random.Next(3) == 0 ? ControlType.Commit : ControlType.Abort;
            var bytes = ends ? ControlRecord.EndMarker(type, producer, 0, 0, TimeOf(offset), offset) : batch.ToArray();
            Assert.Equal(AppendVerdict.Appended, log.Append(bytes, epoch).Verdict);
            sequences[producer] += ends ? 0 : 1;
        }

        log.Offsets.Committed(log.Offsets.End);
        log.DeleteBefore(At(Start));
        log.Flush();
        return log;
    }
}
