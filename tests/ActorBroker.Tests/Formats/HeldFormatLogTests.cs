using ActorBroker.Log;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Keys;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Storage;
using static ActorBroker.Tests.Formats.GoldenDisk;

namespace ActorBroker.Tests.Formats;

/// <summary>The files in a partition's folder.</summary>
public sealed class HeldFormatLogTests
{
    private const string Folder = "t-0", SwapName = "cleaned-swap.checkpoint";

    private static readonly LogSettings Settings =
        LogSettings.Default with { IndexIntervalBytes = 64, RecoveryPointBytes = 0, SmallLogBytes = 0, TracksWrittenEnd = true };

    [Fact]
    public void Segments_indexes_and_checkpoints_keep_their_bytes()
    {
        var golden = new GoldenFile("log");
        var disk = new GoldenDisk(golden);
        FolderIdentity.Claim(new NodeStorage(disk.Files, "node", TimeProvider.System), Folder, JsonSamples.Id);
        using var log = Open(disk, Settings);
        Append(log, Transactions());
        log.Roll();
        Append(log, Batch(), Batch());
        log.Roll();
        log.Append(Batch(producer: 9), new LeaderEpoch(4));
        log.Flush();
        disk.AddChanges("flushed");

        golden.Add(SwapName, Compact(log, disk));
        log.DeleteBefore(new Offset(1));
        log.Close();
        disk.AddChanges("closed");
        golden.AddMembers(typeof(PartitionLog).Assembly.GetType("ActorBroker.Log.CheckpointKind", throwOnError: true)!);
        golden.AddMembers(typeof(ControlType), typeof(CompressionCodec), typeof(Destination), typeof(KeyEntryKind));
        golden.Verify();
    }

    [Fact]
    public void A_small_log_keeps_its_bytes()
    {
        var golden = new GoldenFile("small-log");
        var disk = new GoldenDisk(golden);
        using var log = Open(disk, LogSettings.Default with { SmallLogBytes = 4096, DefersCheckpoints = true });
        Append(log, Batch());
        log.Close();
        disk.AddChanges("closed");
        golden.Verify();
    }

    /// <summary>What a crash leaves in format 9. A release's fixtures are stopped cleanly, and so have an empty shared log.</summary>
    [Fact]
    public void The_shared_log_keeps_its_bytes()
    {
        var golden = new GoldenFile("shared-log");
        var disk = new GoldenDisk(golden);
        var shared = new SharedLog(disk.Files, "node");
        shared.Connect(process: 7, ownFlushesPerCall: 1, static () => { });
        using var writer = new SharedLogWriter(shared, SharedLogWriter.FileBytesMin);
        using var log = PartitionLog.Open(disk.Files, Folder, Settings, disk.Files.Clock, new RecoveryOptions { SharedLog = shared });
        for (var i = 0; i < 3; i++)
        {
            Append(log, Batch());
            var ticket = log.BeginFlush(isAwaited: true);
            ticket.Run();
            log.CompleteFlush(ticket);
            if (writer.NextJob(mayCreate: true) is not { } creation) continue;
            creation.Run();
            writer.Complete(creation);
        }

        Append(log, Batch());
        var flush = log.TryBeginSharedFlush()!;
        writer.Write([flush]);
        Assert.True(log.CompleteSharedFlush(flush));
        disk.AddChanges("shared");
        golden.Verify();
    }

    [Fact]
    public void Damage_files_keep_their_bytes()
    {
        var golden = new GoldenFile("damage");
        var disk = new GoldenDisk(golden);
        using (var log = Open(disk, Settings))
        {
            Append(log, Batch(), Batch(), Batch());
            log.Flush();
            var (file, position) = log.PlaceOf(new Offset(4));
            disk.Files.Corrupt(file, (int)position + BatchView.HeaderBytes, [0xFF]);
            log.Damage.Verify(Offset.Zero, log.Offsets.End);
            log.Damage.Save();
            log.Damage.SetCutTail(new Offset(5));
            disk.AddChanges("damaged");
            Append(log, Batch(), Batch());
            disk.Files.Shorten(file, (int)log.PlaceOf(new Offset(8)).Position);
        }

        using var reopened = Open(disk, Settings);
        disk.AddChanges("recovered");
        golden.Verify();
    }

