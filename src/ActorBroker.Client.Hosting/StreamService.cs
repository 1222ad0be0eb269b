using ActorBroker.Client;
using ActorBroker.Streams;
using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>Runs one Akka stream with the application: restarts it after a failure, drains it at shutdown, and reports its health.
/// </summary>
internal sealed partial class StreamService(
    IServiceProvider services, string name, Func<BrokerClient, IServiceProvider, IRunnableGraph<(SourceControl, Task<Done>)>> build,
    BackoffSettings backoff) : IHostedService, IHealthCheck, IDisposable
{
    public static readonly BackoffSettings DefaultBackoff = new(TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(30));
    public static readonly TimeSpan BackoffMax = TimeSpan.FromDays(1);

    /// <summary>A stream that has run this long has recovered, even if it had nothing to commit.</summary>
    private static readonly TimeSpan RecoveredAfter = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger(LoggerSink.ClientCategory);
    private Task _running = Task.CompletedTask;
    private TimeProvider _clock = TimeProvider.System;
    private volatile Status _status = new(null, null, FailuresWithoutProgress: 0);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var client = services.GetService<BrokerClient>() ?? throw new InvalidOperationException(
            $"Stream {name} has no client: call {nameof(BrokerClientHostingExtensions.AddActorBrokerClient)}.");
        _clock = client.Cluster.Clock;
        _running = RunAsync(build(client, services), client.System.Materializer());
        return Task.CompletedTask;
    }

    /// <summary>Throws if the stream has not committed what it processed, so that the process exits with an error.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        try
        {
            await _running.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new BrokerTimeoutException(
                $"Stream {name} did not drain within the host's ShutdownTimeout. Its uncommitted records will be delivered again.");
        }
    }

    /// <summary>Only cancels: the source has no timer, and the stream may still use its token.</summary>
    public void Dispose() => _stop.Cancel();

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var (run, failure, failures) = _status;
        if (failure is not null && !HasProgressed(run))
        {
            // One exception is an ordinary event. A second one without a commit in between may never pass.
            var severity = failures > 1 ? context.Registration.FailureStatus : HealthStatus.Degraded;
            var text = $"Stream {name} restarts after {failures} {(failures == 1 ? "failure" : "failures")} in a row: {failure.Message}";
            return Task.FromResult(new HealthCheckResult(severity, text, failure));
        }

        return Task.FromResult(run?.Control.Problem is { } problem
            ? HealthCheckResult.Degraded(problem)
            : HealthCheckResult.Healthy($"Stream {name} {(run is null ? "has no work" : "is running")}."));
    }

    [LoggerMessage(LogLevel.Error, "Stream {Name} failed, and restarts from its committed offsets in {Pause}.")]
    private static partial void LogFailure(ILogger logger, Exception failure, string name, TimeSpan pause);

    [LoggerMessage(LogLevel.Information, "Stream {Name} has completed, and is not restarted.")]
    private static partial void LogCompletion(ILogger logger, string name);

    private bool HasProgressed(Run? run) =>
        run is not null && (run.Control.HasCommitted || _clock.GetElapsedTime(run.Began) > RecoveredAfter);

    private async Task RunAsync(IRunnableGraph<(SourceControl, Task<Done>)> graph, IMaterializer materializer)
    {
        for (var pause = TimeSpan.Zero; !_stop.IsCancellationRequested;)
        {
            if (await RunOnceAsync(graph, materializer).ConfigureAwait(false) is not { } failure)
            {
                _status = new Status(null, null, 0);
                return;
            }

            var failures = HasProgressed(_status.Run) ? 1 : _status.FailuresWithoutProgress + 1;
            (_status, pause) = (new Status(null, failure, failures), backoff.After(failures == 1 ? TimeSpan.Zero : pause));
            LogFailure(_logger, failure, name, pause);
            await Task.Delay(pause, _clock, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>What the stream has failed with; null if it has completed or stopped.</returns>
    /// <exception cref="Exception">It was stopped, and has not committed what it processed.</exception>
    private async Task<Exception?> RunOnceAsync(IRunnableGraph<(SourceControl, Task<Done>)> graph, IMaterializer materializer)
    {
        SourceControl control;
        Task finished;
        try
        {
            (control, finished) = graph.Run(materializer);
        }
        catch (Exception failure)
        {
            return failure;
        }

        _status = _status with { Run = new Run(control, _clock.GetTimestamp()) };
        await finished.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!finished.IsCompleted)
        {
            await control.StopAsync(CancellationToken.None).ConfigureAwait(false);
            await finished.ConfigureAwait(false);
            return null;
        }

        // The next consumer joins after this one has committed and left, so that it repeats few records.
        var closed = Task.WhenAll(finished, control.StopAsync(CancellationToken.None));
        await closed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (closed.IsCompletedSuccessfully)
        {
            LogCompletion(_logger, name);
            return null;
        }

        return (finished.Exception ?? closed.Exception)?.InnerException?.Unwrapped() ?? new OperationCanceledException();
    }

    private sealed record Run(SourceControl Control, long Began);

    /// <param name="Run">Null between two runs.</param>
    /// <param name="Failure">Of the latest run that has ended, or null.</param>
    private sealed record Status(Run? Run, Exception? Failure, int FailuresWithoutProgress);
}
