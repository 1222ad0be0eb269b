using System.Globalization;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Node.Tests;

/// <summary>Runs the node program and the CLI while the real fsync system call fails. A simulated disk throws its own exception, so it
/// cannot show whether the system call's error is noticed.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class FailedFsyncTests : IDisposable
{
    private const string Failure = "fsync failed: Input/output error";

    /// <summary>Otherwise a new partition can store its first term before the test has made fsync fail.</summary>
    private static readonly string[] ActivatesOnFirstUse = ["--set", "broker.partition.prepared-max=0"];
    private readonly TemporaryFolder _folder = new();
    private readonly List<IDisposable> _started = [];
    private FailingSystemCalls _calls = null!;
    private NodeProcess _node = null!;
    private string _address = "";

    private string Data => Path.Combine(_folder.Path, "data");

    public void Dispose()
    {
        _started.Reverse();
        _started.ForEach(each => each.Dispose());
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task Record_is_not_acknowledged_after_a_failed_fsync_and_the_restart_writes_the_segment_again()
    {
        var client = await StartAsync();
        await client.CreateTopicAsync("t");
        _calls.InterruptFsync("*");
        Assert.Equal(0, await client.ProduceAsync("t", 0, "kept"));

        _calls.FailFsync("*/t-0/*.log");
        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(client, "t"));
        await _node.AwaitLineAsync($".log: cannot flush: {Failure}");
        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(client, "t"));

        var marker = Path.Combine(Data, "partitions", "t-0", "flush.failed");
        Assert.True(File.Exists(marker));
        _node.Dispose();
        _started.Remove(_node);
        _calls.Repair();
        client = await StartAsync();
        Assert.Equal("kept", (await client.ConsumeAsync("t", 0))[0]);
        Assert.Equal(ErrorCode.None, await ProduceAsync(client, "t"));
        Assert.False(File.Exists(marker));
    }

    [SkippableTheory]
    [InlineData("*/t-0/*.log")]
    [InlineData("*/hard.states*")]
    public async Task Partition_recovers_without_a_restart_when_fsync_works_again(string pattern)
    {
        var client = await StartAsync(ActivatesOnFirstUse);
        await client.CreateTopicAsync("t");
        _calls.FailFsync(pattern);
        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(client, "t"));
        await _node.AwaitLineAsync("It recovers by itself once the disk works. Next attempt in 2 s");

        _calls.Repair();

        await Eventually.TrueAsync(async () => await ProduceAsync(client, "t") == ErrorCode.None);
        Assert.Equal("x", (await client.ConsumeAsync("t", 0))[^1]);
        Assert.False(File.Exists(Path.Combine(Data, "partitions", "t-0", "flush.failed")));
    }

    [SkippableFact]
    public async Task Record_is_not_acknowledged_when_neither_the_shared_log_nor_its_segment_is_flushed()
    {
        var client = await StartAsync("--set", "broker.storage.shared-log-size=64k");
        await client.CreateTopicAsync("t");
        var enrollment = Path.Combine(Data, "partitions", "t-0", "shared-log.checkpoint");
        await Eventually.TrueAsync(async () => await ProduceAsync(client, "t") == ErrorCode.None && File.Exists(enrollment));

        _calls.FailFsync("*.log");

        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(client, "t"));
        await _node.AwaitLineAsync("shared.log: cannot flush");
    }

    [SkippableFact]
    public async Task Replica_does_not_lead_in_a_term_that_was_not_flushed()
    {
        var client = await StartAsync(ActivatesOnFirstUse);
        await client.CreateTopicAsync("t");

        _calls.FailFsync("*/hard.states");

        Assert.Equal(ErrorCode.KafkaStorageError, await ProduceAsync(client, "t"));
        await _node.AwaitLineAsync($"hard.states: cannot flush: {Failure}");
    }

    [SkippableFact]
    public async Task Topic_is_not_created_when_the_metadata_log_is_not_flushed()
    {
        var client = await StartAsync();

        _calls.FailFsync("*/metadata/*.log");
        var request = new CreateTopicsRequest { TimeoutMs = 10_000 };
        request.Topics.Add(new() { Name = "t", NumPartitions = 1, ReplicationFactor = 1 });

        Assert.NotEqual(0, (await client.AskAsync<CreateTopicsResponse>(request, 5)).Topics[0].ErrorCode);
        await _node.AwaitLineAsync($".log: cannot flush: {Failure}");
    }

    [SkippableFact]
    public async Task Checkpoint_that_was_not_flushed_is_not_put_in_place()
    {
        var client = await StartAsync();
        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", 0, "a", "b");

        _calls.FailFsync("*/log-start.checkpoint.tmp");
        var request = new DeleteRecordsRequest
        {
            TimeoutMs = 10_000,
            Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 0, Offset = 1 }] }],
        };
        var response = await client.AskAsync<DeleteRecordsResponse>(request, 2);

        Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)response.Topics[0].Partitions[0].ErrorCode);
        Assert.False(File.Exists(Path.Combine(Data, "partitions", "t-0", "log-start.checkpoint")));
    }

    [SkippableFact]
    public async Task Error_of_closing_an_idle_file_fails_its_next_flush()
    {
        const int Partitions = 250;
        var client = await StartAsync("--set", "broker.storage.open-files-max=100");
        await client.CreateTopicAsync("t", 1, ("flush.policy", "os"), ("flush.messages", "2"));
        await client.CreateTopicAsync("others", Partitions);
        await client.ProduceAsync("t", 0, "unflushed");

        _calls.FailClose("*/t-0/*.log");
        for (var partition = 0; partition < Partitions; partition++)
        {
            await client.ProduceAsync("others", partition, "x");
        }

        _calls.Repair();
        await ProduceAsync(client, "t");
        await _node.AwaitLineAsync(".log: cannot flush: close failed: Input/output error");
    }

    [SkippableFact]
    public async Task Upload_and_backup_fail_when_their_files_are_not_flushed()
    {
        var client = await StartAsync();
        await client.CreateTopicAsync(
            "t", 1, ("retention.ms", "-1"), ("remote.storage.enable", "true"), ("remote.log.upload.interval.ms", "100"));
        _calls.FailFsync("*/objects/topics/*.part");
        await client.ProduceAsync("t", 0, "a");
        await _node.AwaitLineAsync(Failure);
        Assert.DoesNotContain(
            Directory.GetFiles(Path.Combine(Data, "objects", "topics"), "*", SearchOption.AllDirectories),
            file => Path.GetExtension(file) != ".part");

        foreach (var (name, pattern) in new[] { ("records", "*/records/*[0-9].*"), ("catalog", "*.new"), ("folder", "*/folder") })
        {
            _calls.FailFsync(pattern);
            var (exitCode, output) = await BackUpAsync(name);
            Assert.True(exitCode == 1 && output.Contains(Failure, StringComparison.Ordinal), $"{name}: exit code {exitCode}: {output}");
        }

        _calls.Repair();
        Assert.Equal(0, (await BackUpAsync("records")).ExitCode);
    }

    [SkippableFact]
    public async Task Node_does_not_start_with_an_identity_that_was_not_flushed()
    {
        await BuildAsync();
        _calls.FailFsync("*/node.properties.tmp");

        var (exitCode, errors) = await Launch().EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Contains(Failure, errors, StringComparison.Ordinal);
        Assert.False(File.Exists(Path.Combine(Data, "node.properties")));
    }

    private static async Task<ErrorCode> ProduceAsync(KafkaClient client, string topic) =>
        (ErrorCode)(await client.ProduceBatchAsync(topic, 0, KafkaRequests.Batch("x"))).ErrorCode;

    private Task<(int ExitCode, string Output)> BackUpAsync(string name) => ChildProcess.RunAsync(
        "dotnet",
        [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"), "backup", Path.Combine(_folder.Path, name), "-b", _address],
        TimeSpan.FromMinutes(1),
        new Dictionary<string, string> { ["LD_PRELOAD"] = _calls.Library });

    private async Task BuildAsync()
    {
        if (_started.Count == 0)
        {
            _started.Add(_calls = await FailingSystemCalls.BuildAsync());
        }
    }

    private NodeProcess Launch(params string[] more)
    {
        _started.Add(_node = NodeProcess.StartIn(
            Directory.CreateDirectory(Path.Combine(_folder.Path, "process")).FullName,
            [("LD_PRELOAD", _calls.Library)],
            ["--data", Data, "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1", .. more]));
        return _node;
    }

    private async Task<KafkaClient> StartAsync(params string[] more)
    {
        await BuildAsync();
        _address = (await Launch(more).ReadyAsync())["kafka"];
        var client = await KafkaClient.ConnectAsync("127.0.0.1", int.Parse(_address.Split(':')[^1], CultureInfo.InvariantCulture));
        _started.Add(client);
        return client;
    }
}
