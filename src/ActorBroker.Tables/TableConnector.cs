using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Connect.Running;
using ActorBroker.Messages.Connectors;
using ActorBroker.Objects;
using ActorBroker.Tables.Forgetting;

namespace ActorBroker.Tables;

/// <summary>The connector of one topic's table. Its settings name that topic, and the table that a rebuild may discard.</summary>
internal sealed class TableConnector(ConnectorContext context, TableContext tableContext) : SelfRunningConnector
{
    private const string Explanation = $"nodes create this connector for a topic with {TableNames.Enable}=true";
    private readonly string _topic = context.Settings.Text(TableNames.TopicSetting, Explanation);
    private readonly Guid _topicId = Guid.Parse(context.Settings.Text(TableNames.TopicIdSetting, Explanation));
    private readonly TableRebuild _rebuild = new(tableContext, context, context.Settings.OptionalText(TableRebuild.DiscardSetting));

    public static ConnectOptions AddTo(ConnectOptions options, TableContext? tableContext) =>
        TableContent.AddTo(options, tableContext).WithKind(TableNames.Kind, context => new TableConnector(
            context, tableContext ?? throw new ConnectorException("this worker has no object store: set broker.object-store.url")));

    /// <summary>Creates the connectors that these topics lack. Several nodes may do so at once, because they write identical
    /// descriptions.</summary>
    public static async Task EnsureAsync(ConnectorCatalog catalog, IEnumerable<(string Name, Guid Id)> topics, CancellationToken ct)
    {
        // Only a read that waits for open transactions proves that a connector is missing. Replacing an existing connector would undo a
        // pause or a reset.
        var existing = await catalog.Descriptions.ReadAsync(waitsForTransactions: true, ct);
        foreach (var (topic, id) in topics.Where(topic => !existing.ContainsKey(TableNames.ConnectorOf(topic.Name, topic.Id))))
        {
            var settings = new Dictionary<string, string> { [TableNames.TopicSetting] = topic, [TableNames.TopicIdSetting] = $"{id}" };

            await catalog.PutAsync(new(TableNames.ConnectorOf(topic, id), TableNames.Kind, settings) { Lineage = "first" }, ct);
        }
    }

    public override async Task RunAsync(ConnectorTransactions log, CancellationToken ct)
    {
        // A second connector for the topic would let retention delete records that the first one's table still needs.
        if (context.Name != TableNames.ConnectorOf(_topic, _topicId)) throw new ConnectorException($"only {Explanation}");

        // A rebuild may still be refused, and the reset is undone only if the connector has not been reported as running.
        if (log.State[TableWriterState.Metadata] is not null || await FindAnyAsync(ct) is null) await log.CommitAsync([], [], [], 0, ct);
        await using var run = new TableRun(tableContext, context, log, new(Worker), _rebuild);
        while (true)
        {
            if (tableContext.WhyUnusable?.Invoke() is { } problem) throw new ConnectorException(problem);
            var pause = await FindAnyAsync(ct) is var (topic, options) ? await run.StepAsync(topic, options, ct) : TableRun.Poll;
            await Task.Delay(pause, context.Clock, ct);
        }
    }

    public override async Task<LagMeasured> MeasureAsync(StoredState state, CancellationToken ct)
    {
        const string Unit = "records";
        if (await FindAsync(ct) is not var (topic, options))
        {
            // The second search finds a topic that was undeleted after the first.
            var alarm = await FindHiddenAsync(ct) is not null || await FindAsync(ct) is not null
                ? null
                : $"topic {_topic} was deleted: `actorbroker connect delete {context.Name}` drops its table";
            return new(new(0, Unit, alarm), state) { IsDisabled = true };
        }

        if (!options.IsEnabled) return new(null, state) { IsDisabled = true };
        var ends = await TableTail.OffsetsAsync(context.Client.Admin, topic, OffsetSpec.Latest, ct);
        var offsets = state[TableWriterState.Offsets];
        var ranges = ends.Select(
            (end, number) => new PendingRange(topic.Id, new(topic.Name, number), offsets.ElementAtOrDefault(number), end));
        var lag = new ConnectorLag(await Pending.CountAsync(ranges, options.CommitInterval, ct), Unit, state[TableWriterState.Alarm]);
        return new(lag, state, options.CommitInterval) { Losses = KnownLosses.AlarmOf(context.Name, state) };
    }

    public override async Task RemoveAsync(CancellationToken ct)
    {
        await tableContext.Store.DeleteFolderAsync(TableFolder.ParentOf(context.Name), ct);

        // Otherwise erasures would wait for the dropped table.
        if (await FindAnyAsync(ct) is not var (topic, _)) return;
        await context.Client.Admin.AlterConfigsAsync(topic.Name, new Dictionary<string, string> { [TableNames.Offsets] = "" }, ct: ct);
    }

    private async Task<(TopicDescription Topic, TableOptions Options)?> FindAnyAsync(CancellationToken ct)
    {
        if (await FindAsync(ct) is { } live) return live;
        if (await FindHiddenAsync(ct) is not { } hidden) return null;
        var options = await TableOptions.ReadAsync(context.Client.Admin, hidden.Name, _topicId, ct);
        return (hidden, options with { Topic = _topic, IsEnabled = false });
    }

    /// <summary>Finds the topic in the trash. Its table continues after an undelete, and may have the only copy of old rows.</summary>
    private Task<TopicDescription?> FindHiddenAsync(CancellationToken ct) =>
        context.Client.Admin.FindTopicAsync(TrashNames.HiddenNameOf(_topic, _topicId), ct);

    private async Task<(TopicDescription Topic, TableOptions Options)?> FindAsync(CancellationToken ct) =>
        await context.Client.Admin.FindTopicAsync(_topic, ct) is { } topic && topic.Id == _topicId
            ? (topic, await TableOptions.ReadAsync(context.Client.Admin, _topic, _topicId, ct))
            : null;
}
