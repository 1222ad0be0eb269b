using System.Text.Json.Serialization.Metadata;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Restore;

namespace ActorBroker.Tests.Formats;

/// <summary>The objects in the bucket, and their names.</summary>
public sealed class HeldFormatBucketTests
{
    private static readonly ObjectId Id = new(31, 32, 33);

    private static readonly RemoteSummary Summary = new(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15)
    {
        Progress = new(16, 17, new CompactionPass(true, 18, 19, 20, true, Id, 21, true)),
    };

    internal static RemoteRoot Root => new(22, 23, 24, 25, 26, true, true, new(Id, 27), Summary) { Sweep = new(28, 2) };

    [Fact]
    public void Tiered_objects_keep_their_names_and_bytes()
    {
        var golden = new GoldenFile("tiering");
        using var store = new MemoryObjectStore();
        var names = new RemoteObjects(store, cache: null!, JsonSamples.Id, 1);
        var writer = new BatchWriter();
        writer.Add(GoldenDisk.NowMs, "key"u8, NullableBytes.Null);
        var batch = writer.ToArray();
        RemoteExtent[] extents = [new(Id, 100, 1, 2, 70, 3, 4), new(Id, 200, 2, 5, 170, 6, 7)];
        var compactor = new BatchCompactor(keysMax: 4, Offset.Zero);
        compactor.Map(batch, Offset.Zero, new Offset(1), []);

        golden.Add("root", RootFile.Encode(Root.Encode()));
        golden.Add(names.ManifestName(Id), new RemoteManifest(Summary, [new(1, 2)], extents[..1], extents) { PendingFrom = 8 }.Encode());
        golden.Add(names.PageName(Id), RemoteCoding.Encode(page => RemoteExtent.WriteAll(page, extents)));
        golden.Add(names.SegmentName(Id), SegmentIndex.Of(batch, 0, [new(7, Offset.Zero, new Offset(1))]).Encode());
        golden.Add(CompactionObjects.KeysName(names, Id), SegmentKeys.Of(Id, batch).Encode());
        golden.Add("key map", compactor.Save());
        golden.AddMembers(
            typeof(RemoteRoot), typeof(RemoteManifest), typeof(RemoteSummary), typeof(RemoteExtent), typeof(CompactionProgress),
            typeof(CompactionPass), typeof(SegmentIndex), typeof(SegmentBlock), typeof(SegmentKeys));
        golden.Verify();
    }

    [Fact]
    public async Task Ownership_and_snapshots_keep_their_names_and_bytes()
    {
        var golden = new GoldenFile("cluster-objects");
        var (files, names) = (new GoldenDisk(golden).Files, new ClusterObjects("id"));
        using var store = new MemoryObjectStore();
        files.CreateFolder("data");
        await new PrefixOwnership(store, () => new("id", 1, [1]), files.Clock, TimeSpan.Zero, new(files, "data")).RequireAsync(default);
        foreach (var (name, bytes) in store.Objects.OrderBy(each => each.Key, StringComparer.Ordinal)) golden.Add(name, bytes);

        Add(names.Metadata, SnapshotJson.Default.ClusterSnapshot);
        Add(names.Offsets, SnapshotJson.Default.SnapshotOffsetArray);
        Add(names.Schemas, SnapshotJson.Default.SnapshotRecordArray);
        Add(names.ConnectorTopic(JsonSamples.Id), SnapshotJson.Default.DictionaryStringString);
        Add(names.Source, SnapshotJson.Default.RestoreSource);
        Add(names.Plan, SnapshotJson.Default.RestorePlan);
        Add(names.Request, RestoreJson.Default.RestoreRequest);
        Add(names.Response, RestoreJson.Default.RestoreResponse);
        Add("table restores", StoredTablesJson.Default.TableRestoreArray);
        Add("table metadata copy", StoredTablesJson.Default.MetadataCopy);
        golden.Verify();

        void Add<T>(string name, JsonTypeInfo<T> type)
        {
            var samples = new JsonSamples(type.Options);
            golden.Add(name, CheckedObjects.Encode(samples.Of<T>(), type));
            golden.AddMembers(samples.Enums);
        }
    }
}
