using ActorBroker.Backup;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Steps;

/// <summary>An operator who destroys a topic's records by mistake, and restores them from the trash. The model does not change.</summary>
internal sealed class UndoSteps(ScriptContext run, Writers writers, ClientState state)
{
    private readonly List<Pending> _pending = [];

    private enum Mistake
    {
        Delete,

        /// <summary>The topic is restored beside itself, and the copy then takes its name.</summary>
        Retention,

        /// <summary>The operator deletes the emptied topic too.</summary>
        Both,

        /// <summary>Clients create the deleted topic again, write to it and commit. The operator deletes that one before the undo.
        /// </summary>
        Recreate,

        /// <summary>The deleted topic is copied to another name, and the copy then takes its name.</summary>
        Copy,
    }

    private BrokerAdmin Admin => run.Cluster.Admin;

    public void AddTo(Verbs verbs)
    {
        verbs.AddForTopics("mistake TOPIC [kind=delete|retention|both|recreate|copy] [transactions=commit]", MakeMistakeAsync);
        verbs.Add("undo [interrupt=MILLISECONDS]", step => UndoAsync(step.Number("interrupt", 0) / 1000.0));
    }

    /// <param name="interruptAfter">Seconds after which the first attempt is cancelled; 0 for never.</param>
    public Task UndoAsync(double interruptAfter = 0)
    {
        Pending[] pending = [.. _pending];
        _pending.Clear();
        return Task.WhenAll(pending.Select(each =>
            run.RequireAsync(each.Topic.Name, "the undo", 2 * ClusterCheck.RecoveryMax, () => UndoAsync(each, interruptAfter))));
    }

    private async Task UndoAsync(Pending mistake, double interruptAfter)
    {
        var (topic, name, id) = (mistake.Topic, mistake.Topic.Name, mistake.Before.Id);
        try
        {
            var namesakeEpoch = run.Cluster.Image.Topic(name)?.Partitions[0].Epoch.Value ?? -1;
            if (mistake.Kind == Mistake.Recreate) await Admin.DeleteTopicAsync(name);
            if (mistake.Kind is Mistake.Delete or Mistake.Both or Mistake.Recreate)
            {
                await RestoreAsync(topic, id, TrashNames.Deleted, name, interruptAfter);
            }

            if (mistake.Kind is Mistake.Retention or Mistake.Copy or Mistake.Both)
            {
                await ReplaceByCopyAsync(mistake, interruptAfter);
            }
            else
            {
                await CheckUndeletedAsync(mistake.Before, namesakeEpoch);
            }

            await run.PauseAsync(0.2);    // until every replica knows that the topic is writable
            run.Topics.Add(topic);
        }
        catch (PurgedException)
        {
            run.World.AddTrace("fault", $"a full disk has cost the trash {name}");
        }

        run.Trashed.Remove(topic);
    }

    private async Task ReplaceByCopyAsync(Pending mistake, double interruptAfter)
    {
        var (topic, copy) = (mistake.Topic, $"{mistake.Topic.Name}-copy");
        var kind = mistake.Kind == Mistake.Copy ? TrashNames.Deleted : TrashNames.Retention;
        await RestoreAsync(topic, mistake.Before.Id, kind, copy, interruptAfter);
        var copyId = (await Admin.DescribeTopicsAsync([copy]))[0].Id;
        if (mistake.Kind != Mistake.Copy) await Admin.PurgeTopicAsync(topic.Name, default);
        await Admin.DeleteTopicAsync(copy);
        state.Forget(topic);
        await RestoreAsync(topic, copyId, TrashNames.Deleted, topic.Name, interruptAfter);
    }

    private async Task CheckUndeletedAsync(TopicImage before, int namesakeEpoch)
    {
        await run.UntilAsync(run.World.Now + ScriptContext.StepTimeout, () => run.Cluster.Image.Topic(before.Name) is not null);
        var after = run.Cluster.Image.Topic(before.Name);
        if (after?.Id != before.Id || !SettingsOf(after).SequenceEqual(SettingsOf(before)))
        {
            run.Report(SymptomKind.Wrong, before.Name, $"it returns as {after?.Id} with {string.Join(' ', SettingsOf(after))}");
        }

        // Kafka clients ignore metadata whose epoch is lower than one that they have seen for the name.
        await run.UntilAsync(run.World.Now + ClusterCheck.RecoveryMax, HasPassedNamesake);
        if (!HasPassedNamesake())
        {
            run.Report(SymptomKind.Wrong, before.Name, $"its leader epoch does not pass {namesakeEpoch}, which its namesake had");
        }

        bool HasPassedNamesake() => run.Cluster.Image.Topic(before.Name)?.Partitions[0].Epoch.Value > namesakeEpoch;

        // A table's writer and a key index note their progress there.
        static IEnumerable<string> SettingsOf(TopicImage? topic) =>
            topic?.Configs.RemoveRange([TableNames.Offsets, KeyNames.Status]).Select(each => $"{each}").Order(StringComparer.Ordinal)
            ?? Enumerable.Empty<string>();
    }

