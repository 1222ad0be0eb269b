using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Keys.KeyNode;

namespace ActorBroker.Client.Tests.Keys;

[Trait(Tier.Name, Tier.Integration)]
public sealed class ErasureTests(KeyNode node) : IClassFixture<KeyNode>
{
    private static readonly byte[] Ann = Bytes("ann"), Bob = Bytes("bob");

    [Fact]
    public async Task Only_the_segments_with_the_key_are_rewritten_and_its_text_is_gone_too()
    {
        var keys = await node.CreateAsync("segments", 1, "key.index=true", "segment.bytes=1048576");
        foreach (var key in (string[])["first-key", "secret-key", "last-key"])
        {
            await keys.AppendAsync(Bytes(key), 0, Values(new string('x', 900_000)));
        }

        var untouched = Assert.Single(FilesWith("first-key"));
        var writtenAt = File.GetLastWriteTimeUtc(untouched);
        await EraseAsync(keys, Bytes("secret-key"));

        Assert.Empty(FilesWith("secret-key"));
        Assert.Equal(writtenAt, File.GetLastWriteTimeUtc(untouched));
        Assert.Equal(2, (await keys.GetAsync(Bytes("last-key")))!.Offset);
    }

    [Fact]
    public async Task Later_versions_keep_their_numbers_also_if_they_were_counted_and_the_index_is_lost()
    {
        var keys = await node.CreateAsync("prefix", 1);
        await node.ProduceAsync("prefix", 0, Batch(("ann", null), ("ann", null), ("ann", null)));
        await node.Admin.AlterConfigsAsync("prefix", Configs("key.index=true"));
        await keys.AppendAsync(Ann, 3, Values("4"));

        await EraseAsync(keys, Ann, throughVersion: 2);
        await EraseAsync(keys, Ann, throughVersion: 1);
        await node.RestartAsync(() => Array.ForEach(
            Directory.GetDirectories(node.Folder, "keys", SearchOption.AllDirectories), each => Directory.Delete(each, recursive: true)));

        var page = await node.Client.Keys("prefix").ReadAsync(Ann);
        Assert.Equal((4, 2), (page.Version, page.ErasedVersion));
        Assert.Equal([(3L, 2L), (4L, 3L)], page.Records.Select(record => (record.Version, record.Offset)));
    }

    [Fact]
    public async Task Many_keys_are_found_under_the_partitioner_of_librdkafka()
    {
        var keys = await node.CreateAsync("crc", 2, "key.index=true", "key.partitioner=crc32");
        ReadOnlyMemory<byte>[] all = [.. Enumerable.Range(0, 2500).Select(number => Bytes($"k{number}"))];
        await Task.WhenAll(all.Select(key => keys.AppendAsync(key, 0, Values("one of many"))));

        var erasure = await keys.EraseManyAsync([Ann, .. all, all[0]]);

        Assert.Equal([0L, .. Enumerable.Repeat(1L, 2501)], erasure.Versions);
        Assert.All(await Task.WhenAll(all.Select(key => keys.GetAsync(key))), Assert.Null);
        await Eventually.GetAsync(() => keys.GetErasure(erasure.Id).GetPendingAsync(), pending => pending.Count == 0);
        Assert.Empty(FilesWith("one of many"));
    }

    [Fact]
    public async Task A_delayed_record_is_not_delivered_even_before_its_segment_is_rewritten()
    {
        var keys = await node.CreateAsync("delayed", 1, "key.index=true");
        await EraseAsync(keys, Bytes("the next pass waits"));
        await keys.AppendAsync(Ann, KeyStore.AnyVersion, [Delayed("in an hour", "1h"), Delayed("due soon", "2s")]);
        await keys.AppendAsync(Ann, KeyStore.AnyVersion, Values("now"));
        var refused = await Assert.ThrowsAsync<BrokerException>(() => keys.EraseAsync(Ann, throughVersion: 1));

        await keys.EraseAsync(Ann);
        await keys.AppendAsync(Bob, KeyStore.AnyVersion, [Delayed("kept", "2s")]);
        await Eventually.TrueAsync(async () => await keys.GetAsync(Bob) is not null);

        Assert.Contains("delayed records", refused.Message, StringComparison.Ordinal);
        Assert.Null(await keys.GetAsync(Ann));
        Assert.NotEmpty(FilesWith("in an hour"));
        await EraseAsync(keys, Ann);
        Assert.Empty(FilesWith("in an hour"));

        static KeyValue Delayed(string value, string delay) => new(Bytes(value), [new KeyHeader("deliver-after", Bytes(delay))]);
    }

