using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client;
using ActorBroker.Client.DeadLetters;

namespace ActorBroker.Cli.DeadLetters;

/// <summary>One replay of the tool: says where how many dead letters go, and then sends no more than that.</summary>
/// <param name="to">Null if the dead letters return to their own topics.</param>
internal sealed class ReplayRun(CommandContext context, string topic, DeadLetterFilter filter, string? to) : IProgress<long>
{
    private const int OriginsShown = 10;

    private readonly Progress _progress = new(context.Io);
    private List<Part> _parts = [new(filter, to, Count: null)];
    private long _countBeforePart;

    public long Count { get; private set; }

    /// <returns>The target, for the result's sentence.</returns>
    /// <exception cref="CliException">The user has not confirmed the replay.</exception>
    public async Task<string> ConfirmAsync()
    {
        if (to is null && !await ShareReplayTargets.AppliesToAsync(context.Admin, topic, context.Cancellation))
        {
            await ConfirmOriginsAsync();
            return _parts is [{ To: { } only }] ? TextTable.Printable(only) : "their own topics";
        }

        var target = to ?? "the share group";
        await context.ConfirmOnTerminalAsync(async () =>
        {
            var origins = await CountAsync();
            var total = origins.Sum(each => (long)each.Count);
            _parts = [new(filter, to, total)];
            return total == 0 ? null : $"This sends {Letters(total)} to {target}: {ListOf(origins, "from")}.{Repetition}";
        });
        return target;
    }

    public async Task ReplayAsync()
    {
        try
        {
            foreach (var part in _parts)
            {
                _countBeforePart = Count;
                await context.Admin.ReplaySomeAsync(topic, part.Filter, part.To, part.Count ?? long.MaxValue, this, context.Cancellation);
            }
        }
        catch (Exception cause) when (cause is OperationCanceledException || (cause is BrokerException && Count > 0))
        {
            throw new CliException(
                $"replayed {Letters(Count)}, and the others stay pending: "
                    + (cause is BrokerException ? ErrorText.Of(cause) : "interrupted; repeat the command to continue"),
                cause);
        }
    }

    public async Task ReplayAsync(DeadLetter edited)
    {
        await context.Admin.ReplayDeadLetterAsync(edited, _parts[0].To, context.Cancellation);
        Count = 1;
    }

    void IProgress<long>.Report(long value)
    {
        Count = _countBeforePart + value;
        _progress.Report(_parts[0].Count is null
            ? $"{Letters(Count)} replayed"
            : $"{Count} of {Letters(_parts.Sum(part => part.Count!.Value))} replayed");
    }

    private string Repetition => filter.WithReplayed ? " Those that were replayed before arrive a second time." : "";

    private static string Letters(long count) => MessageFormat.Count(count, "dead letter");

    private static string ListOf(DeadLetterOrigin[] origins, string direction) =>
        string.Join(", ", origins.Take(OriginsShown).Select(each => $"{each.Count} {direction} {each.Topic ?? "no topic"}"))
        + (origins.Length > OriginsShown ? $", and {origins.Length - OriginsShown} more topics" : "");

    /// <summary>The command line does not name these topics, and any writer of dead letters can, so a script must confirm them.</summary>
    private async Task ConfirmOriginsAsync()
    {
        var all = await CountAsync();
        var origins = Array.FindAll(all, each => each.Topic is not null);
        _parts = [.. origins.Select(each => new Part(filter with { ReturnTopic = each.Topic }, each.Topic, each.Count))];
        if (all is []) return;
        if (origins is []) throw new UsageException($"the dead letters of {topic} have no topic to return to: give --to TOPIC");
        if (!context.CanAsk() && !context.Get(Confirmation.Yes))
        {
            throw new UsageException(
                $"only groups have a retry topic to replay to: give --to {(origins is [var one] ? one.Topic : "TOPIC")}, or --yes to "
                    + $"return each to its own topic ({ListOf(origins, "to")}); all consumers of a topic will see the records");
        }

        var left = Array.Find(all, each => each.Topic is null) is { } none
            ? $" It leaves out {Letters(none.Count)} that came from no topic."
            : "";
        await context.ConfirmAsync(
            $"This returns each dead letter to its own topic, whose consumers all receive it: {ListOf(origins, "to")}.{Repetition}{left}");
    }

    private Task<DeadLetterOrigin[]> CountAsync() =>
        context.Admin.DeadLetterOriginsAsync(topic, filter, int.MaxValue, context.Cancellation);

    /// <param name="Count">How many were confirmed; null if they were not counted.</param>
    private sealed record Part(DeadLetterFilter Filter, string? To, long? Count);
}
