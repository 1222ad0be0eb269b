using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

[Trait(Tier.Name, Tier.Integration)]
public sealed class BackupInterruptedTests : IAsyncLifetime
{
    /// <summary>Each batch is large, so that together they exceed one read or write.</summary>
    private const int Batches = 12;
    private BackupFixture _bed = null!;

    public async Task InitializeAsync()
    {
        _bed = await BackupFixture.StartAsync();
        await _bed.CreateAsync("large", 1);
        for (var i = 0; i < Batches; i++)
        {
            await _bed.AppendAsync("large", 0, CompressionCodec.None, $"{i}{new string('x', 450_000)}", $"{i} end");
        }

        await _bed.Admin.AlterGroupOffsetsAsync("reader", new Dictionary<TopicPartition, Offset> { [new("large", 0)] = new(11) });
    }

    public async Task DisposeAsync() => await _bed.DisposeAsync();

    [Fact]
    public async Task Backup_after_a_kill_truncates_the_torn_write_and_resumes()
    {
        using (HoldSecond(_bed.Source, ApiKey.Fetch, isResponseLost: false, out var second))
        using (var killed = new CliProcess("backup", _bed.Folder, "--bootstrap", _bed.Source.Bootstrap))
        {
            await Eventually.TrueAsync(() => second.Felt > 0 && BytesWritten > 0);
            await killed.KillAsync();
        }

        _bed.Source.Faults.CutConnections();
        await using (var file = new FileStream(Files.Single(), FileMode.Append)) file.Write(StoredFiles.Batch(5, ["torn"]).AsSpan(0, 65));

        var next = (await _bed.BackUpAsync()).Ok();

        // 65 B, or more if it was killed while it wrote.
        Assert.Matches("large-0: cut off .* that an interrupted backup had half written", next.Error);
        Assert.Contains(
            $"{2 * Batches} records", (await CliRun.OfAsync("backup", _bed.Folder, "--check")).Ok().Output, StringComparison.Ordinal);
        (await _bed.RestoreAsync()).Ok();
        await _bed.AssertSameAsync("large");
    }

    [Fact]
    public async Task A_topic_without_a_leader_is_named_and_keeps_its_copy_and_the_others_are_backed_up()
    {
        await _bed.CreateAsync("away", 2, "old");
        (await _bed.BackUpAsync("--topics", "away")).Ok();
        await _bed.AppendAsync("away", 0, CompressionCodec.None, "new");

        using (await _bed.Source.Faults.LoseLeaderAsync("away", 1))
        {
            var partly = await _bed.BackUpAsync("--prune", "--timeout", "5");
            Assert.Equal(1, partly.ExitCode);
            Assert.Matches("error: NOT backed up, as partitions have no leader: away\\. .* 1 other topic", partly.Error);
        }

        (await _bed.BackUpAsync("--topics", "large")).Ok();
        Assert.Contains(
            "left topics out (away)", (await CliRun.OfAsync("backup", _bed.Folder, "--check")).FailedWith(1).Error,
            StringComparison.Ordinal);
        Assert.Contains("left topics out (away)", (await _bed.RestoreAsync()).Ok().Error, StringComparison.Ordinal);
        await _bed.AssertSameAsync("large");
        Assert.Equal(["old"], await _bed.RestoredValuesAsync("away"));
        Assert.Contains("1 record", (await _bed.BackUpAsync()).Ok().Output, StringComparison.Ordinal);
        (await CliRun.OfAsync("backup", _bed.Folder, "--check")).Ok();
    }