    [Fact]
    public async Task The_trash_loses_the_key_and_keeps_the_others()
    {
        var keys = await node.CreateAsync("shortened", 1, "key.index=true");
        await keys.AppendAsync(Ann, 0, Values("trashed secret"));
        await keys.AppendAsync(Bob, 0, Values("trashed order"));
        await node.Admin.AlterConfigsAsync("shortened", Configs("retention.ms=1"));
        await Eventually.TrueAsync(() => Directory.GetFiles(node.Folder, "*.log", SearchOption.AllDirectories)
            .Any(path => path.Contains(".removed", StringComparison.Ordinal)));

        await EraseAsync(keys, Ann);

        Assert.Empty(FilesWith("trashed secret"));
        Assert.Contains(".removed", Assert.Single(FilesWith("trashed order")), StringComparison.Ordinal);
        await Eventually.TrueAsync(() => FilesWith("shortened-0: erase keys in 1 file of the trash", "audit").Length == 1);
        await node.Admin.DeleteTopicAsync("shortened");
    }

    [Fact]
    public async Task A_share_group_gets_no_erased_record_from_its_cache()
    {
        var keys = await node.CreateAsync("jobs", 1, "key.index=true");
        await node.Admin.AlterGroupConfigsAsync("workers", Configs("share.auto.offset.reset=earliest"));
        await keys.AppendAsync(Ann, 0, Values("job of ann"));
        await using var worker = node.Client.CreateShareConsumer<string, string>(new() { GroupId = "workers", Topics = ["jobs"] });
        var job = await worker.ReceiveAsync();

        await EraseAsync(keys, Ann);
        job!.Release();
        await worker.CommitAsync();
        await keys.AppendAsync(Bob, 0, Values("job of bob"));

        Assert.Equal("bob", (await worker.ReceiveAsync())!.Record.Key);
    }

    [Fact]
    public async Task A_wait_fails_if_the_log_lacks_the_erasure()
    {
        var keys = await node.CreateAsync("lost", 1, "key.index=true");
        await keys.AppendAsync(Ann, 0, Values("1"));
        var receipt = ErasureReceipt.Parse((await keys.EraseAsync(Ann)).Id);

        // Offset 0 has the same epoch and no erasure, like the gap of an accepted loss.
        Array.Clear(receipt.Batches, 0, sizeof(long));
        var refused = await Assert.ThrowsAsync<BrokerException>(() => keys.GetErasure($"{receipt}").WaitAsync());

        Assert.Contains("erase the keys again", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_an_index_a_key_is_erased_and_a_later_index_counts_on()
    {
        var keys = await node.CreateAsync("unindexed", 1);
        await node.ProduceAsync("unindexed", 0, Batch(("unindexed-ann", null), ("bob", null)));

        var erasure = await keys.EraseAsync(Bytes("unindexed-ann"));
        await erasure.WaitAsync();
        await node.ProduceAsync("unindexed", 0, Batch(("unindexed-cy", null)));

        Assert.Equal([-1L], erasure.Versions);
        Assert.Empty(FilesWith("unindexed-ann"));
        await Assert.ThrowsAsync<BrokerException>(() => keys.EraseAsync(Bob, throughVersion: 1));
        await node.Admin.AlterConfigsAsync("unindexed", Configs("key.index=true"));
        Assert.Equal(2, (await keys.AppendAsync(Bob, 1, Values("2"))).Version);
        Assert.Equal(1, (await keys.AppendAsync(Bytes("unindexed-ann"), 0, Values("new"))).Version);
    }

    [Fact]
    public async Task A_record_that_is_erased_by_its_offset_is_hidden_at_once_and_its_key_keeps_the_version()
    {
        var keys = await node.CreateAsync("single", 1, "key.index=true");
        await keys.AppendAsync(Ann, 0, Values("single secret", "single kept", "single secret"));
        await EraseAsync(keys, Bytes("the next pass waits"));

        var erasure = await keys.Eraser.EraseFoundAsync([], [new(0, 0, 0, Ann), new(0, 2, 0, Ann)], default);

        Assert.Null(await keys.GetAsync(Ann));
        Assert.Equal(["single kept"], await keys.HistoryAsync(Ann).Select(Text).ToListAsync());
        await erasure.WaitAsync();
        Assert.Empty(FilesWith("single secret"));
        await Assert.ThrowsAsync<BrokerException>(() => keys.Eraser.EraseFoundAsync([], [new(0, 99, 0, null)], default));
        await node.RestartAsync(() => Directory.Delete(node.IndexFolderOf("single"), recursive: true));
        Assert.Equal(4, (await node.Client.Keys("single").AppendAsync(Ann, 3, Values("4"))).Version);
    }

    private static async Task EraseAsync(KeyStore keys, byte[] key, long throughVersion = long.MaxValue)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1), TimeProvider.System);
        await (await keys.EraseAsync(key, throughVersion)).WaitAsync(ct: timeout.Token);
    }

    private string[] FilesWith(string text, string? folder = null) => Array.FindAll(
        folder is null
            ? Directory.GetFiles(node.Folder, "*.log*", SearchOption.AllDirectories)
            : Directory.GetFiles(Path.Combine(node.Folder, folder)),
        path => Contains(path, text));

    private static bool Contains(string path, string text)
    {
        try
        {
            using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return file.ReadToEnd().Contains(text, StringComparison.Ordinal);
        }
        catch (IOException moved) when (moved is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }
}
