using ActorBroker.Backup;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Steps;

/// <summary>An operator who destroys a topic's records by mistake, and restores them from the trash. The model does not change.</summary>
internal sealed class UndoSteps(ScriptContext run, Writers writers, ClientState state)
{
    private readonly List<(TopicModel Topic, Mistake Kind)> _pending = [];

    private enum Mistake
    {
        Delete,

        /// <summary>The topic is restored beside itself, and the copy then takes its name.</summary>
        Retention,

        /// <summary>The operator deletes the emptied topic too.</summary>
        Both,
    }

    private BrokerAdmin Admin => run.Cluster.Admin;

    public void AddTo(Verbs verbs)
    {
        verbs.AddForTopics("mistake TOPIC [kind=delete|retention|both]", MakeMistakeAsync);
        verbs.Add("undo [interrupt=MILLISECONDS]", step => UndoAsync(step.Number("interrupt", 0) / 1000.0));
    }

    /// <param name="interruptAfter">Seconds after which the first attempt is cancelled; 0 for never.</param>
    public Task UndoAsync(double interruptAfter = 0)
    {
        (TopicModel Topic, Mistake Kind)[] pending = [.. _pending];
        _pending.Clear();
        return Task.WhenAll(pending.Select(each => run.RequireAsync(each.Topic.Name, "the undo", 2 * ClusterCheck.RecoveryMax, async () =>
        {
            var (name, source) = (each.Topic.Name, each.Topic.Name);
            if (each.Kind == Mistake.Retention)
            {
                await RestoreAsync(each.Topic, name, source = $"{name}-copy", interruptAfter);
                await Admin.PurgeTopicAsync(name, default);
                await Admin.DeleteTopicAsync(source);
                state.Forget(each.Topic);
            }

            await RestoreAsync(each.Topic, source, name, interruptAfter);
            await run.PauseAsync(0.2);    // until every replica knows that the topic is writable
            run.Trashed.Remove(each.Topic);
            run.Topics.Add(each.Topic);
        })));
    }

    private async Task MakeMistakeAsync(TopicModel topic, Step step)
    {
        var isUnsuitable = !run.Budget.IsCalm || topic.Cluster != run.Cluster || topic.MayHave("table.enable", "true");
        if (run.SkipIf(isUnsuitable, step, "it needs an own topic without a table, and no fault since the last check")) return;
        var kind = topic.WasCompacted || topic.Sent.Any(record => record.MayBeDeleted) ? Mistake.Delete : step.Choice<Mistake>("kind");
        await run.RequireAsync(topic.Name, "the mistake", ClusterCheck.RecoveryMax, async () =>
        {
            await writers.EndTransactionsAsync(topic);
            await run.PauseAsync(0.5);    // until the markers are written
            writers.ForgetRetry(topic);
            run.Topics.Remove(topic);
            run.Trashed.Add(topic);
            _pending.Add((topic, kind));
            if (kind != Mistake.Delete)
            {
                await Admin.AlterConfigsAsync(
                    topic.Name, new Dictionary<string, string> { ["retention.ms"] = "1", ["cleanup.policy"] = "delete" },
                    ["local.retention.ms"]);
                await run.PauseAsync(4);
            }

            await (kind == Mistake.Retention ? Task.CompletedTask : Admin.DeleteTopicAsync(topic.Name));
        });
    }

    /// <summary>Repeats the restore while nodes come back, as its errors advise.</summary>
    private async Task RestoreAsync(TopicModel topic, string source, string target, double interruptAfter)
    {
        var acceptsLoss = false;
        using var interruption = new CancellationTokenSource(
            interruptAfter > 0 ? TimeSpan.FromSeconds(interruptAfter) : Timeout.InfiniteTimeSpan, Admin.Options.Clock);
        for (var (deadline, ct) = (run.World.Now + ClusterCheck.RecoveryMax, interruption.Token); ; ct = default)
        {
            try
            {
                var item = Array.Find((await Admin.ListTrashAsync(source, ct)).Items, item => item.IsDeliberate)
                    ?? throw new BackupException($"the trash lacks {source}");
                await new TrashRestore(Admin, item, target) { AcceptsLoss = acceptsLoss }.RunAsync(ct);
                return;
            }
            catch (Exception failure) when (failure is BrokerException or BackupException or OperationCanceledException
                && run.World.Now < deadline)
            {
                run.World.AddTrace("fault", "the restore has ended early", failure.Message);
                var hasWaited = run.Budget.HasDamage && run.World.Now > deadline - (ClusterCheck.RecoveryMax / 3);
                var advice = hasWaited ? "--accept-loss" : "rebooted";
                acceptsLoss |= run.Budget.IsExceeded && failure.Message.Contains(advice, StringComparison.Ordinal);
                if (acceptsLoss) topic.AcceptLoss(from: 0);
                await run.PauseAsync(1);
                if (run.Cluster.Image.Topic(target) is { } done && !done.Configs.ContainsKey("link.source")) return;
            }
        }
    }
}
