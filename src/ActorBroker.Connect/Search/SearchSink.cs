using ActorBroker.Client;
using ActorBroker.Connect.Http;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Verification;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Search;

/// <summary>Replicates topics to Elasticsearch or OpenSearch indexes. Offsets are the external document versions, so the server rejects
/// stale writes.</summary>
internal sealed class SearchSink : SinkConnector, IVerifiable
{
    /// <summary>How many stored documents are read at once to complete partial updates. It is small because these documents are large: a
    /// source omits only large unchanged fields.</summary>
    private const int PartialMax = 16;

    /// <summary>The servers' metadata fields, which a document may not contain, and the sink's own.</summary>
    private static readonly string[] Reserved =
    [
        DocumentChange.MetadataField, "_id", "_index", "_type", "_source", "_routing", "_version", "_seq_no", "_primary_term",
        "_field_names",
        "_ignored", "_ignored_source", "_doc_count", "_nested_path", "_data_stream_timestamp", "_feature", "_tier", "_tsid",
    ];

    private static readonly StateFamily<string?> TopicsOfTargets = new("target ", StateFormat.Text, StateLifetime.UntilReset),
        PartitionCounts = new("partitions of ", StateFormat.Text, StateLifetime.UntilReset);

    private readonly string _offsetsId;
    private readonly HashSet<string> _masked;
    private readonly BrokerAdmin _admin;
    private readonly RetryingHttpClient _peer;
    private readonly SearchServer _server;
    private readonly LastKeys _lastKeys;
    private readonly Dictionary<string, Guid> _topicIds = [];

