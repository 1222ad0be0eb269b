using System.Text;
using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Partitions.Tiering;

/// <summary>Runs compaction steps on a manifest, each as a new leader would: from the encoded <c>RemoteRoot</c> (the pointer to the
/// manifest), with nothing in memory.</summary>
public sealed class RemoteCompactionTests : IDisposable
{
    private const int KeysPerSegment = 10, SegmentBytes = 6000;

    private static readonly string Padding = new('.', 500);
    private static readonly TopicSettings Compacted = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults
        with
    { CleanupPolicy = CleanupPolicy.Compact };

    private readonly TemporaryFolder _folder = new();
    private readonly MemoryObjectStore _store = new();
    private readonly InstantTime _clock = new();
    private readonly ObjectCache _cache;
    private readonly CountedDownloads _counted;
    private RemoteRoot _root = RemoteRoot.New(1, 0);
    private TopicSettings _topic = Compacted;
    private CleanerSettings _settings = new(BytesPerSecond: 1 << 30, KeysMax: 100_000);
    private long _stamp;

    public RemoteCompactionTests()
    {
        _cache = new ObjectCache(_store, new FailingFiles(), _folder.Path, new(1 << 24, 1 << 20, 0, 1));
        _counted = new CountedDownloads(_store);
    }

    private long NowMs => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    private bool IsDue => _root.Summary.IsCompactionDue(_topic, long.MaxValue, NowMs);

    public void Dispose()
    {
        _cache.Dispose();
        _counted.Dispose();
        _store.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(30)]
    [InlineData(600)]
    public async Task A_pass_downloads_the_new_records_the_key_lists_and_only_the_segments_that_change(int segments)
    {
        await FillAndCompactAsync(segments);
        _topic = _topic with { DirtyRatioMin = 0 };
        await UploadAsync(["3-0=new", "20-9", "fresh=new"]);
        var before = _store.Objects.Keys.ToHashSet();

        await CompactAsync();

        // The pass downloads three segments: the two with superseded keys, and the last, into which the new records are merged. It also
        // downloads each segment's key list, which has 2 % of the segment's size.
        Assert.InRange(_counted.Bytes, 1, (3 * SegmentBytes) + (segments * SegmentBytes / 50));
        Assert.InRange(_store.Objects.Keys.Count(name => !before.Contains(name)), 1, 10);
        var records = await ReadAsync();
        Assert.Equal(["3-0=new", "20-9", "fresh=new"], records[^3..]);
        Assert.Equal((segments * KeysPerSegment) + 1, records.Count);
    }

    [Fact]
    public async Task Below_the_dirty_ratio_a_deleted_key_leaves_within_a_day_and_overwritten_keys_cost_nothing()
    {
        await FillAndCompactAsync(100);
        await UploadAsync([.. Enumerable.Range(0, 100).Select(segment => $"{segment}-0=new"), "7-1"]);
        Assert.False(IsDue);

        _clock.Advance(TimeSpan.FromDays(1));
        await CompactAsync();

        Assert.InRange(_counted.Bytes, 1, 6 * SegmentBytes);
        Assert.Equal(["7-1"], (await ReadAsync()).Where(record => record.Split('=')[0] == "7-1"));

        _clock.Advance(_topic.TombstoneRetention);
        await CompactAsync();
        Assert.InRange(_counted.Bytes, 1, 5 * SegmentBytes);
        Assert.DoesNotContain(await ReadAsync(), record => record.Split('=')[0] == "7-1");
        _clock.Advance(TimeSpan.FromDays(9));
        Assert.False(IsDue);

        _topic = _topic with { CompactionLagMax = TimeSpan.FromDays(7) };
        await CompactAsync();
        Assert.Equal((100 * KeysPerSegment) - 1, (await ReadAsync()).Count);
    }

