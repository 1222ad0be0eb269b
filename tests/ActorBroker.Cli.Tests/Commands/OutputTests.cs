using System.Diagnostics;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

[Trait(Tier.Name, Tier.Integration)]
public sealed class OutputTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    /// <summary>Runs the real program, because the risk lies in .NET's console stream, which ignores a broken pipe. On Windows the tool
    /// cannot detect a broken pipe, so the test does nothing there.</summary>
    [Fact]
    public async Task Following_ends_on_a_broken_pipe()
    {
        if (OperatingSystem.IsWindows()) return;
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("seen\n", ["produce", topic])).Ok();
        string[] arguments = [CliProcess.Tool, "consume", topic, "--follow", "--bootstrap", broker.Bootstrap];
        using var following = TestProcess.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true });
        try
        {
            Assert.Equal("seen", await following.StandardOutput.ReadLineAsync());
            following.StandardOutput.Close();
            (await broker.RunAsync("unseen\n", ["produce", topic])).Ok();

            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            await following.WaitForExitAsync(limit.Token);
            Assert.Equal(0, following.ExitCode);
        }
        finally
        {
            following.Kill();
        }
    }

    /// <summary>Runs the real program, because the risk arises at process start: the .NET runtime reuses the file descriptor of a closed
    /// standard stream for a file of its own. With a closed input, the runtime does not start at all.</summary>
    [Theory]
    [InlineData("</dev/null", "produce")]
    [InlineData("</dev/null >&- 2>&-", "produce")]
    [InlineData(">&-", "consume")]
    public async Task A_closed_stream_is_an_empty_one(string closed, string command)
    {
        if (OperatingSystem.IsWindows()) return;
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("a\n", ["produce", topic])).Ok();
        string[] arguments =
        [
            "-c", $"exec dotnet \"$@\" {closed}", "sh", CliProcess.Tool, command, topic,
            "--bootstrap", broker.Bootstrap,
        ];
        using var program = TestProcess.Start(new ProcessStartInfo("sh", arguments));
        try
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            await program.WaitForExitAsync(limit.Token);
            Assert.Equal(0, program.ExitCode);
        }
        finally
        {
            program.Kill();
        }

        Assert.Equal("a\n", (await broker.RunAsync("consume", topic)).Ok().Output);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("topics list")]
    public async Task Output_error_fails_the_command(string line)
    {
        using var error = new StringWriter { NewLine = "\n" };
        using var full = new FullStream();

        var exitCode = await CommandLine.RunAsync(
            [.. line.Split(' '), "--bootstrap", broker.Bootstrap],
            new CliIo(Stream.Null, full, error, IsInteractive: false, TimeProvider.System));

        Assert.Equal((CommandLine.Failed, "error: the disk is full\n"), (exitCode, error.ToString()));
    }

    private sealed class FullStream : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => throw new IOException("the disk is full");

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new IOException("the disk is full");
    }
}
