using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Which commands see a hidden topic.</summary>
public sealed class HiddenNameTests : IAsyncLifetime
{
    private readonly TrashCluster _cluster = new();

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("topics describe {0}")]
    [InlineData("topics alter {0} --config max.message.bytes=5000")]
    [InlineData("topics repair {0}")]
    [InlineData("topics elect {0}")]
    [InlineData("topics reassign {0} --to 1 --wait")]
    [InlineData("topics reassign {0}-0 --to 1 --wait")]
    [InlineData("cluster scrub {0} --wait")]
    public async Task An_operator_reaches_it_by_its_hidden_name(string command)
    {
        await _cluster.CreateOrdersAsync();
        var hidden = await _cluster.HideOrdersAsync();

        var run = await _cluster.SucceedAsync(command.Replace("{0}", hidden, StringComparison.Ordinal));

        Assert.DoesNotContain("not respond", $"{run}", StringComparison.Ordinal);
        await _cluster.SucceedAsync($"trash restore {hidden}");
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task Lists_and_doctor_do_not_show_it()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.CommitAsync("billing", 2);
        await _cluster.SucceedAsync("topics delete orders");

        foreach (var command in (string[])["topics list --all", "doctor", "top", "cluster describe", "groups describe billing"])
        {
            var output = (await _cluster.RunAsync(command)).Output;
            Assert.NotEmpty(output);
            Assert.DoesNotContain("orders", output, StringComparison.Ordinal);
        }

        Assert.Null(await _cluster.Admin.FindTopicAsync("orders"));
    }

    [Theory]
    [InlineData("consume {0}")]
    [InlineData("produce {0}")]
    public async Task Its_records_are_neither_read_nor_written(string command)
    {
        await _cluster.CreateOrdersAsync();
        var words = command.Replace("{0}", await _cluster.HideOrdersAsync(), StringComparison.Ordinal).Split(' ');

        var run = await CliRun.WithInputAsync("d\n", [.. words, "--bootstrap", _cluster.Node.Bootstrap]);

        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(run.FailedWith(1).Error)));
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task Its_damage_stops_a_copy_and_is_found_and_given_up_by_its_hidden_name()
    {
        await _cluster.CreateOrdersAsync();
        await _cluster.WriteAsync("damaged");
        await _cluster.WriteAsync("e");
        var hidden = await _cluster.HideOrdersAsync();
        await _cluster.StopAsync();
        var segment = _cluster.SegmentsIn("partitions/orders-0").Single();
        var bytes = await File.ReadAllBytesAsync(segment);
        bytes[bytes.AsSpan().IndexOf("damaged"u8)] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes);
        await _cluster.StartAsync();

        var refusal = await _cluster.RefusalAsync("trash restore orders --as copy");
        Assert.Contains("offsets 3 to 4 of partition 0", refusal, StringComparison.Ordinal);    // a copy skips the rest of the file
        Assert.Equal(1, (await _cluster.RunAsync($"cluster scrub {hidden} --wait")).ExitCode);
        await _cluster.RunAsync($"topics repair {hidden} --accept-loss");

        await _cluster.SucceedAsync($"trash restore {hidden}");
        Assert.Equal("0=a 1=b 2=c 4=e ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_key_that_is_erased_by_the_hidden_name_stays_erased_after_the_undelete()
    {
        await CreatePeopleAsync();
        var hidden = await _cluster.HideOrdersAsync();

        await _cluster.SucceedAsync($"erase {hidden} ann --wait");

        Assert.False(IsStored("secret"));
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal("1=kept ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task An_erasure_in_a_namesake_names_the_hidden_topic_that_it_does_not_reach()
    {
        await CreatePeopleAsync();
        var hidden = await _cluster.HideOrdersAsync();
        await CreatePeopleAsync();

        var report = (await _cluster.SucceedAsync("erase orders ann --wait")).Output;

        Assert.Contains($"erase the keys in {hidden} too", report, StringComparison.Ordinal);
        Assert.True(IsStored("secret"));
        await _cluster.SucceedAsync($"erase {hidden} ann --wait");
        Assert.False(IsStored("secret"));
    }

    [Fact]
    public async Task The_wait_for_an_erasure_continues_across_a_deletion()
    {
        await CreatePeopleAsync();
        await (await _cluster.Admin.Keys("orders").EraseAsync("unused"u8.ToArray())).WaitAsync();    // the next pass waits for a caller
        var erasure = await _cluster.Admin.Keys("orders").EraseAsync("ann"u8.ToArray());
        await _cluster.SucceedAsync("topics delete orders");
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        await erasure.WaitAsync(ct: limit.Token);

        Assert.False(IsStored("secret"));
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal("1=kept ", await _cluster.ReadAsync("orders"));
    }

    private async Task CreatePeopleAsync()
    {
        await _cluster.SucceedAsync("topics create orders --partitions 1 --config key.index=true");
        await _cluster.ProduceAsync("orders --key-separator :", ["ann:secret", "bob:kept"]);
    }

    private bool IsStored(string text) => _cluster.SegmentsIn("").Any(path =>
    {
        using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return file.ReadToEnd().Contains(text, StringComparison.Ordinal);
    });
}