    [Fact]
    public async Task A_failed_download_repeats_one_step_and_not_the_pass()
    {
        _settings = _settings with { BytesPerSecond = SegmentBytes };
        await FillAsync(20);
        await FillAsync(20, "new");
        var (reads, failures, size) = (0, 0, _root.Summary.Bytes);
        _store.Faults = (operation, name) =>
            operation == ObjectOperation.Read && ++reads % 40 == 0 ? TieredTrio.Failure : default;

        while (IsDue)
        {
            failures += await Xunit.Record.ExceptionAsync(StepAsync) is ObjectStoreException ? 1 : 0;
            Assert.InRange(failures, 0, 10);
        }

        Assert.InRange(failures, 2, 10);
        Assert.InRange(_counted.RangeBytes, 2 * size, (2 * size) + (failures * 5 * SegmentBytes));
        Assert.Equal(Enumerable.Repeat("new", 200), (await ReadAsync()).Select(record => record.Split('=')[1].TrimEnd('.')));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lost_or_damaged_key_lists_and_key_maps_are_rebuilt(bool isLost)
    {
        await FillAndCompactAsync(20);
        (_settings, _topic) = (_settings with { BytesPerSecond = SegmentBytes }, _topic with { DirtyRatioMin = 0 });
        await FillAsync(20, "new");
        await StepAsync();
        Assert.NotNull(_root.Summary.Progress.Pass);

        foreach (var (name, bytes) in _store.Objects.Where(each => each.Key.Contains("/keys/", StringComparison.Ordinal)))
        {
            bytes[bytes.Length / 2] ^= 1;
            Assert.True(!isLost || _store.Remove(name));
        }

        await CompactAsync();
        Assert.Equal(Enumerable.Repeat("new", 200), (await ReadAsync()).Select(record => record.Split('=')[1].TrimEnd('.')));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Any_mix_of_uploads_steps_and_lost_checkpoints_keeps_the_last_value_of_each_key(int seed)
    {
        var (random, expected) = (new Random(seed), new Dictionary<string, string>());
        _settings = new(BytesPerSecond: 2 * SegmentBytes, KeysMax: 40);
        for (var round = 0; round < 150; round++)
        {
            var records = Enumerable.Range(0, random.Next(1, 10))
                .Select(_ => $"{random.Next(150)}{(random.Next(5) == 0 ? "" : $"={round}{Padding}")}").ToArray();
            Array.ForEach(records, record => expected[record.Split('=')[0]] = record);
            await UploadAsync(records);
            _clock.Advance(TimeSpan.FromHours(random.Next(8)));
            await (IsDue ? StepAsync() : Task.CompletedTask);
            _root = random.Next(25) > 0 ? _root : _root with { Summary = _root.Summary with { Progress = default } };
            var latest = (await ReadAsync()).GroupBy(each => each.Split('=')[0]).Select(all => all.Last());
            Assert.Equal(Values(expected.Values), Values(latest));
        }

        _topic = _topic with { DirtyRatioMin = 0, TombstoneRetention = TimeSpan.Zero };
        await CompactAsync();
        Assert.Equal(Values(expected.Values), (await ReadAsync()).Order(StringComparer.Ordinal));

        static string[] Values(IEnumerable<string> records) =>
            [.. records.Where(each => each.Contains('=', StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
    }

    private async Task FillAndCompactAsync(int segments)
    {
        await FillAsync(segments);
        await CompactAsync();
    }

    private Task FillAsync(int segments, string value = "old") => UploadAsync([.. Enumerable.Range(0, segments).Select(
        segment => Enumerable.Range(0, KeysPerSegment).Select(key => $"{segment}-{key}={value}{Padding}").ToArray())]);

    private Task UploadAsync(string[] records) => UploadAsync([records]);

    private Task UploadAsync(string[][] segments) => EditAsync(editor =>
    {
        foreach (var records in segments)
        {
            var from = editor.Summary.End;
            var batch = new BatchWriter { BaseOffset = new Offset(from), Epoch = new LeaderEpoch(1) }.Keyed(NowMs, records);
            byte[] content = [.. SegmentIndex.Of(batch, from, []).Encode(), .. batch];
            var segment = new RemoteExtent(editor.NextId(), content.Length, from, from + records.Length, batch.Length, NowMs, NowMs);
            _store.Set(editor.Objects.SegmentName(segment.Id), content);
            editor.Append(segment);
        }

        return Task.CompletedTask;
    });

    private async Task CompactAsync()
    {
        Assert.True(IsDue);
        (_counted.RangeBytes, _counted.WholeBytes) = (0, 0);
        for (var steps = 0; IsDue; steps++)
        {
            Assert.InRange(steps, 0, 1000);
            await StepAsync();
        }
    }

    private async Task StepAsync()
    {
        var resources = new TierResources(1, _settings, _clock) { CompactedBytes = SegmentBytes };
        var compaction = new RemoteCompaction(Editor(_counted), _topic, resources, _clock);
        var step = await compaction.RunAsync(long.MaxValue, long.MaxValue);
        await EditAsync(step.ApplyAsync);
    }

    private async Task EditAsync(Func<ManifestEditor, Task> edit)
    {
        var editor = Editor(_store);
        await editor.LoadAsync();
        await edit(editor);
        var written = await editor.SaveAsync();
        _root = RemoteRoot.Decode((_root with { Manifest = written.Name, Summary = written.Summary }).Encode())!;
        await _store.DeleteAsync(written.Garbage, default);
    }

    private ManifestEditor Editor(IObjectStore store) =>
        new(new RemoteObjects(store, _cache, Guid.Empty, 0), _root, () => new(1, ++_stamp, 0), NowMs, default);

    /// <summary>All records as key=value, after checking that the segments leave no gap.</summary>
    private async Task<List<string>> ReadAsync()
    {
        _store.Faults = null;
        var (editor, objects, records, next) = (Editor(_store), _store.Objects, new List<string>(), 0L);
        await editor.LoadAsync();
        await foreach (var segment in editor.SegmentsAsync(0, long.MaxValue))
        {
            Assert.Equal(next, segment.Base);
            next = segment.End;
            var content = objects[editor.Objects.SegmentName(segment.Id)];
            foreach (var batch in new BatchSequence(content.AsSpan(segment.IndexLength), int.MaxValue))
            {
                using var reader = new RecordReader(batch);
                foreach (var record in reader)
                {
                    var key = Encoding.UTF8.GetString(record.Key.Span);
                    records.Add(record.Value.IsNull ? key : $"{key}={Encoding.UTF8.GetString(record.Value.Span)}");
                }
            }
        }

        Assert.Equal(_root.Summary.End, next);
        return records;
    }

    /// <summary>Fires timers immediately. A low compaction rate then makes the steps small without slowing the test.</summary>
    private sealed class InstantTime : FakeTimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
