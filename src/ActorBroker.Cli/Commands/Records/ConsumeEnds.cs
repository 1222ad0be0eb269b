using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>The end of each partition when <c>consume</c> starts.</summary>
/// <param name="Readable">Before <paramref name="Written"/> where an open transaction hides the rest.</param>
internal sealed record ConsumeEnds(string Topic, IReadOnlyDictionary<int, long> Written, IReadOnlyDictionary<int, long> Readable)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10), PollInterval = TimeSpan.FromMilliseconds(50);

    private IEnumerable<int> Blocked => Written.Keys.Where(partition => Readable[partition] < Written[partition]).Order();

    /// <param name="awaitsTransactions">Waits for the transactions that are open now. A connector's topic nearly always has one.</param>
    public static async Task<ConsumeEnds> FindAsync(
        CommandContext context, string topic, int[] partitions, IsolationLevel isolation, bool awaitsTransactions)
    {
        var (clock, began) = (context.Io.Clock, context.Io.Clock.GetTimestamp());
        var written = await context.Admin.OffsetsAsync(topic, partitions, OffsetSpec.Latest, context.Cancellation);
        if (isolation == IsolationLevel.ReadUncommitted)
        {
            return new(topic, written, written);
        }

        while (true)
        {
            var stable = await context.Admin.OffsetsAsync(
                topic, partitions, OffsetSpec.Latest with { IsolationLevel = isolation }, context.Cancellation);
            var ends = new ConsumeEnds(topic, written, stable);
            if (!awaitsTransactions || !ends.Blocked.Any() || clock.GetElapsedTime(began) >= WaitMax)
            {
                return ends;
            }

            await Task.Delay(PollInterval, clock, context.Cancellation);
        }
    }

    /// <exception cref="CliException">Acknowledged records may have been left out.</exception>
    public void RequireWhole()
    {
        if (Blocked.Any())
        {
            var places = string.Join(", ", Blocked.Select(partition => $"{Topic}-{partition} from offset {Readable[partition]}"));
            throw new CliException(
                $"the output is incomplete: a transaction is still open after {WaitMax.TotalSeconds} s, and hides {places}. "
                + "Wait for it with --follow, or show its records with --isolation uncommitted");
        }
    }
}
