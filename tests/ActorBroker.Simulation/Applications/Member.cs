using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications;

/// <summary>One process of an application. It starts its program again after an exception, and reports those that no event explains.
/// </summary>
internal sealed class Member : IDisposable
{
    private readonly ScriptContext _run;
    private readonly ApplicationModel _model;
    private readonly Host _host;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task<Exception?> _running;

    /// <param name="isCalm">Whether the cluster has been up since a given time.</param>
    public Member(ScriptContext run, ApplicationModel model, (Host Host, BrokerClient Client) machine, Func<TimeSpan, bool> isCalm)
    {
        (_run, _model, _host) = (run, model, machine.Host);
        _running = RunAsync(new ClientPrograms(model, machine.Client, machine.Host.Name), isCalm);
    }

    private bool IsKilled => _host.Machine is null;

    /// <returns>What the program has thrown, or null.</returns>
    public Task<Exception?> StopAsync()
    {
        _stop.Cancel();
        return _running;
    }

    /// <summary>Ends the process, as <c>kill -9</c> does.</summary>
    public void Dispose()
    {
        _host.Machine?.Stop();
        _run.Network.Killed(_host);
    }

    private async Task<Exception?> RunAsync(ClientPrograms programs, Func<TimeSpan, bool> isCalm)
    {
        while (true)
        {
            var (began, recreations) = (_run.World.Now, _model.Recreations);
            var failure = await OutcomeAsync(programs.RunAsync(_stop.Token));
            _run.World.AddTrace(_host.Name, "the program ends", failure?.Message);
            if (_stop.IsCancellationRequested || IsKilled) return failure;

            // The count is odd while the topic is being recreated.
            var wasRecreated = _model.Recreations != recreations || recreations % 2 == 1;
            if (!IsExplained(failure, wasRecreated, isCalm(began)))
            {
                _model.Report(SymptomKind.Stop, $"an ordinary event has ended the program: {failure?.ToString() ?? "it has returned"}");
            }

            await _run.PauseAsync(1);
            if (_stop.IsCancellationRequested || IsKilled) return null;
        }
    }

    private async Task<Exception?> OutcomeAsync(Task program)
    {
        try
        {
            await program;
            return null;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    /// <summary>Whether the manual says that this ends the program.</summary>
    private bool IsExplained(Exception? failure, bool wasRecreated, bool wasCalm) => failure switch
    {
        null => false,
        _ when HandlerException.IsIn(failure) => _model.Way.EndsAtException(),

        // Without a group, no rebalance waits for a missing topic.
        BrokerException when wasRecreated && _model.Way.IsAlone() => true,

        // A query refuses an offset that was stored for the deleted journal.
        ArgumentException refusal when wasRecreated && _model.Way == WayToConsume.Projection =>
            refusal.Message.Contains("from another topic", StringComparison.Ordinal),

        // A topology does not start without its topics.
        UnknownTopicOrPartitionException when wasRecreated && _model.Way == WayToConsume.Topology => true,
        BrokerUnavailableException { WasNeverAvailable: true } => !wasCalm,

        // A transaction times out.
        ProducerFencedException => _model.Way == WayToConsume.Transform,
        _ => false,
    };
}
