using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Output;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class TerminalTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Theory]
    [InlineData(true, "TERM=xterm", true)]
    [InlineData(true, "TERM=dumb", false)]
    [InlineData(true, "TERM=xterm NO_COLOR=1", false)]
    [InlineData(true, "TERM=xterm NO_COLOR=", true)]
    [InlineData(false, "TERM=xterm", false)]
    [InlineData(false, "TERM=xterm FORCE_COLOR=1", true)]
    [InlineData(false, "FORCE_COLOR=1 NO_COLOR=1", false)]
    public void Colours_follow_the_terminal_and_the_environment(bool isTerminal, string variables, bool isOn)
    {
        var environment = variables.Split(' ').Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1]);

        Assert.Equal(
            isOn, Palette.Of(isTerminal && Screen.SupportsEscapes(environment.GetValueOrDefault), environment.GetValueOrDefault).IsOn);
    }

    [Fact]
    public async Task Colours_change_nothing_else_and_never_get_into_json()
    {
        var coloured = await OnScreenAsync(() => null, "cluster", "nodes");

        Assert.Contains("\e[32monline\e[0m", coloured, StringComparison.Ordinal);
        Assert.Equal((await broker.RunAsync("cluster", "nodes")).Ok().Output, Regex.Replace(coloured, "\e\\[[0-9;]*m", ""));
        Assert.DoesNotContain('\e', await OnScreenAsync(() => null, "cluster", "nodes", "--json"));
    }

    [Fact]
    public void Line_is_clipped_by_its_visible_width() => Assert.Equal("a\e[1;31mmo\e[0m", Palette.Clip("a\e[1;31mmore\e[0m and more", 3));

    [Fact]
    public async Task Top_prints_one_interval_to_a_pipe_and_draws_on_a_terminal_until_q()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\nb\nc\n", ["produce", topic])).Ok();
        (await broker.RunAsync("consume", topic, "--group", "watched", "--count", "1")).Ok();
        var keys = new Queue<char?>([null, 'x', 'q']);

        var printed = (await broker.RunAsync("top", "--json", "--match", "watched", "--timeout", "600")).Ok().Json.Single();
        var drawn = await OnScreenAsync(keys.Dequeue, "top");

        Assert.Equal(
            (2, 0), (printed.GetProperty("groups")[0].GetProperty("lag").GetInt64(), printed.GetProperty("topics").GetArrayLength()));
        Assert.Equal(0, printed.GetProperty("nodes")[0].GetProperty("bytesInPerSecond").GetDouble());
        Assert.Matches($"(?s)^\e\\[\\?1049h.*watched +{topic}.*\e\\[\\?25h\e\\[\\?1049l$", drawn);
    }

    [Theory]
    [InlineData(":do", "doctor")]
    [InlineData("dead-letters :", "list show replay")]
    [InlineData("topics describe :compl", "completed")]
    [InlineData("--json consume --count 3 :compl", "completed")]
    [InlineData("consume completed --group :compl", "completers")]
    [InlineData("consume completed :--fo", "--follow --format")]
    [InlineData("produce completed --acks :", "0 1 all")]
    [InlineData("dead-letters show :", "failing.dead-letters")]
    [InlineData("why group :compl", "completers")]
    [InlineData("cluster drain :", "1")]
    [InlineData("completion :f", "fish")]
    [InlineData("backup :", "")]
    public async Task Completion_offers_the_possible_next_words(string words, string names)
    {
        if (!(await broker.RunAsync("topics", "list")).Output.Contains("completed", StringComparison.Ordinal))
        {
            (await broker.RunAsync("topics", "create", "completed")).Ok();
            (await broker.RunAsync("a\n", ["produce", "completed"])).Ok();
            (await broker.RunAsync("consume", "completed", "--group", "completers")).Ok();
            (await broker.RunAsync("groups", "retry", "failing", "--delays", "1s")).Ok();
        }

        var run = (await CliRun.OfAsync(["__complete", "-b", broker.Bootstrap, "--timeout", "600", .. words.Split(' ')])).Ok();

        Assert.Equal(
            names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(), run.Lines.Select(line => line.Split('\t')[0]).Order());
    }

    [Fact]
    public async Task Completion_prints_nothing_if_the_cluster_is_unreachable()
    {
        var run = (await CliRun.OfAsync("__complete", "consume", "-b", "no address", ":")).Ok();

        Assert.Equal("", run.Output + run.Error);
    }

    private async Task<string> OnScreenAsync(Func<char?> readKey, params string[] args)
    {
        using var output = new MemoryStream();
        var io = new CliIo(
            Stream.Null, output, TextWriter.Null, true, TimeProvider.System)
        {
            Screen = new(() => (80, 24), readKey),
            OutputPalette = new(true),
        };
        Assert.Equal(0, await CommandLine.RunAsync([.. args, "-b", broker.Bootstrap, "--timeout", "600"], io));
        return Encoding.UTF8.GetString(output.ToArray());
    }
}
