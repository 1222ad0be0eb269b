using System.Text.RegularExpressions;

namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>librdkafka's mock cluster, a third-party broker hosted by an idle kcat process. It auto-creates topics with four partitions,
/// and supports neither CreateTopics nor DeleteTopics.</summary>
internal sealed partial class MockCluster : IAsyncDisposable
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private readonly ChildProcess _kcat;

    private MockCluster(ChildProcess kcat, string broker) => (_kcat, Broker) = (kcat, broker);

    /// <summary>What clients bootstrap from.</summary>
    public string Broker { get; }

    public static async Task<MockCluster> StartAsync()
    {
        var address = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // The named broker is never contacted. Standard input stays open and empty.
        var kcat = ChildProcess.Start(
            "kcat", ["-b", "unused:1", "-P", "-t", "unused", "-X", "test.mock.num.brokers=1"], onErrorLine: line =>
        {
            if (ReplacedBy().Match(line) is { Success: true } match) address.TrySetResult(match.Groups[1].Value);
        });
        try
        {
            return new MockCluster(kcat, await address.Task.WaitAsync(TimeLimit));
        }
        catch
        {
            await kcat.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _kcat.DisposeAsync();

    [GeneratedRegex(@"Mock cluster enabled: .* replaced with (\S+:\d+)")]
    private static partial Regex ReplacedBy();
}