    [Fact]
    public void Delayed_records_and_their_index_keep_their_bytes()
    {
        const int EnoughForASortedRun = 1100;
        var golden = new GoldenFile("delays");
        var disk = new GoldenDisk(golden);
        using var log = Open(disk, Settings);
        Append(log, Delayed(new(Destination.DeadLetters, NowMs + 1, 2, Cancels: false), count: 1));
        log.DelayedRecords!.CatchUp();
        golden.Add("release marker", log.DelayedRecords.Take(Destination.DeadLetters, NowMs + 9, 1000, null, isStamped: false).Note);
        log.DelayedRecords.PutBack(Destination.DeadLetters);
        disk.AddChanges("delayed");

        Append(log, Delayed(new(Destination.Partition, NowMs + 3, 4, Cancels: false), EnoughForASortedRun));
        Append(log, Delayed(new(Destination.Partition, NowMs + 5, 6, Cancels: true), count: 1));
        Assert.True(log.DelayedRecords.CatchUp());
        log.Close();
        disk.AddChanges("closed");
        golden.Verify();
    }

    [Fact]
    public void Key_versions_and_their_index_keep_their_bytes()
    {
        var golden = new GoldenFile("keys");
        var disk = new GoldenDisk(golden);
        var plain = ViewOf(Batch());
        using var records = new RecordReader(plain);
        using var stamped = VersionHeaders.Stamp(plain, records, [5, 6]);
        var carried = CarriedVersions.Batch([new KeyEntry(KeyHash.Of("old"u8), 1, 2, default)], new CarriedRange(3, 4), NowMs);
        golden.Add("stamped", stamped.Bytes.ToArray());
        golden.Add("carried", carried);

        using var index = KeyIndex.Open(disk.Files, Folder, new KeyIndexMemory(KeyIndexMemory.BytesDefault), damage => throw damage);
        index.State.Placement.Follow(new(true, "murmur2"), partition: 0);
        foreach (var batch in (byte[][])[.. Transactions(), stamped.Bytes.ToArray(), carried, Batch(producer: 9)])
        {
            BatchView.Stamp(batch, new Offset(index.State.End), new LeaderEpoch(3));
            BatchIndexer.Apply(index, ViewOf(batch));
        }

        using var job = index.NextJob(new LogBounds(index.State.End, 0, 0, 0, MustSave: true))!;
        for (var parts = 0; job.Advance(); parts++) Assert.InRange(parts, 0, 100);
        disk.AddChanges("saved");
        golden.Verify();
    }

    private static PartitionLog Open(GoldenDisk disk, LogSettings settings) =>
        PartitionLog.Open(disk.Files, Folder, settings, disk.Files.Clock, new RecoveryOptions(HasKeptPower: true));

    private static BatchView ViewOf(byte[] bytes)
    {
        Assert.Equal(BatchError.None, BatchView.Read(bytes, int.MaxValue, out var batch));
        return batch;
    }

    private static void Append(PartitionLog log, params byte[][] batches)
    {
        foreach (var batch in batches) log.Append(batch, new LeaderEpoch(3));
        log.Offsets.Committed(log.Offsets.End);
    }

    /// <returns>The swap checkpoint. It exists only while segments are merged, but a crash leaves it to the next start.</returns>
    private static byte[] Compact(PartitionLog log, GoldenDisk disk)
    {
        byte[] swap = [];
        var cleaning = log.BeginCleaning(new CleaningRules(0, TimeSpan.Zero, null, TimeSpan.FromDays(1), log.Offsets.End), keysMax: 10)!;
        while (cleaning.Next() is { } step)
        {
            for (var parts = 0; step.Advance(int.MaxValue); parts++) Assert.InRange(parts, 0, 100);
            swap = disk.Files.ReadAll(Path.Combine(Folder, SwapName)) ?? swap;
            log.CompleteStep(cleaning, step);
        }

        log.CompleteCleaning(cleaning);
        return swap;
    }

    private static byte[][] Transactions() =>
    [
        Batch(),
        Batch(producer: 7), ControlRecord.EndMarker(ControlType.Abort, 7, 1, 2, NowMs - 2),
        Batch(producer: 8), ControlRecord.EndMarker(ControlType.Commit, 8, 1, 2, NowMs - 1, number: 5),
    ];

    private static byte[] Batch(long? producer = null)
    {
        var batch = producer is { } id ? new BatchWriter { ProducerId = id, ProducerEpoch = 1, BaseSequence = 0, IsTransactional = true }
            : new BatchWriter();
        batch.Add(NowMs - 9, "key"u8, "value"u8, [new RecordHeader("header", [1])]);
        batch.Add(NowMs - 8, "deleted"u8, NullableBytes.Null);
        return batch.ToArray();
    }

    private static byte[] Delayed(Hold hold, int count)
    {
        var sent = ViewOf(Batch());
        var delayed = new HeldBatchWriter(sent);
        using var records = new RecordReader(sent);
        Assert.True(records.MoveNext());
        for (var i = 0; i < count; i++) delayed.Add(hold, records.Current, new HeaderChange(_ => false));
        return delayed.ToArray(isFollowed: false, NowMs);
    }
}
