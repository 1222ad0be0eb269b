using ActorBroker.Log;
using ActorBroker.Partitions.Repair;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Partitions.Repair;

/// <summary>The last records of a log are gone from some or all replicas after a crash.</summary>
public class LostTailTests
{
    private const int RecordsOfThird = 3;

    private static readonly string[] Values = [.. Enumerable.Range(0, 10).Select(number => $"value {number}.")];

    private static readonly (string, string) Unflushed = ("flush.policy", "os");

    /// <summary>Each changes a segment of ten equal batches. The number is the first offset that it loses.</summary>
    private static readonly Dictionary<string, (int From, Func<byte[], byte[]?> Change)> Faults = new()
    {
        ["cut inside the last batch"] = (9, bytes => bytes[..^5]),
        ["cut inside a header"] = (7, bytes => bytes[..((bytes.Length * 7 / 10) + 20)]),
        ["cut between two batches"] = (6, bytes => bytes[..(bytes.Length * 6 / 10)]),
        ["last batch zeroed"] = (9, bytes => FillLastBatch(bytes, 0)),
        ["last batch overwritten"] = (9, bytes => FillLastBatch(bytes, 0xAB)),
        ["emptied"] = (0, _ => []),
        ["deleted"] = (0, _ => null),
    };

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    [Theory]
    [MemberData(nameof(FaultNames))]
    public async Task A_killed_single_replica_reports_exactly_the_lost_offsets_and_never_reuses_them(string fault)
    {
        await using var trio = await StartAsync([1]);
        var (from, change) = Faults[fault];
        var file = SegmentOf(trio, 1);
        await trio.KillAsync(1);
        Change(file, change);

        await trio.RestartAsync(1);
        await OpenDamageAsync(trio, 1);
        await RestartAsync(trio, 1, isClean: false);
        await OpenDamageAsync(trio, 1);
        await RestartAsync(trio, 1, isClean: true);

        var range = await OpenDamageAsync(trio, 1);
        Assert.Equal((from, Values.Length), (range.From.Value, range.End.Value));
        Assert.Equal(Values.Length, await trio.StoreAsync(1, "new"));
        Assert.Equal(DamageEventKind.LossAccepted, Assert.Single((await RepairAsync(trio, 1, LossPolicy.Accept)).Outcomes).Kind);
        Assert.Equal([.. Values[..from], "new"], await trio.ReadAsync(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Bytes_after_the_last_complete_write_of_a_single_replica_are_no_damage(bool isPartOfBatch)
    {
        await using var trio = await StartAsync([1]);
        var file = SegmentOf(trio, 1);
        await trio.KillAsync(1);
        Change(file, bytes => [.. bytes, .. isPartOfBatch ? bytes[..30] : Enumerable.Repeat((byte)0xAB, 300)]);

        await trio.RestartAsync(1);
        await trio.LeaderAsync(above: 1, 1);

        Assert.Equal(Values.Length, await trio.StoreAsync(1, "new"));
        Assert.Equal(0, trio[1].Storage.Damage.Found);
        Assert.Empty(trio[1].Storage.Damage.Open);
    }

    [Fact]
    public async Task Writes_that_a_single_replica_lost_in_a_power_failure_are_open_damage_until_the_loss_is_accepted()
    {
        await using var trio = await StartAsync([1], Unflushed);
        await trio.CutPowerAsync(1, losesAll: true);

        await trio.RestartAsync(1);

        Assert.Equal(Offset.Zero, (await OpenDamageAsync(trio, 1)).From);
        Assert.Equal(0, await trio.StoreAsync(1, "new"));
        await AssertAlarmLastsUntilAcceptedAsync(trio, 1, Offset.Zero);
    }

    [Fact]
    public async Task Without_boot_ids_a_crash_raises_the_alarm_of_a_power_failure_and_a_clean_stop_does_not()
    {
        await using var trio = await StartAsync([1], Unflushed);
        trio.HasBootIds = false;
        await RestartAsync(trio, 1, isClean: true);
        await trio.LeaderAsync(above: 1, 1);
        await trio.StoreAsync(1, "unflushed");
        Assert.Empty(trio[1].Storage.Disposal.SetAside.Entries);

        await RestartAsync(trio, 1, isClean: false);
        await trio.LeaderAsync(above: 1, 1);
        await trio.StoreAsync(1, "next");

        Assert.Equal(SetAsideKind.Unflushed, Assert.Single(trio[1].Storage.Disposal.SetAside.Entries).Kind);
    }

    [Fact]
    public async Task Without_boot_ids_a_crash_raises_no_alarm_by_default()
    {
        await using var trio = await StartAsync([1]);
        trio.HasBootIds = false;

        await RestartAsync(trio, 1, isClean: false);
        await trio.LeaderAsync(above: 1, 1);
        await trio.StoreAsync(1, "next");

        Assert.Empty(trio[1].Storage.Disposal.SetAside.Entries);
    }

    [Theory]
    [InlineData("os")]
    [InlineData("before-ack")]
    public async Task A_power_failure_that_takes_nothing_from_a_single_replica_is_no_damage(string flushPolicy)
    {
        await using var trio = await StartAsync([1], ("flush.policy", flushPolicy));
        await trio.CutPowerAsync(1, losesAll: false);

        await trio.RestartAsync(1);
        await trio.LeaderAsync(above: 1, 1);

        Assert.Equal(Values, await trio.ReadAsync(1));
        Assert.Empty(trio[1].Storage.Damage.Open);
    }

    [Theory]
    [InlineData(0xAB)]
    [InlineData(0)]
    public async Task A_tail_that_is_unreadable_on_every_replica_is_open_damage_until_the_loss_is_accepted(byte filler)
    {
        int[] nodes = [1, 2, 3];
        await using var trio = await StartAsync(nodes);
        var files = nodes.Select(node => SegmentOf(trio, node)).ToArray();
        foreach (var node in nodes)
        {
            await trio.KillAsync(node);
        }

        foreach (var node in nodes)
        {
            Change(files[node - 1], bytes => FillLastBatch(bytes, filler));
            await trio.RestartAsync(node);
        }

        await Eventually.TrueAsync(() => nodes.Any(node => trio[node].Storage.Damage.Open.Count > 0));

        var leader = nodes.First(node => trio[node].Storage.Damage.Open.Count > 0);
        Assert.All(nodes, node => Assert.Equal(1, trio[node].Storage.Damage.Found));
        await AssertAlarmLastsUntilAcceptedAsync(trio, leader, new Offset(Values.Length - 1));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [MemberData(nameof(FaultNames))]
    public async Task A_shortened_replica_and_a_lagging_one_wait_for_the_replica_that_has_the_records(string fault)
    {
        await using var trio = await StartWithLaggingThirdAsync();
        var file = SegmentOf(trio, 1);
        await trio.KillAsync(2);
        await trio.KillAsync(1);

        Change(file, Faults[fault].Change);

        await AssertNothingIsLostAsync(trio);
        await trio.AreSameAsync(1, 2, 3);
        await Eventually.TrueAsync(() => trio[1].Storage.Damage.Repaired > 0);
        Assert.Empty(trio[1].Storage.Damage.Open);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_replica_whose_directory_was_emptied_does_not_vote_as_if_it_had_no_records()
    {
        await using var trio = await StartWithLaggingThirdAsync();
        var folder = trio[1].Storage.FolderOf(ReplicaTrio.Name);
        await trio.KillAsync(2);
        await trio.KillAsync(1);

        Array.ForEach(Directory.GetFiles(folder), File.Delete);

        await AssertNothingIsLostAsync(trio);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Flushed_records_that_are_missing_after_a_reboot_are_not_taken_for_unacknowledged_ones()
    {
        await using var trio = await StartWithLaggingThirdAsync("before-ack");
        await trio.KillAsync(2);

        await trio.CutPowerAsync(1, losesAll: true);

        await AssertNothingIsLostAsync(trio);
        await trio.AreSameAsync(1, 2, 3);
    }

    [Theory]
    [InlineData("cut between two batches")]
    [InlineData("deleted")]
    public async Task Each_replica_that_had_the_lost_records_raises_the_alarm_whichever_replica_leads(string fault)
    {
        await using var trio = await StartWithLaggingThirdAsync();
        var (from, change) = Faults[fault];
        string[] files = [SegmentOf(trio, 1), SegmentOf(trio, 2)];
        await trio.KillAsync(2);
        await trio.KillAsync(1);
        Array.ForEach(files, file => Change(file, change));

        await trio.RestartAsync(1);
        await trio.RestartAsync(2);
        await trio.RestartAsync(3);

        var firstLost = new Offset(Math.Max(from, RecordsOfThird));
        Assert.Equal((firstLost, firstLost), ((await OpenDamageAsync(trio, 1)).From, (await OpenDamageAsync(trio, 2)).From));
        await AssertAlarmLastsUntilAcceptedAsync(trio, 2, firstLost);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_accepted_loss_keeps_the_part_of_a_range_that_a_lagging_replica_has(bool endsInLaterEpoch)
    {
        await using var trio = await StartWithLaggingThirdAsync();
        if (endsInLaterEpoch)
        {
            await trio.KillAsync(1);
            await trio.RestartAsync(1);
            await trio.StoreAsync(await trio.LeaderAsync(above: 1, 1, 2), "later");
        }

        var (file, end) = (SegmentOf(trio, 1), trio.RecordsOf(1).Count);
        await trio.KillAsync(2);
        await trio[1].CloseAsync();
        await trio.KillAsync(1);
        File.Delete(file);
        await trio.RestartAsync(3);
        await RepairAsync(trio, 3, LossPolicy.Keep);
        await trio.RestartAsync(1);
        await Eventually.TrueAsync(
            () => trio[1].Storage.Damage.Open.Any(open => open.Detail.Contains("node 3 has not", StringComparison.Ordinal)));

        var lost = Assert.Single((await RepairAsync(trio, 1, LossPolicy.Force)).Outcomes);

        Assert.Equal((DamageEventKind.LossAccepted, RecordsOfThird, end), (lost.Kind, lost.Range.From.Value, lost.Range.End.Value));
        Assert.Equal(trio.RecordsOf(3), trio.RecordsOf(1).Take(RecordsOfThird));
    }

    /// <summary>Gives nodes 1 and 3 the time for many elections before node 2, the only one with all records, returns.</summary>
    private static async Task AssertNothingIsLostAsync(ReplicaTrio trio)
    {
        await trio.RestartAsync(1);
        await trio.RestartAsync(3);
        var startedAt = trio.Clock.GetTimestamp();
        await Eventually.TrueAsync(() => trio.Clock.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(10));
        await trio.RestartAsync(2);

        var leader = await trio.LeaderAsync(above: 1, 1, 2, 3);
        Assert.Equal(Values.Length, await trio.StoreAsync(leader, "new"));
        Assert.Equal([.. Values, "new"], await trio.ReadAsync(leader));
    }

    /// <summary>Node 3 is down, and has only the first records.</summary>
    private static async Task<ReplicaTrio> StartWithLaggingThirdAsync(string flushPolicy = "os")
    {
        var trio = await ReplicaTrio.StartAsync(("retention.ms", "-1"), ("flush.policy", flushPolicy));
        foreach (var (offset, value) in Values.Index())
        {
            if (offset == RecordsOfThird)
            {
                await trio.AreSameAsync(1, 2, 3);
                await trio.KillAsync(3);
            }

            await trio.StoreAsync(1, value);
        }

        return trio;
    }

    private static async Task AssertAlarmLastsUntilAcceptedAsync(ReplicaTrio trio, int node, Offset from)
    {
        Assert.Equal(1, (await RepairAsync(trio, node, LossPolicy.Keep)).Unrepairable);
        foreach (var isClean in (bool[])[false, true])
        {
            await RestartAsync(trio, node, isClean);
            Assert.Equal(from, (await OpenDamageAsync(trio, node)).From);
        }

        Assert.Equal(DamageEventKind.LossAccepted, Assert.Single((await RepairAsync(trio, node, LossPolicy.Accept)).Outcomes).Kind);
        Assert.Empty(trio[node].Storage.Damage.Open);
        await RestartAsync(trio, node, isClean: false);
        Assert.Empty((await RepairAsync(trio, node, LossPolicy.Keep)).Outcomes);
    }

    private static async Task<ReplicaTrio> StartAsync(int[] replicas, params (string, string)[] configs)
    {
        var trio = await ReplicaTrio.StartAsync(replicas, [("retention.ms", "-1"), .. configs]);
        foreach (var value in Values)
        {
            await trio.StoreAsync(1, value);
        }

        await trio.AreSameAsync(replicas);
        return trio;
    }

    private static async Task RestartAsync(ReplicaTrio trio, int node, bool isClean)
    {
        // A repair has been attempted when this returns, so the log has stored its damaged ranges.
        await RepairAsync(trio, node, LossPolicy.Keep);
        await (isClean ? trio[node].CloseAsync() : Task.CompletedTask);
        await trio.KillAsync(node);
        await trio.RestartAsync(node);
    }

    private static async Task<DamagedRange> OpenDamageAsync(ReplicaTrio trio, int node)
    {
        await Eventually.TrueAsync(() => trio[node].Storage.Damage.Open.Count > 0 && HasRoute(trio, node));
        return Assert.Single(trio[node].Storage.Damage.Open).Range;
    }

    /// <summary>Retries while the replica is recovering.</summary>
    private static async Task<DamageRepaired> RepairAsync(ReplicaTrio trio, int node, LossPolicy loss)
    {
        await Eventually.TrueAsync(() => HasRoute(trio, node));
        return (DamageRepaired)await Eventually.GetAsync(
            () => trio.AskAsync(node, new RepairDamage(default, []) { Loss = loss }), reply => reply is DamageRepaired);
    }

    private static bool HasRoute(ReplicaTrio trio, int node) => trio[node].Directory.Find(ReplicaTrio.Name) is not null;

    private static string SegmentOf(ReplicaTrio trio, int node) =>
        Directory.GetFiles(trio[node].Storage.FolderOf(ReplicaTrio.Name), "*.log").Single();

    private static void Change(string file, Func<byte[], byte[]?> change)
    {
        if (change(File.ReadAllBytes(file)) is { } bytes) File.WriteAllBytes(file, bytes);
        else File.Delete(file);
    }

    private static byte[] FillLastBatch(byte[] bytes, byte filler)
    {
        bytes.AsSpan(bytes.Length - (bytes.Length / Values.Length)).Fill(filler);
        return bytes;
    }
}
