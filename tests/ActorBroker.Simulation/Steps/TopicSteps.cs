using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Connect.Schemas;
using ActorBroker.Kafka.Messages;
using ActorBroker.Registry.Schemas;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Model;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Steps;

/// <summary>The steps that create, change, copy and delete the model's topics.</summary>
internal sealed class TopicSteps(ScriptContext run, TableReader tables)
{
    private readonly List<(SimulatedCluster Cluster, string Topic)> _schemas = [];
    private readonly Dictionary<TopicModel, Func<Task>> _promotions = [];

    /// <summary>The topics that exist, or whose creation or deletion may still take effect.</summary>
    private readonly HashSet<string> _usedNames = [];
    private readonly Dictionary<string, TopicModel> _deleted = [];
    private SimulatedCluster? _origin;

    public void AddTo(Verbs verbs)
    {
        verbs.Add("topic NAME [leader=NODE] [cluster=other] [reads=all] [SETTING=VALUE…]", CreateAsync);
        verbs.AddForTopics("alter TOPIC [SETTING=VALUE…]", AlterAsync);
        verbs.AddForTopics("link TOPIC", LinkAsync);
        verbs.AddForTopics("promote TOPIC", (topic, step) =>
            run.SkipIf(!run.Budget.IsCalm || !_promotions.ContainsKey(topic), step, "it needs a link, and no fault since the last check")
                ? Task.CompletedTask
                : PromoteAsync(topic));
        verbs.AddForTopics("restore TOPIC", RestoreAsync);
        verbs.AddForTopics("delete-records TOPIC", (topic, _) =>
        {
            var before = topic.Acknowledged.Max(each => each.Offset) / 2 ?? 0;
            topic.AllowDeletion(record => !(record.Offset >= before));
            return run.TryAsync(ScriptContext.StepTimeout, async () =>
            {
                // Pending delayed records hold a deletion back.
                var start = await topic.Cluster.Admin.DeleteRecordsAsync(topic.Partition, new(before), ScriptContext.StepTimeout);
                topic.DeletedBefore = Math.Max(topic.DeletedBefore, Math.Min(before, start.Value));
            });
        });
        verbs.AddForTopics("delete-topic TOPIC", async (topic, _) =>
        {
            run.Topics.Remove(_deleted[topic.Name] = topic);
            var failure = await run.TryAsync(ScriptContext.StepTimeout, () => topic.Cluster.Admin.DeleteTopicAsync(topic.Name));
            if (failure is null) _usedNames.Remove(topic.Name);
        });
    }

    /// <summary>Moves a linked topic's clients to the copy.</summary>
    public Task PromoteAsync(TopicModel topic) => _promotions.Remove(topic, out var promote)
        ? run.RequireAsync(topic.Name, "the promotion", ClusterCheck.RecoveryMax, promote)
        : Task.CompletedTask;

    private async Task CreateAsync(Step step)
    {
        if (run.SkipIf(!_usedNames.Add(step[0]), step, "the name is in use")) return;
        if (step.Text("cluster") is not null || run.Budget.Faulty.Count > 0) run.Budget.TopicsWithoutSpare.Add(step[0]);
        var cluster = step.Text("cluster") is null ? run.Cluster : _origin ??= new(run.World, run.Network, new("cluster 1"), firstId: 101);
        await (cluster == _origin ? cluster.AwaitReadyAsync() : Task.CompletedTask);
        var replicas = Enumerable.Range(Math.Max(1, step.Number("leader", 1)) - 1, cluster.Replicas)
            .Select(at => cluster.Nodes[at % cluster.Nodes.Length].Id.Value);
        var isPlaced = run.Budget.IsCalm;    // an assignment to an offline node is refused
        var request = new CreateTopicsRequest.CreatableTopic
        {
            Name = step[0],
            NumPartitions = isPlaced ? -1 : 1,
            ReplicationFactor = (short)(isPlaced ? -1 : cluster.Replicas),
            Assignments = isPlaced ? [new() { BrokerIds = [.. replicas] }] : [],
            Configs = [.. step.Settings.Select(it => new CreateTopicsRequest.CreatableTopicConfig { Name = it.Key, Value = it.Value })],
        };
        var failure = await run.TryAsync(ScriptContext.StepTimeout, async () =>
        {
            await RegisterSchemaAsync(cluster, step[0], step.Settings.ContainsKey("schema.validation.value"));
            await cluster.Admin.ChangeAsync<CreateTopicsResponse>(
                "The topic was not created", new CreateTopicsRequest { TimeoutMs = 5000, Topics = [request] },
                response => (response.Topics[0].ErrorCode, response.Topics[0].ErrorMessage), ScriptContext.StepTimeout, default);
        });
        if (failure is null)
        {
            run.Topics.Add(new(step[0], step.Settings) { Cluster = cluster, IsReadEveryWay = step.Text("reads") is not null });
            if (_deleted.Remove(step[0], out var earlier) && !run.Budget.IsCalm) run.Topics[^1].Succeed(earlier);
            await AfterChangeAsync(run.Topics[^1]);
        }
        else if (run.Budget.IsCalm)
        {
            run.Report(SymptomKind.Refusal, step[0], failure);
        }
    }

