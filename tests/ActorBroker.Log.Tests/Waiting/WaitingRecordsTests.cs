using System.Text;
using ActorBroker.Testing;

namespace ActorBroker.Log.Tests.Waiting;

/// <summary>Delayed delivery on a log with a single replica. A <c>Hold</c> says when and where a delayed record is delivered. Releasing a
/// due record appends it as an ordinary record, after a release marker (<c>Note</c>).</summary>
public sealed class WaitingRecordsTests : IDisposable
{
    private readonly LogFixture _fixture = new() { Settings = LogFixture.Small with { SegmentBytes = 256 * 1024 } };
    private PartitionLog _log;
    private LeaderEpoch _epoch = new(1);

    public WaitingRecordsTests() => _log = _fixture.Open();

    public void Dispose() => _log.Dispose();

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(CrashKind.LoseNothing)]
    [InlineData(CrashKind.LoseSectors)]
    public void More_delayed_records_than_fit_in_memory_are_delivered_once_and_in_order_across_crashes(CrashKind kind)
    {
        var random = new Random(1);
        var expected = new SortedDictionary<(long DueMs, int Number), string>();
        var keys = new Dictionary<string, (long, int)>();
        for (var number = 0; number < 75_000;)
        {
            var entries = new List<(string, Hold)>();
            for (var end = number + random.Next(1, 150); number < end; number++)
            {
                var isCancelling = random.Next(10) == 0;
                var (key, afterMs) = ($"k{(isCancelling ? random.Next(number + 1) : number)}", random.Next(1, 60_000));
                entries.Add((key, new Hold(isCancelling ? Destination.Nowhere : Destination.Partition, 0, afterMs, isCancelling)));
                if (!isCancelling) expected.Add(keys[key] = (_fixture.Clock.NowMs + afterMs, number), key);
                else if (keys.TryGetValue(key, out var cancelled)) expected.Remove(cancelled);
            }

            Write(DelayedBatch(isFollowed: false, [.. entries]));
            if (random.Next(500) == 0) Crash(kind);
        }

        var released = new List<string>();
        for (var second = 0; second < 60; second++)
        {
            _fixture.Clock.Advance(TimeSpan.FromSeconds(1));
            released.AddRange(ReleaseDue());
            Assert.Equal(expected.Keys.TakeWhile(each => each.DueMs <= _fixture.Clock.NowMs).Count(), released.Count);
            if (second % 7 == 0) DeleteDeliveredSegments();
            if (second % 20 == 10) Crash(kind);
        }

        Assert.Equal(expected.Values, released);
        DeleteDeliveredSegments();
        Assert.Null(_log.DelayedRecords);
        Assert.DoesNotContain(_fixture.Disk.Contents().Keys, path => path.Contains("waiting", StringComparison.Ordinal));
    }

    [Fact]
    public void A_release_marker_without_its_records_releases_nothing()
    {
        Write(DelayedBatch(isFollowed: false, Due("a")));
        Write(_log.DelayedRecords!.Take(Destination.Partition, _fixture.Clock.NowMs, 1000, null, isStamped: false).Note);
        Crash(CrashKind.LoseNothing);

        Assert.False(_log.DelayedRecords.IsReadyIn(_epoch, out var closing));
        Write(closing!);
        Assert.Equal(["a"], ReleaseDue());
        Assert.Equal(0, _log.DelayedRecords.Count);
    }

    [Fact]
    public void Delayed_records_without_the_rest_of_their_batch_are_not_scheduled_since_their_producer_resends_them()
    {
        Write(DelayedBatch(isFollowed: true, Due("a")));
        Crash(CrashKind.LoseNothing);
        Write(LogFixture.Produced(7, 0, 0), before: DelayedBatch(isFollowed: true, Due("a")));

        Assert.Equal(["a"], ReleaseDue());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(600_000)]
    public void Delayed_records_of_any_size_wait_for_the_rest_of_their_batch_without_a_busy_loop(int keyBytes)
    {
        _log.Settings = _fixture.Settings with { SegmentBytes = 4 * 1024 * 1024 };

        Write(DelayedBatch(isFollowed: true, Due(new string('k', keyBytes))));

        Assert.True(_log.DelayedRecords!.CatchUp());
        Assert.Equal(0, _log.DelayedRecords.Count);
        Write(LogFixture.Produced(7, 0, 0));
        Assert.Equal(1, _log.DelayedRecords.Count);
    }

    [Fact]
    public void A_release_marker_does_not_cover_records_delayed_while_it_was_in_flight()
    {
        Write(DelayedBatch(isFollowed: false, Due("a")));
        var release = _log.DelayedRecords!.Take(Destination.Partition, _fixture.Clock.NowMs, 1000, null, isStamped: false);
        _fixture.Clock.AdjustTime(_fixture.Clock.GetUtcNow().AddSeconds(-10));
        Write(DelayedBatch(isFollowed: false, Due("earlier")));
        Write(release.Records!, release.Note);

        Assert.Equal(["earlier"], ReleaseDue());
    }

    [Fact]
    public void Control_batch_of_a_delayed_record_is_kept_until_its_release_is_flushed()
    {
        Write(DelayedBatch(isFollowed: false, Due("a")));
        _log.Flush();
        ReleaseDue();

        // BeginLetGo and TryLetGo unpin the part of the log whose delayed records have all been delivered.
        _log.DelayedRecords!.BeginLetGo();
        Assert.False(_log.DelayedRecords.TryLetGo());

        _fixture.Crash(CrashKind.LoseUnflushed);
        Reopen();
        Assert.Equal(["a"], ReleaseDue());
    }

    [Fact]
    public void Compaction_moves_delayed_records_and_removes_them_only_after_their_release()
    {
        _log.Settings = _fixture.Settings = LogFixture.Small;
        WriteRecordsWithOneKey();
        Write(DelayedBatch(isFollowed: false, ("waits", new Hold(Destination.Partition, 0, 3_600_000, Cancels: false))));
        Compact();
        Assert.Contains("waits", Bytes(), StringComparison.Ordinal);

        _fixture.Clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal(["waits"], ReleaseDue());
        UnpinDelivered();
        Compact();
        Assert.Equal(1, Bytes().AsSpan().Count("waits\nwaits"));    // key, length, value

        string Bytes() =>
            string.Concat(
                _fixture.Disk.Contents().Where(file => file.Key.EndsWith(".log", StringComparison.Ordinal))
                    .Select(file => Encoding.Latin1.GetString(file.Value)));
    }

    [Fact]
    public void A_record_that_was_damaged_while_it_waited_is_not_shown()
    {
        Write(DelayedBatch(isFollowed: false, Due("precious")));
        _fixture.Damage(LogFixture.LogPath(0), _log.SizeInBytes - 4);

        Assert.Throws<LogCorruptException>(() => ReleaseDue());
    }

    /// <summary>Each case flips one bit in a file of the index of delayed records: its state file, a sorted run of entries, or the table of
    /// cancellations.</summary>
    [Fact]
    public void A_flipped_bit_in_the_index_changes_no_delivery()
    {
        var later = new Hold(Destination.Partition, _fixture.Clock.NowMs + 1000, 0, Cancels: false);
        Write(DelayedBatch(isFollowed: false, [.. Enumerable.Range(0, 1100).Select(key => ($"k{key}", later))]));
        Write(DelayedBatch(isFollowed: false, ("k7", new Hold(Destination.Nowhere, 0, 0, Cancels: true))));
        _log.Close();
        _fixture.Clock.Advance(TimeSpan.FromSeconds(1));
        var (disk, random, reopened) = (_fixture.Disk, new Random(1), 0);
        var files = disk.Contents().Where(file => file.Key.Contains("waiting", StringComparison.Ordinal)).ToArray();
        Assert.Equal(4, files.Length);

        foreach (var (path, bytes) in files)
        {
            var used = Enumerable.Range(0, bytes.Length).Where(at => bytes[at] != 0).ToArray();
            foreach (var position in random.GetItems(used, 25))
            {
                _fixture.Disk = disk.Copy();
                _fixture.Damage(path, position);
                Reopen();
                List<string> values = [];
                if (Xunit.Record.Exception(() => ReleaseDue(values)) is { } failure)
                {
                    Assert.Contains("the index of delayed records is rebuilt", failure.Message, StringComparison.Ordinal);
                    reopened++;
                    _log.Close();
                    Reopen();
                    ReleaseDue(values);
                }

                Assert.Equal(Enumerable.Range(0, 1100).Where(key => key != 7).Select(key => $"k{key}"), values);
            }
        }

        Assert.InRange(reopened, 40, 50);
    }

    private static (string, Hold) Due(string key) => (key, new Hold(Destination.Partition, 0, 0, Cancels: false));

    /// <param name="entries">Each has its key as its value.</param>
    private byte[] DelayedBatch(bool isFollowed, params (string Key, Hold Hold)[] entries)
    {
        var sent = new BatchWriter();
        foreach (var (key, _) in entries) sent.Add(1, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(key));
        BatchView.Read(sent.ToArray(), int.MaxValue, out var batch);

        // HeldBatchWriter builds the control batch that stores delayed records.
        var (held, headers) = (new HeldBatchWriter(batch), new HeaderChange(_ => false));
        using var records = new RecordReader(batch);
        foreach (var record in records) held.Add(entries[record.OffsetDelta].Hold, record, headers);
        return held.ToArray(isFollowed, _fixture.Clock.NowMs);
    }

    private void Write(byte[] batch, byte[]? before = null)
    {
        Assert.Equal(AppendVerdict.Appended, _log.Stage(batch, _epoch, before: before).Verdict);
        _log.WriteStaged();
        Commit();
    }

    private void Commit()
    {
        _log.Offsets.Committed(_log.Offsets.End);
        for (var steps = 0; _log.DelayedRecords?.CatchUp() == false; steps++) Assert.InRange(steps, 0, 100);
    }

    private List<string> ReleaseDue() => ReleaseDue([]);

    private List<string> ReleaseDue(List<string> values)
    {
        while (_log.DelayedRecords?.NextDueMs(Destination.Partition) <= _fixture.Clock.NowMs)
        {
            Assert.True(_log.DelayedRecords.IsReadyIn(_epoch, out _));
            var release = _log.DelayedRecords.Take(Destination.Partition, _fixture.Clock.NowMs, 4000, null, isStamped: false);
            Write(release.Records ?? release.Note, release.Records is null ? null : release.Note);
            values.AddRange(LogFixture.Records(release.Records).Select(record => record.Value));
        }

        return values;
    }

    private void UnpinDelivered()
    {
        _log.DelayedRecords!.BeginLetGo();
        _log.Flush();
        Assert.True(_log.DelayedRecords.TryLetGo());
    }

    private void DeleteDeliveredSegments()
    {
        UnpinDelivered();
        _log.ApplyRetention(null, 0, _log.Offsets.HighWatermark);
    }

    private void WriteRecordsWithOneKey()
    {
        for (var i = 0; i < 50; i++)
        {
            var batch = new BatchWriter();
            batch.Add(1, "same"u8, new byte[50]);
            Write(batch.ToArray());
        }
    }

    /// <summary>Compacts twice, because tombstone-like records are removed only by the second pass.</summary>
    private void Compact()
    {
        for (var round = 0; round < 2; round++)
        {
            WriteRecordsWithOneKey();
            _log.Flush();
            _fixture.Clock.Advance(TimeSpan.FromSeconds(1));
            var cleaning = _log.BeginCleaning(new CleaningRules(0, TimeSpan.Zero, null, TimeSpan.Zero, new Offset(long.MaxValue)), 100)!;
            while (cleaning.Next() is { } step)
            {
                for (var parts = 0; step.Advance(4096); parts++) Assert.InRange(parts, 0, 100);
                _log.CompleteStep(cleaning, step);
            }

            _log.CompleteCleaning(cleaning);
        }
    }

    /// <summary>Crashes and reopens the log. The log is flushed first, but the index of delayed records is not.</summary>
    private void Crash(CrashKind kind)
    {
        _log.Flush();
        _fixture.Crash(kind);
        Reopen();
    }

    private void Reopen()
    {
        (_log, _epoch) = (_fixture.Open(), new LeaderEpoch(_epoch.Value + 1));
        Commit();
    }
}
