using System.Text;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions.Tiering;

/// <summary>A <see cref="ReplicaTrio"/> with a tiered topic that, by default, keeps no uploaded record on the nodes. A replica's root
/// (<c>RemoteRoot</c>) is its pointer to the current manifest in the object store.</summary>
internal static class TieredTrio
{
    public static readonly ObjectFault Failure = new(default, ObjectOutcome.Fails), Hang = new(TimeSpan.FromDays(1));

    public static Task<ReplicaTrio> StartAsync(int replicas, params string[] configs) => StartWithAsync(replicas, [], configs);

    /// <param name="configs">As name=value.</param>
    public static Task<ReplicaTrio> StartWithAsync(int replicas, string[] settings, params string[] configs)
    {
        string[] all =
            [.. configs, "remote.storage.enable=true", "local.retention.bytes=0", "remote.log.upload.interval.ms=100", "retention.ms=-1"];
        var pairs = all.Select(each => each.Split('=')).DistinctBy(pair => pair[0]).Select(pair => (pair[0], pair[1]));
        return ReplicaTrio.StartAsync([.. Enumerable.Range(1, replicas)], settings, [.. pairs]);
    }

    /// <param name="records">As key=value; without a value a tombstone.</param>
    public static byte[] Keyed(long timestamp, params string[] records) => new BatchWriter().Keyed(timestamp, records);

    public static byte[] Keyed(this BatchWriter batch, long timestamp, params string[] records)
    {
        foreach (var parts in records.Select(each => each.Split('=')))
        {
            batch.Add(timestamp, Encoding.UTF8.GetBytes(parts[0]), parts.Length > 1 ? Encoding.UTF8.GetBytes(parts[1]) : null);
        }

        return batch.ToArray();
    }

    public static Fetch From(long offset) => new(default, new Offset(offset), 1 << 20, 0, LeaderEpoch.None);

    /// <returns>Null if the request is refused.</returns>
    public static async Task<long?> OffsetAsync(this ReplicaTrio trio, OffsetQuery request, long timestamp = 0, int node = 1) =>
        (await trio.AskAsync(node, new FindOffset(default, request, timestamp, LeaderEpoch.None)) as OffsetFound)?.Offset.Value;

    public static Task ReachesAsync(this ReplicaTrio trio, OffsetQuery request, long offset, int node = 1) =>
        Eventually.GetAsync(() => trio.OffsetAsync(request, node: node), found => found == offset, what: $"{request} {offset}");

    /// <summary>Waits until the leader has no local records.</summary>
    public static async Task OffloadedAsync(this ReplicaTrio trio, int node = 1) =>
        await trio.ReachesAsync(OffsetQuery.EarliestLocal, (await trio.OffsetAsync(OffsetQuery.Latest, node: node))!.Value, node);

    /// <summary>Makes one remote segment of each batch.</summary>
    public static async Task OffloadAsync(this ReplicaTrio trio, params byte[][] batches)
    {
        foreach (var batch in batches)
        {
            Assert.IsType<Appended>(await trio.AppendAsync(1, batch));
            await trio.OffloadedAsync();
        }
    }

    public static Task OffloadAsync(this ReplicaTrio trio, params string[] values) =>
        trio.OffloadAsync([.. values.Select(value => KafkaRequests.Batch(value))]);

    public static string[] Names(this ReplicaTrio trio, string kind = "segments") =>
        [.. trio.Bucket.Objects.Keys.Where(name => name.Split('/')[3] == kind).Order(StringComparer.Ordinal)];

    public static bool BucketHas(this ReplicaTrio trio, string text) =>
        trio.Bucket.Objects.Values.Any(bytes => bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    public static string RootPath(this ReplicaTrio trio, int node) =>
        Path.Combine(trio[node].Storage.FolderOf(ReplicaTrio.Name), TieredLog.FileName);

    public static RemoteRoot? RootOf(this ReplicaTrio trio, int node) =>
        RootFile.Decode(trio[node].Files.ReadAll(trio.RootPath(node)) ?? []);

    public static Task UploadFailedAsync(this ReplicaTrio trio) =>
        Eventually.TrueAsync(() => trio[1].Storage.Bucket.Uploads.Partitions.Any(lag => lag.Error is not null));

    /// <summary>Makes every request of a kind hang.</summary>
    /// <returns>Completes with the first of them.</returns>
    public static Task HangAsync(this ReplicaTrio trio, ObjectOperation hanging)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        trio.Bucket.Faults = (operation, _) =>
        {
            if (operation != hanging)
            {
                return default;
            }

            reached.TrySetResult();
            return Hang;
        };
        return reached.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public static async Task DeleteBeforeAsync(this ReplicaTrio trio, long offset, int node = 1) => Assert.Equal(
        offset, Assert.IsType<RecordsDeleted>(await trio.AskAsync(node, new DeleteRecords(default, new Offset(offset)))).LogStart.Value);

    public static async Task TransactAsync(this ReplicaTrio trio, long producer, string record, ControlType? end)
    {
        var batch = new BatchWriter { ProducerId = producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        Assert.IsType<Appended>(await trio.AppendAsync(1, batch.Keyed(1, record)));
        if (end is { } type)
        {
            Assert.IsType<Appended>(await trio.AppendAsync(1, ControlRecord.EndMarker(type, producer, 0, 0, 1)));
        }
    }

    public static async Task RestartAndLeadAsync(this ReplicaTrio trio, int node)
    {
        var epoch = trio.EpochOf(node);
        await trio.KillAsync(node);
        await trio.RestartAsync(node);
        await trio.LeaderAsync(epoch, node);
        trio.Publish(trio.Partition with { Epoch = new(trio.EpochOf(node)) });
    }

    /// <summary>Delays the first read of a segment from now on, so that something else can overtake it.</summary>
    /// <returns>Completes when that read has begun.</returns>
    public static Task DelayNextReadAsync(this ReplicaTrio trio, TimeSpan delay)
    {
        var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        trio.Bucket.Faults = (operation, name) =>
            operation == ObjectOperation.Read && name.Contains("/segments/", StringComparison.Ordinal) && reached.TrySetResult()
                ? new(delay)
                : default;
        return reached.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public static async Task<int> FailOverAsync(this ReplicaTrio trio)
    {
        var epoch = trio.EpochOf(1);
        await trio.KillAsync(1);
        return await trio.LeaderAsync(epoch, 2, 3);
    }
}
