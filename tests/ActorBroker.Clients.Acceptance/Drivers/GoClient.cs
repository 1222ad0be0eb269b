using System.Collections.Concurrent;
using System.Globalization;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Tests.Support;

namespace ActorBroker.Clients.Acceptance.Drivers;

/// <summary>One command of the program in <c>scripts/go</c>, which prints a number for each record or offset.</summary>
internal sealed class GoClient : IAsyncDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan BuildTimeLimit = TimeSpan.FromMinutes(10);
    private static readonly string Executable = Path.Combine(AppContext.BaseDirectory, "go-clients");

    private readonly ConcurrentQueue<int> _numbers = [];
    private readonly ChildProcess _process;

    /// <param name="topic">Also the name of the group.</param>
    public GoClient(string client, string command, string brokers, string topic) => _process = ChildProcess.Start(
        Executable, [client, command, brokers, topic], line => _numbers.Enqueue(int.Parse(line, CultureInfo.InvariantCulture)));

    public static ClientProgram Program { get; } = new("Go with sarama and kafka-go", ".ci/install", BuildAsync);

    public IReadOnlyCollection<int> Numbers => _numbers;

    /// <summary>Waits until the program has printed this many different numbers.</summary>
    public async Task ReachesAsync(int count)
    {
        await Eventually.GetAsync(() => _process.Output, _ => HasReached() || _process.HasExited, TimeLimit);
        Assert.True(HasReached(), _process.Output);

        bool HasReached() => _numbers.Distinct().Count() >= count;
    }

    /// <summary>Ends the program's input, and expects it to succeed.</summary>
    public async Task FinishAsync()
    {
        _process.EndInput();
        Assert.True(await _process.ExitAsync(TimeLimit) == 0, _process.Output);
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static async Task<bool> BuildAsync()
    {
        var root = Path.Combine(ClientPrograms.Folder, "go");
        if (!Directory.Exists(root)) return false;

        // Debian's libraries are a GOPATH tree, so the build downloads nothing.
        Dictionary<string, string> environment = new()
        {
            ["GO111MODULE"] = "off",
            ["CGO_ENABLED"] = "0",
            ["GOPATH"] = Path.Combine(root, "usr/share/gocode"),
            ["GOCACHE"] = Path.Combine(root, "cache"),
        };
        var (exitCode, output) = await ChildProcess.RunAsync(
            Path.Combine(root, "usr/bin/go"), ["build", "-C", ClientPrograms.Script("go"), "-o", Executable], BuildTimeLimit, environment);
        Assert.True(exitCode == 0, output);
        return true;
    }
}
