using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Metrics;

/// <summary>Runs the checks of <c>actorbroker doctor</c> while the console is in use, once for all users.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HealthChecks(ConsoleHost host, CancellationToken end)
{
    /// <summary>The pause between two runs lasts this many times as long as the checks took.</summary>
    private const int PauseFactor = 10;

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5), PauseMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan RecountAfter = TimeSpan.FromMinutes(5);
    private (string Logs, long At, Finding[] Findings)? _deadLetters;
    private Report? _latest;
    private bool _isRunning;
    private bool _isExpired;

    /// <summary>Returns at once, and starts the next run if it is due.</summary>
    /// <returns>Null if no recent run has finished.</returns>
    public IReadOnlyList<Finding>? Latest()
    {
        var latest = Volatile.Read(ref _latest);
        var age = latest is null ? TimeSpan.MaxValue : host.Clock.GetElapsedTime(latest.At);
        var isDue = latest is null || (age > latest.Pause && (age > PauseMin || Volatile.Read(ref _isExpired)));
        if (isDue && !Interlocked.Exchange(ref _isRunning, true))
        {
            _ = RunAsync();
        }

        return age < PauseMax + RunTimeMax ? latest?.Findings : null;
    }

    /// <summary>Something was changed: the next run need not wait for the minimum pause.</summary>
    public void Expire() => Volatile.Write(ref _isExpired, true);

    private async Task RunAsync()
    {
        Volatile.Write(ref _isExpired, false);
        var startedAt = host.Clock.GetTimestamp();
        var findings = await FindAsync();
        var pause = Math.Min(PauseFactor * host.Clock.GetElapsedTime(startedAt).Ticks, PauseMax.Ticks);
        Volatile.Write(ref _latest, new(findings, host.Clock.GetTimestamp(), new(pause)));
        Volatile.Write(ref _isRunning, false);
    }

    private async Task<Finding[]> FindAsync()
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(end);
            limit.CancelAfter(RunTimeMax);
            var admin = host.Client().Admin;
            var load = await ClusterSample.ReadAsync(admin, limit.Token);
            return [.. await Diagnosis.FindAsync(
                admin, () => Task.FromResult(host.Client()), load, limit.Token, () => CountDeadLettersAsync(admin, load, limit.Token))];
        }
        catch (Exception cause)
        {
            var why = cause is OperationCanceledException ? $"they took over {RunTimeMax.TotalSeconds} s" : cause.Message.TrimEnd('.');
            var failed = new Finding(Diagnosis.NotChecked, "", $"the health checks failed: {why}", "run them yourself", "doctor");
            return [failed with { Severity = Severity.Warning }];
        }
    }

    /// <summary>Counting reads the dead-letter topics and so inflates their read rates. The result is therefore cached until their end
    /// offsets change or <c>RecountAfter</c> has passed.</summary>
    private async Task<IEnumerable<Finding>> CountDeadLettersAsync(BrokerAdmin admin, ClusterSample load, CancellationToken ct)
    {
        var logs =
            string.Join(' ', load.Ends.Where(each => IsRelevant(each.Key.Topic)).Select(each => $"{each}").Order(StringComparer.Ordinal));
        if (_deadLetters is not { } counted || counted.Logs != logs || host.Clock.GetElapsedTime(counted.At) > RecountAfter)
        {
            _deadLetters = (logs, host.Clock.GetTimestamp(), [.. await new GroupChecks(admin, load, ct).OfDeadLettersAsync()]);
        }

        return _deadLetters.Value.Findings;

        static bool IsRelevant(string topic) =>
            DeadLetterAdmin.IsDeadLetterTopic(topic) || topic.StartsWith("dlq.", StringComparison.Ordinal)
            || topic.EndsWith(InternalNames.ReplayedSuffix, StringComparison.Ordinal);
    }

    private sealed record Report(Finding[] Findings, long At, TimeSpan Pause);
}
