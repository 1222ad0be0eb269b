using System.CommandLine;
using ActorBroker.Administration;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using ActorBroker.Client;

namespace ActorBroker.Cli.Top;

/// <summary><c>top</c></summary>
internal sealed class TopCommand(CommandContext context, TimeSpan interval, string? match)
{
    private const int HistoryMax = 60;
    private const int PipeWidth = 300;

    // Enter switches to the alternate screen, hides the cursor and turns off line wrapping. Leave undoes all three.
    private const string Enter = "\e[?1049h\e[?25l\e[?7l";
    private const string Leave = "\e[?7h\e[?25h\e[?1049l";

    /// <summary>The period over which the rates of groups are measured. It is longer than the clients' usual commit interval.</summary>
    private static readonly TimeSpan GroupWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan KeyInterval = TimeSpan.FromMilliseconds(100);

    private readonly List<ClusterSample> _samples = [];
    private readonly Queue<double> _history = new();
    private readonly TimeProvider _clock = context.Io.Clock;

    public static Command Create(CliIo io)
    {
        var interval = OptionFactory.Number("--interval", "Refresh interval.", "SECONDS", 1, 3600, 1);
        var count = OptionFactory.Number("--count", "Intervals to print; 0 for no limit. Default in a pipe: 1.", "N", 0, long.MaxValue);
        var match = OptionFactory.Text("--match", "Only topics and groups whose name contains this.", "TEXT");
        return new Command("top", "Show live node and topic rates, and consumer lag.") { interval, count, match }.WithAction(
            io, async context =>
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
                // Ctrl-C is the usual way to end this command, so it is not an error.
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

    /// <summary>Draws the full-screen display. After the first sample, errors are shown and do not end the display, because operators need
    /// it most during an outage. Keys and resizes are handled while a request is pending.</summary>
    private async Task DrawAsync(Screen screen)
    {
        var view = await SampleAsync(context.Cancellation);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
        var next = NextAsync(end.Token);
        (string? Error, long At) last = (null, _clock.GetTimestamp());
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

                if (Frame(view, last.Error, _clock.GetElapsedTime(last.At), screen.Size()) is var frame && frame != drawn)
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
            ? palette.Paint($"as it was {age.TotalSeconds:0} s ago: {TextTable.Printable(error ?? "no response yet")}", TextStyle.Bad)
            : palette.Paint($"every {interval.TotalSeconds} s; q ends it", TextStyle.Faint);
        var lines = new TopText(palette, size.Width).Lines(view, _history, size.Height - 1).Take(size.Height - 1);
        return $"\e[H{string.Concat(lines.Select(line => $"\e[2K{Palette.Clip(line, size.Width)}\r\n"))}\e[J\e[{size.Height};"
            + $"1H{Palette.Clip(foot, size.Width)}";
    }

    private async Task<(TopView? View, string? Error)> NextAsync(CancellationToken ct)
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
        while (_samples is [_, var second, ..] && _clock.GetElapsedTime(second.Timestamp, now.Timestamp) >= GroupWindow)
        {
            _samples.RemoveAt(0);
        }

        var view = TopView.Of(now, _samples.LastOrDefault(), _samples.FirstOrDefault(), _clock);
        _samples.Add(now);
        return match is null ? view : view with
        {
            Topics = [.. view.Topics.Where(row => row.Name.Contains(match, StringComparison.Ordinal))],
            Groups = [.. view.Groups.Where(
                row => row.Group.Contains(match, StringComparison.Ordinal) || row.Topic.Contains(match, StringComparison.Ordinal))],
        };
    }
}