    [Fact]
    public async Task Empty_leftover_file_does_not_stop_the_next_backup()
    {
        using (var first = _bed.Source.Faults.Drop(ApiKey.Fetch, topic: "large"))
        {
            await InterruptAsync(first, "backup", _bed.Folder, "--bootstrap", _bed.Source.Bootstrap);
        }

        _bed.Source.Faults.CutConnections();
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(PartitionFolder).FullName, "00000000000000000000.log"), []);

        (await _bed.BackUpAsync()).Ok();

        (await _bed.RestoreAsync()).Ok();
        await _bed.AssertSameAsync("large");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restore_after_a_kill_neither_duplicates_nor_skips_records(bool renumbers)
    {
        (await _bed.BackUpAsync()).Ok();
        using (HoldSecond(_bed.Target, ApiKey.Produce, isResponseLost: true, out var second))
        using (var killed = new CliProcess("restore", _bed.Folder, $"--renumber={renumbers}", "--bootstrap", _bed.Target.Bootstrap))
        {
            await Eventually.TrueAsync(() => second.Felt > 0);
            await killed.KillAsync();
        }

        var next = (await _bed.RestoreAsync()).Ok();

        Assert.Contains("that an earlier run restored", next.Error, StringComparison.Ordinal);
        await _bed.AssertSameAsync("large");
        Assert.Equal(11, await _bed.Target.CommittedAsync("reader", "large"));
    }

    [Fact]
    public async Task Interrupted_backup_and_restore_explain_how_to_resume()
    {
        using (HoldSecond(_bed.Source, ApiKey.Fetch, isResponseLost: false, out var second))
        {
            Assert.Contains(
                "error: interrupted; what was copied is in",
                await InterruptAsync(second, "backup", _bed.Folder, "--bootstrap", _bed.Source.Bootstrap), StringComparison.Ordinal);
        }

        _bed.Source.Faults.CutConnections();
        (await _bed.BackUpAsync()).Ok();
        using (HoldSecond(_bed.Target, ApiKey.Produce, isResponseLost: true, out var second))
        {
            Assert.Contains(
                "error: interrupted; the same command resumes",
                await InterruptAsync(second, "restore", _bed.Folder, "--bootstrap", _bed.Target.Bootstrap), StringComparison.Ordinal);
        }

        (await _bed.RestoreAsync()).Ok();
        await _bed.AssertSameAsync("large");
    }

    [Fact]
    public async Task Unfinished_backup_restores_what_it_has()
    {
        using (HoldSecond(_bed.Source, ApiKey.Fetch, isResponseLost: false, out var second))
        using (var killed = new CliProcess("backup", _bed.Folder, "--bootstrap", _bed.Source.Bootstrap))
        {
            await Eventually.TrueAsync(() => second.Felt > 0 && BytesWritten > 0);
            await killed.KillAsync();
        }

        var check = await CliRun.OfAsync("backup", _bed.Folder, "--check");
        Assert.Equal(1, check.ExitCode);
        Assert.Contains("is not finished: a run was interrupted", check.Error, StringComparison.Ordinal);
        var restore = (await _bed.RestoreAsync()).Ok();

        Assert.Contains("warning: a backup into this folder was interrupted", restore.Error, StringComparison.Ordinal);
        var whole = await BackupFixture.RecordsAsync(_bed.Source, "large");
        var restored = await BackupFixture.RecordsAsync(_bed.Target, "large");
        Assert.InRange(restored.Length, 1, whole.Length - 1);
        Assert.Equal(whole.Take(restored.Length), restored);
    }

    [Fact]
    public async Task Lost_responses_cause_no_duplicates_and_no_gaps()
    {
        (await _bed.BackUpAsync()).Ok();
        Task<CliRun> restore;
        using (HoldSecond(_bed.Target, ApiKey.Produce, isResponseLost: true, out var second))
        {
            restore = _bed.RestoreAsync();
            await Eventually.TrueAsync(() => second.Felt > 0);
        }

        _bed.Target.Faults.CutConnections();

        (await restore).Ok();
        await _bed.AssertSameAsync("large");
    }

    /// <summary>Serves the first request, and drops the later ones or their responses.</summary>
    private static IDisposable HoldSecond(BrokerNode node, ApiKey kind, bool isResponseLost, out Testing.Fault second)
    {
        // A backup first fetches the delayed records.
        node.Faults.Delay(kind, TimeSpan.FromMilliseconds(1), times: kind == ApiKey.Fetch ? 2 : 1, topic: "large");
        return second = isResponseLost ? node.Faults.DropAnswer(kind, topic: "large") : node.Faults.Drop(kind, topic: "large");
    }

    private static async Task<string> InterruptAsync(Testing.Fault held, params string[] args)
    {
        using var interrupt = new CancellationTokenSource();
        using var error = new StringWriter();
        using var output = new MemoryStream();
        var run = CommandLine.RunAsync(
            args, new CliIo(Stream.Null, output, error, IsInteractive: false, TimeProvider.System), interrupt.Token);
        await Eventually.TrueAsync(() => held.Felt > 0);
        await interrupt.CancelAsync();
        Assert.Equal(1, await run);
        return error.ToString();
    }

    private string PartitionFolder => Path.Combine(_bed.Folder, "topics", "large@1", "0");

    private string[] Files => Directory.Exists(PartitionFolder) ? Directory.GetFiles(PartitionFolder) : [];

    private long BytesWritten => Files.Sum(file => new FileInfo(file).Length);
}