    public SearchSink(ConnectorContext context)
    {
        (_admin, _peer) = (context.Client.Admin, new RetryingHttpClient(context, "to"));

        (_server, _offsetsId) = (new SearchServer(_peer), context.OffsetsId);
        _lastKeys = new(_server, context.Clock);
        (Address, Modes) = (context.Settings.Unresolved("to"), new(context));
        var renamed = context.Settings.Section("rename").DistinctBy(each => each.Key, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(StringComparer.OrdinalIgnoreCase);
        _masked = Running.FieldList.Masked(context.Settings).Select(name => renamed.GetValueOrDefault(name, name))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
    }

    public override bool KeepsCurrentRows => true;

    internal override bool IsolatesTargets => true;

    internal override string Address { get; }

    internal override TopicModes Modes { get; }

    /// <summary>An index remembers the versions of deleted documents for a while, and would ignore their replay.</summary>
    internal override string EmptyingAdvice => "delete the index";

    public override Task OpenAsync(CancellationToken ct) => _server.DetectVersionAsync(ct);

    public IAsyncEnumerable<VerifyResult> VerifyAsync(VerifyContext context, CommonSettings common, CancellationToken ct) =>
        new StoreVerifier(new SearchReader(_server, Reserved), context, common, Modes, context.Worker.Options.Clock).RunAsync(ct);

    public override async Task WriteAsync(SinkBatch batch, CancellationToken ct)
    {
        if (batch.Targets.Count == 0) ReportSharedIndexes(batch);
        List<DocumentChange> whole = [], partial = [];
        HashSet<(string, string)> touched = [];
        Dictionary<string, SearchIndex> indexes = [];
        RowChange[] rows = [.. batch.Rows(marksJsonNulls: true).Select(row => Infinities.RestoreListed(row).RenameReserved(Reserved))];
        var places = rows.ToLookup(row => new LastKeys.Place(row.Record.TopicPartition, batch.TargetOf(row.Record).ToLowerInvariant()));
        foreach (var place in places)
        {
            var index = new SearchIndex(_server, place.Key.Target, batch.State, _masked);
            if (indexes.TryAdd(place.Key.Target, index)) await index.PrepareAsync(ct);
            await _lastKeys.BeginAsync(batch.State, place.Key, id => place.Any(row => Removes(row, id)), ct);
        }

        foreach (var row in rows)
        {
            if (await ToChangeAsync(row, batch, indexes, ct) is not { } change) continue;
            if (row.Action == RowAction.Truncate)
            {
                await FlushAsync();
                await _server.TruncateAsync(change, ct);
                continue;
            }

            // The document that supplies the unchanged fields must be written first.
            if (row.Unchanged.Count > 0 && (partial.Count == PartialMax || touched.Contains((change.Index, change.Id)))) await FlushAsync();
            (row.Unchanged.Count > 0 ? partial : whole).Add(change);
            touched.Add((change.Index, change.Id));
        }

        await FlushAsync();

        // A bulk request silently recreates an index that was deleted meanwhile.
        foreach (var index in indexes.Values) await index.RefreshAsync(ct);
        foreach (var place in places)
        {
            _lastKeys.Store(batch, place.Key, 0, place.Reverse().Select(row => (row, (LastKey?)new(DocumentChange.IdOf(row.Key)))));
        }

        async Task FlushAsync()
        {
            var stored = await _server.GetAsync(partial, isOriginEnough: false, ct);
            var completed = partial.Zip(stored, (change, old) => change with { Stored = old })
                .ToLookup(change => change.Stored is not null || !batch.MovesRows);
            foreach (var change in completed[false]) batch.Reject(change.Row.Record, SinkBatch.IncompleteRow);
            await SendAsync([.. completed[true], .. whole], batch, ct);
            (whole, partial, touched) = ([], [], []);
        }
    }

    internal override Task CheckServerAsync(CancellationToken ct) => OpenAsync(ct);

    internal override async Task<RowWait?> CheckAsync(
        StateEditor sinkState, IGrouping<string, TopicPartition> target, CancellationToken ct)
    {
        var index = new SearchIndex(_server, target.Key.ToLowerInvariant(), sinkState, _masked);
        if (index.WasWritten) await index.RefreshAsync(ct);
        foreach (var partition in target) await _lastKeys.CheckAsync(sinkState, new(partition, target.Key.ToLowerInvariant()), ct);
        return null;
    }

    internal override Task<bool> HasRowsAsync(
        string target, TopicPartition partition, StateEditor earlierState, CancellationToken ct) =>
        new SearchIndex(_server, target.ToLowerInvariant(), earlierState, _masked).HasRowsAsync(partition, ct);

    protected override ValueTask CloseAsync()
    {
        _peer.Dispose();
        return ValueTask.CompletedTask;
    }

    private static bool Removes(RowChange row, string id) =>
        row.Action == RowAction.Truncate || (row.Action == RowAction.Delete && DocumentChange.IdOf(row.Key) == id);

    /// <summary>Index names have no upper case, so two topics can meet in one index without a route that merges them.</summary>
    private static void ReportSharedIndexes(SinkBatch batch)
    {
        foreach (var partition in batch.Starts.Keys)
        {
            var target = batch.Route(partition.Topic);
            if (!batch.State.TryAdd(TopicsOfTargets[target], partition.Topic)) continue;
            var alike = batch.State.EntriesOf(TopicsOfTargets)
                .Where(each => each.Key != target && each.Key.Equals(target, StringComparison.OrdinalIgnoreCase));
            foreach (var (_, other) in alike)
            {
                // The index keeps documents of the topic that is routed away, so the loss of the other one must outlast that.
                var because = $"{other} and {partition.Topic} overwrite each other in one index: "
                    + "route one to another name (setting routes.TOPIC)";
                batch.Losses.AddRange((SinkLoss.Shared, partition, because), (SinkLoss.Shared, new(other, 0), because));
            }
        }
    }

    /// <summary>The server remembers the version of a deleted document, and ignores a lower one from the key's new partition.</summary>
    private static void ReportMovedKeys(RowChange row, string partitionCount, SinkBatch batch)
    {
        var note = PartitionCounts[row.Record.Topic];
        if (batch.State.TryAdd(note, partitionCount) || batch.State[note] == partitionCount || row.Action != RowAction.Truncate) return;
        batch.State[note] = partitionCount;
        batch.Losses.Add((SinkLoss.Moved, row.Record.TopicPartition,
            "it has more partitions now, and the versions of keys that have moved are not comparable: delete the index"));
    }

    /// <returns>Null if the row was rejected.</returns>
    private async ValueTask<DocumentChange?> ToChangeAsync(
        RowChange row, SinkBatch batch, Dictionary<string, SearchIndex> indexes, CancellationToken ct)
    {
        var name = batch.TargetOf(row.Record).ToLowerInvariant();
        var index = indexes[name];
        if (!_topicIds.TryGetValue(row.Record.Topic, out var id) || row.Action == RowAction.Truncate)
        {
            var topic = (await _admin.DescribeTopicsAsync([row.Record.Topic], ct: ct))[0];
            _topicIds[row.Record.Topic] = id = topic.Id;
            ReportMovedKeys(row, $"{topic.Partitions.Length}", batch);
        }

        string[] jsonNulls = row.HasJsonNulls ? [.. JsonNulls.MarksIn(row.Fields)] : [];
        if (row.HasJsonNulls) row = row with { Fields = JsonNulls.Copy(row.Fields, keepsMarks: false)!.AsObject() };
        var problem = row.Before is null ? await index.MapFieldsAsync(row, ct) : "an update or delete without a key identifies no document";
        if (problem is null) return new(row, name, $"{row.Record.TopicPartition}/{id:N}", _offsetsId) { JsonNullPointers = jsonNulls };
        batch.Reject(row.Record, problem);
        return null;
    }

    private async Task SendAsync(List<DocumentChange> changes, SinkBatch batch, CancellationToken ct)
    {
        var conflicts = await BulkAsync(changes, batch, ct);
        conflicts.Sort((one, other) => one.Offset.CompareTo(other.Offset));
        Dictionary<(string, string), DocumentChange> rebuilt = [];
        foreach (var (change, stored) in conflicts.Zip(await _server.GetAsync(conflicts, isOriginEnough: true, ct)))
        {
            if (stored is null) continue;
            var own = stored[DocumentChange.MetadataField];
            var origin = (string?)own?["origin"];
            if (origin == change.Origin)
            {
                if (change.Rebuilds(own!)) rebuilt[(change.Index, change.Id)] = change with { Offset = (long)own!["offset"]! };
                continue;
            }

            // A conflict with a version from another origin does not mean that the record is stale.
            batch.Reject(change.Row.Record, $"the document {change.Id} of {change.Index} has a higher version from "
                + $"{origin ?? "another writer"}, and this is {change.Origin}: "
                + "keep each key in one partition, and fill a new index (route)");
        }

        foreach (var change in await BulkAsync([.. rebuilt.Values], batch, ct))
        {
            batch.Reject(change.Row.Record, $"another writer changed document {change.Id} of {change.Index}: fill a new index (route)");
        }
    }

    /// <returns>The changes that met a higher version.</returns>
    private async Task<List<DocumentChange>> BulkAsync(List<DocumentChange> open, SinkBatch batch, CancellationToken ct)
    {
        List<DocumentChange> conflicts = [];
        for (var attempt = 0; open.Count > 0; attempt++)
        {
            if (attempt > 0) await _peer.PauseAsync(attempt - 1, ct);
            var outcomes = open.Zip(await _server.BulkAsync([.. open.Select(change => change.Lines(_masked))], ct));
            open = [];
            foreach (var (change, item) in outcomes.Where(outcome => outcome.Second.Error is not null))
            {
                var refusal = $"the index {change.Index} at {_peer} answers {item.Status} {item.Error}: {item.Reason}";
                if (item.Error == "version_conflict_engine_exception") conflicts.Add(change);
                else if (item.IsFaultOf(change.Row)) batch.Reject(change.Row.Record, refusal);
                else if (HttpResponse.IsRetriable(item.Status) && attempt < _peer.Retries) open.Add(change);
                else throw new ConnectorException(refusal);
            }
        }

        return conflicts;
    }
}