    private async Task MakeMistakeAsync(TopicModel topic, Step step)
    {
        var isUnsuitable = !run.Budget.IsCalm || topic.Cluster != run.Cluster;
        if (run.SkipIf(isUnsuitable, step, "it needs an own topic, and no fault since the last check")) return;
        var kind = step.Choice<Mistake>("kind");
        var mayShorten = !topic.WasCompacted && !topic.Sent.Any(record => record.MayBeDeleted);
        kind = kind is Mistake.Retention or Mistake.Both && !mayShorten ? Mistake.Delete : kind;
        await run.RequireAsync(topic.Name, "the mistake", ClusterCheck.RecoveryMax, async () =>
        {
            // A copy is another topic: it aborts open transactions, and does not recognize a retry.
            if (kind is not (Mistake.Delete or Mistake.Recreate))
            {
                await writers.EndTransactionsAsync(topic);
                await run.PauseAsync(0.5);    // until the markers are written
                writers.ForgetRetry(topic);
            }

            run.Topics.Remove(topic);
            run.Trashed.Add(topic);
            _pending.Add(new(topic, kind, run.Cluster.Image.Topics[topic.Name]));
            if (kind is Mistake.Retention or Mistake.Both)
            {
                await Admin.AlterConfigsAsync(
                    topic.Name, new Dictionary<string, string> { ["retention.ms"] = "1", ["cleanup.policy"] = "delete" },
                    ["local.retention.ms"]);
                await run.PauseAsync(4);
            }

            if (kind != Mistake.Retention) await Admin.DeleteTopicAsync(topic.Name);
            if (kind == Mistake.Recreate) await UseNameAsync(topic);
            if (step.Text("transactions") is not null) await writers.EndTransactionsAsync(topic);
        });
    }

    private async Task UseNameAsync(TopicModel topic)
    {
        await Admin.CreateTopicAsync(new NewTopic(topic.Name, 1, run.Cluster.Replicas));
        await using var producer = run.Cluster.Client.CreateProducer<string, string>();
        await producer.SendAsync(new(topic.Name, "namesake", "namesake"));
        var offsets = new Dictionary<TopicPartition, Offset> { [topic.Partition] = new(1) };
        foreach (var group in state.GroupsOf(topic)) await Admin.AlterGroupOffsetsAsync(group, offsets);
    }

    /// <summary>Repeats the restore while nodes come back, as its errors advise.</summary>
    /// <exception cref="PurgedException">It was refused for the space that a full disk needed.</exception>
    private async Task RestoreAsync(TopicModel topic, Guid source, string kind, string target, double interruptAfter)
    {
        var acceptsLoss = false;
        using var interruption = new CancellationTokenSource(
            interruptAfter > 0 ? TimeSpan.FromSeconds(interruptAfter) : Timeout.InfiniteTimeSpan, Admin.Options.Clock);
        for (var (deadline, ct) = (run.World.Now + ClusterCheck.RecoveryMax, interruption.Token); ; ct = default)
        {
            try
            {
                var items = (await Admin.ListTrashAsync("", ct)).Items;
                var item = Array.Find(items, item => (item.Entry.TopicId, item.Entry.Kind) == (source, kind))
                    ?? throw new BackupException($"the trash lacks the {kind} entry of {topic.Name}");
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
                if (run.Cluster.Image.Topic(target) is { } done && IsRestored(done)) return;
                var isPurged = run.Cluster.Image.FateOf(source) == Storage.Disposal.TopicFate.Deleted
                    || failure.Message.Contains("has purged its copy", StringComparison.Ordinal);
                if (isPurged && run.Budget.HadFullDisk) throw new PurgedException();
            }
        }

        bool IsRestored(TopicImage done) =>
            done.Id == source || (done.Configs.ContainsKey(LinkNames.Promotion) && !done.Configs.ContainsKey(LinkNames.Source));
    }

    private sealed record Pending(TopicModel Topic, Mistake Kind, TopicImage Before);

    private sealed class PurgedException : Exception;
}
