using System.Buffers.Binary;
using ActorBroker.Testing;
using static ActorBroker.Log.Tests.LogFixture;

namespace ActorBroker.Log.Tests.Producers;

/// <summary>How a log follows the transactions that its batches belong to.</summary>
public sealed class TransactionTests
{
    private readonly LogFixture _fixture = new() { Settings = Small with { SegmentBytes = 500 } };
    private readonly Dictionary<long, int> _sequences = [];

    [Fact]
    public void An_open_transaction_holds_back_the_last_stable_offset()
    {
        var log = _fixture.Open();
        log.Append(Batch("plain"), Epoch(1));
        Write(log, 7);
        Write(log, 8);
        log.Append(Batch("plain"), Epoch(1));
        log.Offsets.Committed(log.Offsets.End);
        Assert.Equal(At(1), log.LastStable);

        Assert.Equal(AppendVerdict.Appended, End(log, 7, isCommitted: true, number: 1));
        log.Offsets.Committed(log.Offsets.End);
        Assert.Equal(At(2), log.LastStable);

        End(log, 8, isCommitted: false, number: 1);
        log.Offsets.Committed(log.Offsets.End);
        Assert.Equal(log.Offsets.End, log.LastStable);
        Assert.Equal([new AbortedTransaction(8, At(2), At(5))], log.AbortedBetween(At(0), At(3)));
        Assert.Equal([new AbortedTransaction(8, At(2), At(5))], log.AbortedBetween(At(5), At(6)));
        Assert.Empty(log.AbortedBetween(At(0), At(2)));
        Assert.Empty(log.AbortedBetween(At(6), At(7)));
    }

    [Fact]
    public void A_duplicate_marker_does_not_end_a_later_transaction()
    {
        var log = _fixture.Open();
        Write(log, 7);
        End(log, 7, isCommitted: true, number: 30);
        Write(log, 7);

        Assert.Equal(AppendVerdict.Duplicate, End(log, 7, isCommitted: true, number: 30));
        Assert.True(log.HasOpenTransaction(7, 0));
        Assert.Equal(AppendVerdict.Appended, End(log, 7, isCommitted: false, number: 31, epoch: 1));
        Assert.Equal(AppendVerdict.InvalidProducerEpoch, End(log, 7, isCommitted: false, number: 32, epoch: 0));
        Assert.Equal(AppendVerdict.InvalidProducerEpoch, log.Append(Transactional(7, 0, 2), Epoch(1)).Verdict);
    }

    [Theory]
    [InlineData(CrashKind.LoseNothing)]
    [InlineData(CrashKind.LoseUnflushed)]
    [InlineData(CrashKind.TearWrites)]
    [InlineData(CrashKind.LoseSectors)]
    public void Aborted_transactions_are_known_after_any_crash(CrashKind kind)
    {
        for (var seed = 0; seed < 40; seed++)
        {
            _sequences.Clear();
            var fixture = new LogFixture { Settings = Small with { SegmentBytes = 500 } };
            var log = fixture.Open();
            var random = new Random(seed);
            var (aborted, number) = (new List<AbortedTransaction>(), 0);
            for (var i = 0; i < 60; i++)
            {
                var first = log.Offsets.End;
                Write(log, 7);
                var isCommitted = random.Next(2) == 0;
                End(log, 7, isCommitted, ++number);
                if (!isCommitted) aborted.Add(new AbortedTransaction(7, first, first + 1));
                if (random.Next(20) == 0) log.Flush();
            }

            if (seed % 4 == 0) log.Close();
            else log.Dispose();
            fixture.Crash(kind, seed);
            log = fixture.Open();

            Assert.Equal(aborted.Where(each => each.Last < log.Offsets.End), log.AbortedBetween(At(0), log.Offsets.End));
        }
    }

    [Fact]
    public void A_transaction_whose_marker_is_truncated_is_open_again()
    {
        var log = _fixture.Open();
        Write(log, 7);
        log.Offsets.Committed(log.Offsets.End);
        End(log, 7, isCommitted: false, number: 1);
        log.TruncateTo(At(1));

        Assert.True(log.HasOpenTransaction(7, 0));
        Assert.Empty(log.AbortedBetween(At(0), At(1)));
        Assert.Equal(AppendVerdict.Appended, End(log, 7, isCommitted: false, number: 1));
        Assert.Single(log.AbortedBetween(At(0), At(1)));
    }

    /// <summary>In version 2 of the transaction protocol (KIP-890), the marker that ends a transaction has the next producer
    /// epoch.</summary>
    [Fact]
    public void A_marker_may_bring_the_next_epoch()
    {
        var log = _fixture.Open();
        for (short epoch = 0; epoch < 3; epoch++)
        {
            log.Append(Transactional(7, epoch, 0), Epoch(1));
            Assert.Equal(AppendVerdict.Appended, End(log, 7, isCommitted: epoch != 1, number: epoch, (short)(epoch + 1)));
        }

        Assert.Equal([new AbortedTransaction(7, At(2), At(3))], log.AbortedBetween(At(0), At(6)));
        Assert.Equal(AppendVerdict.InvalidProducerEpoch, log.Append(Transactional(7, 2, 1), Epoch(1)).Verdict);
    }

    [Fact]
    public void A_snapshot_from_before_transactions_is_read()
    {
        var bytes = new byte[18 + 31 + 4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, 0x41425053);
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(4), 1);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(6), 1);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(10), 9);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(18), 77);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(18 + 22), -1);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(49), Crc32C.Of(bytes.AsSpan(0, 49)));
        var table = new ProducerTable();

        Assert.True(ProducerSnapshot.TryDecode(bytes, At(9), table));
        Assert.Equal(77, Assert.Single(table.All).ProducerId);
        Assert.Equal(-1, Assert.Single(table.All).LastTransactionNumber);
    }

    [Fact]
    public void A_flush_that_overtakes_another_also_covers_the_aborted_transactions()
    {
        var log = _fixture.Open();
        Write(log, 7);
        End(log, 7, isCommitted: false, number: 1);
        _ = log.BeginFlush();

        log.Close();
        _fixture.Crash(CrashKind.LoseUnflushed);

        Assert.NotEmpty(_fixture.Disk.Peek(PathOf(AbortedIndex.FileName)));
    }

    private static byte[] Transactional(long producer, short epoch, int sequence)
    {
        var writer = new BatchWriter { IsTransactional = true, ProducerId = producer, ProducerEpoch = epoch, BaseSequence = sequence };
        writer.Add(1, "key"u8, "value"u8);
        return writer.ToArray();
    }

    private static AppendVerdict End(PartitionLog log, long producer, bool isCommitted, long number, short epoch = 0) =>
        log.Append(
            ControlRecord.EndMarker(isCommitted ? ControlType.Commit : ControlType.Abort, producer, epoch, 0, 1, number), Epoch(1)).Verdict;

    private void Write(PartitionLog log, long producer)
    {
        var sequence = _sequences.GetValueOrDefault(producer);
        _sequences[producer] = sequence + 1;
        Assert.Equal(AppendVerdict.Appended, log.Append(Transactional(producer, 0, sequence), Epoch(1)).Verdict);
    }
}
