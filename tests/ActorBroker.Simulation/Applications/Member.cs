using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Applications;

/// <summary>One member of an application. It reports each end of its program that no event explains.</summary>
/// <param name="isCalm">Whether the cluster has been up since a given time.</param>
internal sealed class Member(
    ScriptContext run, ApplicationModel model, (Host Host, BrokerClient Client) machine, Func<TimeSpan, bool> isCalm)
    : ProgramHost(run, machine.Host)
{
    private TimeSpan _began;
    private int _recreations;

    protected override Task RunProgramAsync(CancellationToken stop)
    {
        (_began, _recreations) = (Run.World.Now, model.Recreations);
        return new ClientPrograms(model, machine.Client, Name).RunAsync(stop);
    }

    protected override void OnEnded(Exception? failure)
    {
        // The count is odd while the topic is being recreated.
        var wasRecreated = model.Recreations != _recreations || _recreations % 2 == 1;
        if (!IsExplained(failure, wasRecreated, isCalm(_began)))
        {
            model.Report(SymptomKind.Stop, $"an ordinary event has ended the program: {failure?.ToString() ?? "it has returned"}");
        }
    }

    /// <summary>Whether the manual says that this ends the program.</summary>
    private bool IsExplained(Exception? failure, bool wasRecreated, bool wasCalm) => failure switch
    {
        null => false,
        _ when HandlerException.IsIn(failure) => model.Way.EndsAtException(),

        // Without a group, no rebalance waits for a missing topic.
        BrokerException when wasRecreated && model.Way.IsAlone() => true,

        // A query refuses an offset that was stored for the deleted journal.
        ArgumentException refusal when wasRecreated && model.Way == WayToConsume.Projection =>
            refusal.Message.Contains("from another topic", StringComparison.Ordinal),

        // A topology does not start without its topics.
        UnknownTopicOrPartitionException when wasRecreated && model.Way == WayToConsume.Topology => true,
        BrokerUnavailableException { WasNeverAvailable: true } => !wasCalm,

        // A transaction times out.
        ProducerFencedException => model.Way == WayToConsume.Transform,
        _ => false,
    };
}