    private async Task AlterAsync(TopicModel topic, Step step)
    {
        var failure = await run.TryAsync(ScriptContext.StepTimeout, async () =>
        {
            await RegisterSchemaAsync(topic.Cluster, topic.Name, step.Settings.ContainsKey("schema.validation.value"));
            await topic.Cluster.Admin.AlterConfigsAsync(topic.Name, step.Settings, timeout: ScriptContext.StepTimeout);
        });
        if (failure is not null && run.Budget.IsCalm) run.Report(SymptomKind.Refusal, topic.Name, failure);
        topic.Alter(step.Settings, isCertain: failure is null && run.Budget.IsCalm);
        await AfterChangeAsync(topic);
    }

    private async Task AfterChangeAsync(TopicModel topic)
    {
        await run.PauseAsync(0.2);    // until every replica knows the change
        if (topic.Has("table.enable", "true") && topic.Cluster == run.Cluster)
        {
            await run.TryAsync(ScriptContext.StepTimeout, () => tables.EnsureAsync(topic));
        }
    }

    /// <summary>Writes the registry's records itself, because the registry continues on the thread pool.</summary>
    private async Task RegisterSchemaAsync(SimulatedCluster cluster, string topic, bool isNeeded)
    {
        if (!isNeeded || _schemas.Contains((cluster, topic))) return;
        _schemas.Add((cluster, topic));
        var id = _schemas.Count(each => each.Cluster == cluster);
        await cluster.Admin.EnsureTopicAsync(new NewTopic(SchemaRegistry.Topic, 1, cluster.Replicas));
        await using var producer = cluster.Client.CreateProducer<string, byte[]>();
        var text = new SchemaText("JSON", $$"""{"type":"object","title":"{{topic}}"}""", []);
        var change = new VersionAdded($"{topic}-value", 1, id) { Number = id - 1 };
        await producer.SendAsync(new(SchemaRegistry.Topic, RegistryState.TextKeyOf($"{id}"), RegistryJson.Write(text)));
        await producer.SendAsync(new(SchemaRegistry.Topic, RegistryState.ChangeKey + id, RegistryJson.Write<RegistryChange>(change)));
    }

    private async Task ArriveAsync(TopicModel topic)
    {
        await RegisterSchemaAsync(run.Cluster, topic.Name, _schemas.Contains((topic.Cluster, topic.Name)));
        topic.Cluster = run.Cluster;
        await AfterChangeAsync(topic);
    }

    private Task RestoreAsync(TopicModel topic, Step step) =>
        run.SkipIf(topic.Cluster == run.Cluster || !run.Budget.IsCalm, step, "it needs cluster=other, and no fault since the last check")
        ? Task.CompletedTask
        : run.RequireAsync(topic.Name, "the restore", ClusterCheck.RecoveryMax, async () =>
        {
            using var folder = BackupFolder.Claim(await Readers.BackUpAsync(run, topic), mayBeNew: false);
            var options = new RestoreOptions(new("--topics", topic.Name), new("--groups", ""), "", []);
            await new RestoreRun(run.Cluster.Admin, folder, Readers.IoOf(run.Cluster), options).RunAsync(default);
            await ArriveAsync(topic);
        });

    private Task LinkAsync(TopicModel topic, Step step)
    {
        var isCopied = topic.Cluster == run.Cluster || _promotions.ContainsKey(topic);
        if (run.SkipIf(isCopied, step, "it needs a topic with cluster=other and without a link")) return Task.CompletedTask;
        var (source, target) = (topic.Cluster.Admin, run.Cluster.Admin);
        var options = new LinkOptions($"link-{topic.Name}")
        {
            Interval = TimeSpan.FromSeconds(1),
            Topics = [topic.Name],
            CopiesSchemas = false,
            CopiesAccess = false,
        };
        IReadOnlyDictionary<string, string> status = new Dictionary<string, string>();
        _promotions[topic] = async () =>
        {
            await run.UntilAsync(run.World.Now + Readers.Timeout, () => run.Cluster.Image.Topic(topic.Name) is not null);
            await run.PauseAsync(3);    // until the source has released its delayed records
            var failure = await TryPromoteAsync(isForced: false);

            // Compaction has ended at different points in the two clusters. The model still checks what the forced promotion leaves.
            if (topic.WasCompacted && topic.Has("cleanup.policy", "delete")
                && failure?.Contains("differs from the source's", StringComparison.Ordinal) == true)
            {
                failure = await TryPromoteAsync(isForced: true);
            }

            if (failure is not null)
            {
                throw new BrokerException(SessionError.None, $"{failure}; its status is {string.Join(' ', status)}");
            }

            await ArriveAsync(topic);
        };
        _ = CopyAsync();
        return Task.CompletedTask;

        async Task<string?> TryPromoteAsync(bool isForced)
        {
            var quietPeriod = TimeSpan.FromSeconds(0.3);
            var promotion = new Promotion(source, target, options) { QuietPeriod = quietPeriod, Status = status, IsForced = isForced };
            return (await promotion.RunAsync(options.Selects, default)).Max(each => each.Failure);
        }

        async Task CopyAsync()
        {
            for (; topic.Cluster != run.Cluster; await run.PauseAsync(1))
            {
                await run.TryAsync(TimeSpan.FromDays(1), async () =>
                {
                    await foreach (var progress in new ClusterLink(source, target, options).RunAsync(status, default))
                    {
                        status = progress;
                        if (topic.Cluster == run.Cluster) break;
                    }
                });
            }
        }
    }
}
