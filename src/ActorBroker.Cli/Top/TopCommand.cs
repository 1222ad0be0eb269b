using System.CommandLine;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Top;

/// <summary><c>top</c></summary>
internal sealed class TopCommand(CommandContext context, TimeSpan interval, string? match)
{
    private const int HistoryMax = 60;
    private const int PipeWidth = 300;

    // Enters the alternate screen, without cursor and line wrapping; and leaves it.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l";
    private const string Leave = "\e[?7h\e[?25h\e[?1049l";

    /// <summary>Longer than the clients' usual commit interval.</summary>
    private static readonly TimeSpan GroupWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan KeyInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<ClusterSample> _loads = [];
    private readonly Queue<double> _history = new();
    private readonly TimeProvider _clock = context.Io.Clock;

    public static Command Create(CliIo io)
    {
        var interval = Opt.Number("--interval", "Refresh interval.", "SECONDS", 1, 3600, 1);
        var count = Opt.Number("--count", "Intervals to print; 0 for no limit. Default in a pipe: 1.", "N", 0, long.MaxValue);
        var match = Opt.Text("--match", "Only topics and groups whose name contains this.", "TEXT");
        return new Command("top", "Show live node and topic rates, and consumer lag.") { interval, count, match }.Does(io, async context =>
        {
            var top = new TopCommand(context, TimeSpan.FromSeconds(context.Get(interval)), context.Get(match));
            try
            {
                await (io.Screen is { } screen && !context.IsJson && context.Get(count) is null
                    ? top.DrawAsync(screen)
                    : top.PrintAsync(context.Get(count) ?? 1));
            }
            catch (OperationCanceledException) when (context.Cancellation.IsCancellationRequested)
            {
                // The usual way to end it.
            }
        });
    }

    private async Task PrintAsync(long count)
    {
        await SampleAsync(context.Cancellation);
        for (var printed = 0L; count == 0 || printed < count; printed++)
        {
            await Task.Delay(interval, _clock, context.Cancellation);
            var view = await SampleAsync(context.Cancellation);
            if (context.IsJson)
            {
                context.Json.Write(TopText.ToJson(view, _clock.GetUtcNow()));
            }
            else
            {
                if (printed > 0) context.Output.WriteLine();
                foreach (var line in new TopText(context.Output.Palette, PipeWidth).Lines(view, [], int.MaxValue))
                {
                    context.Output.WriteLine(line);
                }
            }

            await context.Output.FlushAsync(context.Cancellation);
        }
    }

    /// <summary>After the first sample, errors are shown and do not end the display, because an outage is when it is watched. Keys and
    /// resizes are handled while a request is pending.</summary>
    private async Task DrawAsync(Screen screen)
    {
        var view = await SampleAsync(context.Cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        var next = NextAsync(end.Token);
        (string? Trouble, long At) last = (null, _clock.GetTimestamp());
        var drawn = "";
        context.Output.Write(Enter);
        try
        {
            while (screen.ReadKey() is not ('q' or 'Q'))
            {
                if (next.IsCompleted)
                {
                    var (seen, error) = await next;
                    (view, last) = (seen ?? view, (error, seen is null ? last.At : _clock.GetTimestamp()));
                    if (seen?.Total.RecordsIn is { } rate) _history.Enqueue(rate);
                    if (_history.Count > HistoryMax) _history.Dequeue();
                    next = NextAsync(end.Token);
                }

                if (Frame(view, last.Trouble, _clock.GetElapsedTime(last.At), screen.Size()) is var frame && frame != drawn)
                {
                    context.Output.Write(drawn = frame);
                }

                await context.Output.FlushAsync(CancellationToken.None);
                await Task.Delay(KeyInterval, _clock, context.Cancellation);
            }
        }
        finally
        {
            context.Output.Write(Leave);
            await context.Output.FlushAsync(CancellationToken.None);
            await end.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private string Frame(TopView view, string? error, TimeSpan age, (int Width, int Height) size)
    {
        var palette = context.Output.Palette;
        var foot = error is not null || age > interval + TimeSpan.FromSeconds(2)
            ? palette.Paint($"as it was {age.TotalSeconds:0} s ago: {TextTable.Printable(error ?? "no response yet")}", Tone.Bad)
            : palette.Paint($"every {interval.TotalSeconds} s; q ends it", Tone.Faint);
        var lines = new TopText(palette, size.Width).Lines(view, _history, size.Height - 1).Take(size.Height - 1);
        return $"\e[H{string.Concat(lines.Select(line => $"\e[2K{Palette.Clip(line, size.Width)}\r\n"))}\e[J\e[{size.Height};"
            + $"1H{Palette.Clip(foot, size.Width)}";
    }

    private async Task<(TopView? View, string? Trouble)> NextAsync(CancellationToken ct)
    {
        await Task.Delay(interval, _clock, ct);
        try
        {
            return (await SampleAsync(ct), null);
        }
        catch (BrokerException failure)
        {
            return (null, failure.Message);
        }
    }

    private async Task<TopView> SampleAsync(CancellationToken ct)
    {
        var now = await ClusterSample.ReadAsync(context.Admin, ct);
        while (_loads is [_, var second, ..] && _clock.GetElapsedTime(second.Timestamp, now.Timestamp) >= GroupWindow) _loads.RemoveAt(0);
        var view = TopView.Of(now, _loads.LastOrDefault(), _loads.FirstOrDefault(), _clock);
        _loads.Add(now);
        return match is null ? view : view with
        {
            Topics = [.. view.Topics.Where(row => row.Name.Contains(match, StringComparison.Ordinal))],
            Groups = [.. view.Groups.Where(
                row => row.Group.Contains(match, StringComparison.Ordinal) || row.Topic.Contains(match, StringComparison.Ordinal))],
        };
    }
}
