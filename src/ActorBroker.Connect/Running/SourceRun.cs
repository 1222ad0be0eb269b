using System.Text;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;
using Record = ActorBroker.Client.ProducerRecord<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Transforms and encodes the batches of a source, and commits each in one transaction.</summary>
internal sealed class SourceRun(
    SourceConnector source, Transforms transforms, ConnectorTransactions transactions, SourceResources resources, TopicTables tables,
    KeyedTopics keyed, KeyedRowTopics rows, WrittenTopics written, string? deadLetterTopic)
{
    private const int KeyLengthMax = 500;

    /// <summary>The targets to which a field has routed rows of a topic.</summary>
    private static readonly StateFamily<(string Topic, string Target), bool> Routes = new(
        "route ",
        KeyFormat.Of<(string Topic, string Target)>(
            text => text.Split(' ') is [var topic, var target] ? (topic, target) : null, route => $"{route.Topic} {route.Target}"),
        StateFormat.FlagOf("used"));

    private readonly List<Record> _records = [];

    /// <summary>The topics that had rows when the run began, until its first record for them. That record would create one again if it
    /// was deleted meanwhile, and so hide the loss.</summary>
    private readonly HashSet<string> _unwritten = [];
    private readonly HashSet<(string Topic, string Target)> _routes = [];

    /// <summary>The <see cref="TableProblem"/>s since the last commit.</summary>
    private readonly Dictionary<string, TableProblem> _problems = [];
    private (string Topic, string Target) _lastWritten;

    /// <summary>Whether records that are no change events are rows, if they have a key.</summary>
    private bool HasKeyedRows => source.KeyedTopic is not null || (transforms.MovesKeyedRecords && !source.DeletesMovedRows);

    /// <summary>The loss that is raised when a change of the table with this topic becomes a dead letter.</summary>
    public static StateEntry<string?> RejectionAlarmOf(string topic) => KnownLosses.Of(LossCause.Rejected, topic);

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                await ReadAsync(ct);
                return;
            }
            catch (TableProblemException failure) when (!_problems.ContainsKey(failure.Table))
            {
                _problems[failure.Table] = failure.Problem;
                _records.Clear();
                _routes.Clear();
            }
        }
    }

    /// <summary>Change path 5/10: applies the <see cref="Transforms"/>, encodes each record, and chooses its partition. Next:
    /// <see cref="ConnectorTransactions.StoreAsync"/>.</summary>
    private async Task ReadAsync(CancellationToken ct)
    {
        if (transforms.RoutesByField) _routes.UnionWith(transactions.State.KeysOf(Routes));
        var targets = source.TablesIn(transactions.State).Select(TopicOf)
            .Select(topic => (Topic: topic, Target: transforms.Route(topic))).Concat(_routes).ToList();
        if (source.KeyedTopic is { } topicOfRows) await rows.ConfigureExistingAsync(TargetsOf(topicOfRows), ct);
        await tables.ConfigureExistingAsync(targets.Select(each => each.Target), ct);
        await new ExpiringTopics(source, transactions).ConvertAsync(TablesOf(targets), ct);
        var entries = source.StoresLosses || source.CreatesResources ? await resources.ReadAllAsync(ct) : StoredState.Empty;
        var inherited = source.StoresLosses ? await ReviewWrittenAsync(entries, targets, ct) : [];
        var lasting = transactions.State.IsEmpty ? resources.LastingIn(entries) : StoredState.Empty;
        foreach (var (name, text) in lasting.Texts) inherited[name] = text;
        var state = transactions.State.With(inherited);
        foreach (var (table, problem) in _problems) state = state.With(TableProblem.OfLastAttempt[table], problem);
        if (source.CreatesResources) state = resources.AddTo(state, entries);
        await foreach (var batch in source.ReadAsync(state.Texts, ct))
        {
            if (batch.IsResourcesOnly)
            {
                await resources.StoreAsync(batch.Changes[SourceResources.Entry.Name], ct);
                continue;
            }

            foreach (var (file, fields) in batch.FieldsOfFiles) transforms.RequireNamesIn(file, fields);
            if (transforms.Names.IsOpen) await RequireNamesAsync(batch, ct);
            for (var i = 0; i < batch.Records.Count; i++)
            {
                var rejected = batch.Rejections.Count;
                await TransformAsync(batch, batch.Records[i], batch.Details[i], ct);
                if (batch.Rejections.Count > rejected) RaiseAlarm(batch, batch.Records[i].Topic, batch.Details[i]);
            }

            if (source.StoresLosses) await resources.CopyLastingAsync(batch.Changes, ct);
            foreach (var (name, value) in inherited) batch.Changes.TryAdd(name, value);
            inherited.Clear();
            await written.StoreAsync(ct);
            var count = _records.Count + batch.RecordsWrittenDirectly;
            Check.That(batch.StateRecords.TrueForAll(record => record.Topic == source.StateTopic));
            _records.AddRange(batch.StateRecords);
            await transactions.CommitAsync(_records, batch.Rejections, batch.Changes, count, ct);
            _records.Clear();
            _problems.Clear();
        }
    }

    /// <summary>Precedes the transforms, so that a batch that must wait creates no topic and registers no schema.</summary>
    private async Task RequireNamesAsync(SourceBatch batch, CancellationToken ct)
    {
        var offsets = source.StoresLosses ? batch.Changes : null;
        if (offsets is not null) transforms.Names.Recall(transactions.State.With(offsets));
        for (var i = 0; i < batch.Records.Count && transforms.Names.IsOpen; i++)
        {
            if (!batch.Details[i].IsMetadata) transforms.Observe(OriginalOf(batch.Records[i], batch.Details[i]));
        }

        await transforms.Names.RequireAsync(offsets, ct);
    }

    /// <inheritdoc cref="TopicReview.RunAsync"/>
    private async Task<StateChanges> ReviewWrittenAsync(StateView entries, List<(string, string)> targets, CancellationToken ct)
    {
        var (review, inheritsRoutes) =
            (new TopicReview(source, transforms, transactions, written), transforms.RoutesByField && transactions.State.IsEmpty);
        var offsets = await review.RunAsync(entries, targets, ct);
        foreach (var route in review.Existing)
        {
            _unwritten.Add(route.Target);
            if (inheritsRoutes && _routes.Add(route)) offsets[Routes[route]] = true;
        }

        return offsets;
    }

    /// <summary>Names the table of each target that holds rows.</summary>
    private IEnumerable<(string Table, string Target)> TablesOf(List<(string Topic, string Target)> targets) =>
        from table in source.TablesIn(transactions.State)
        join each in targets on TopicOf(table) equals each.Topic
        where !source.IsOutbox(table) && TopicNameRule.ProblemWith(each.Target) is null
        select (table, each.Target);

    private string TopicOf(string table) => RouteTemplate.TopicOf(written.Connector, table);

    private void RaiseAlarm(SourceBatch batch, string topic, RecordDetails details)
    {
        if (details.Table is { } table)
        {
            batch.Changes[RejectionAlarmOf(topic)] = $"{topic} lacks a value or a change that became a dead letter: correct the cause "
                + $"that {deadLetterTopic} names, and run {KnownLosses.SnapshotCommand(written.Connector, table)}";
        }
        else if (source.StoresLosses && !details.IsMetadata)
        {
            batch.Changes[RejectionAlarmOf("outbox")] =
                "events of the outbox became dead letters: correct the cause, and insert them into the outbox again";
        }
    }

    private static TransformRecord OriginalOf(Record record, RecordDetails details) =>
        new(record.Topic, record.Key, record.Value, record.Headers) { TypedKey = details.Key, TypedValue = details.Value };

    /// <summary><see cref="HiddenRejections"/> need the original values, to remove them from the reason. A row's position is its key,
    /// which no rule hides.</summary>
    private void Reject(SourceBatch batch, in TransformRecord original, in TransformRecord changed, string problem)
    {
        var hides = transforms.Rules.Hides;
        var record = hides ? original : changed;
        var key = record.TypedKey is { } typedKey ? RowJson.ToBytes(typedKey.Type, typedKey.Value) : record.Key;
        var value = record.TypedValue is { } typed ? RowJson.ToBytes(typed.Type, typed.Value) : record.Value;
        var origin = !hides || key is null ? changed.Topic
            : $"{changed.Topic}, key {MessageFormat.Shorten(Encoding.UTF8.GetString(key), KeyLengthMax)}";
        batch.Rejections.Add(new(key, value, record.Headers ?? [], origin, problem));
    }

    private async ValueTask TransformAsync(SourceBatch batch, Record record, RecordDetails details, CancellationToken ct)
    {
        var changed = OriginalOf(record, details) with
        {
            IsRow = transforms.MovesRows && (details.IsChange || (record.Key is not null && HasKeyedRows)),
            IsOfRowTopic = source.KeyedTopic is not null,
            IsRouted = details.Move is not null,
        };
        if (details.IsMetadata) changed.Topic = transforms.Route(record.Topic);
        var problem = details.IsMetadata ? null : transforms.Apply(ref changed);
        if (changed.Move is not null && !details.IsChange) await AddTombstonesAsync(batch, record, changed, problem is null, ct);
        if (changed.IsDropped) return;
        var move = changed.IsForAllRoutes ? RowMove.FromAny : problem is null ? details.Move : null;
        if (move is not null && details is { IsChange: true, Problem: null })
        {
            foreach (var target in move.TargetsAmong(TargetsOf(record.Topic), null))
            {
                await AddAsync(batch, record, changed with { Topic = target }, details, ct);
            }
        }
        else if ((details.Problem ?? problem) is { } reason)
        {
            Reject(batch, OriginalOf(record, details), changed, reason);
        }
        else
        {
            await AddAsync(batch, record, changed, details, ct);
            if (details.IsChange && (record.Topic, changed.Topic) != _lastWritten)
            {
                _lastWritten = (record.Topic, changed.Topic);
                written.Add(record.Topic, changed.Topic);
            }

            var holdsRows = details.IsChange || (changed.IsRow && await keyed.HoldsRowsAsync(changed.Topic, exists: true, ct));
            if (holdsRows && transforms.RoutesByField && _routes.Add((record.Topic, changed.Topic)))
            {
                batch.Changes[Routes[(record.Topic, changed.Topic)]] = true;
            }
        }
    }

    /// <summary>The targets that can have rows of a topic.</summary>
    private IEnumerable<string> TargetsOf(string topic) => transforms.RouteFieldsOf(topic) is []
        ? [transforms.Route(topic)]
        : _routes.Where(route => route.Topic == topic).Select(route => route.Target);

    /// <summary>Deletes a key from the topics that it has left. A record that is no change event is a row only if its topic says
    /// so.</summary>
    private async ValueTask AddTombstonesAsync(
        SourceBatch batch, Record record, TransformRecord changed, bool isValid, CancellationToken ct)
    {
        var current = isValid && !changed.IsDropped ? changed.Topic : null;
        foreach (var target in changed.Move!.TargetsAmong(TargetsOf(record.Topic), current))
        {
            if (!rows.MayHave(target, changed.Key ?? []) || !await keyed.HoldsRowsAsync(target, exists: false, ct)) continue;
            await AddAsync(batch, record, changed with { Topic = target, Value = null, TypedValue = null, Headers = null }, default, ct);
        }
    }

    private async ValueTask AddAsync(SourceBatch batch, Record record, TransformRecord changed, RecordDetails details, CancellationToken ct)
    {
        var (topic, isForAll) = (changed.Topic, record.Partition == SourceBatch.AllPartitions);
        if (_unwritten.Count > 0 && _unwritten.Remove(topic)) await transactions.RequireExistingAsync(topic, ct);
        var (partitions, bytesMax, partitioner) = await transactions.TopicAsync(topic, isFresh: isForAll, ct);
        if (details.IsChange) await transactions.Retention.KeepRowsAsync(topic, details.IsCompactable, isTruncate: isForAll, ct);
        if (source.KeyedTopic is not null) await rows.AddAsync(topic, changed.Key!, ct);
        if (!details.IsMetadata) await tables.ConfigureAsync(topic, ct);
        try
        {
            if (changed.TypedKey is { } key) changed.Key = await source.Schemas!.EncodeAsync(topic, "key", key, ct);
            if (changed.TypedValue is { } value) changed.Value = await source.Schemas!.EncodeAsync(topic, "value", value, ct);
        }
        catch (ConnectorException failure) when (details.Table is { } table && TableProblem.OfRefusal(failure, topic) is { } problem)
        {
            throw new TableProblemException(table, problem);
        }
        catch (FormatException mismatch)
        {
            Reject(batch, OriginalOf(record, details), changed, mismatch.Message);
            return;
        }

        var bytes = SourceBatch.BytesOf(changed.Key, changed.Value, changed.Headers);
        if (bytes > bytesMax) bytesMax = (await transactions.TopicAsync(topic, isFresh: true, ct)).BytesMax;
        if (bytes > bytesMax)
        {
            var problem = $"it has {bytes} bytes, and the topic takes {bytesMax} (max.message.bytes)";
            Reject(batch, OriginalOf(record, details), changed, problem);
            return;
        }

        record = record with { Topic = topic, Key = changed.Key, Value = changed.Value, Headers = changed.Headers };

        // Choose the partition here, because the producer could notice added partitions at any time and send a key to another partition.
        // The cached partition count is refreshed with a truncate event, after which a snapshot writes all rows again.
        if (details.IsChange && record is { Partition: null, Key: { } bytesOfKey })
        {
            record = record with { Partition = KeyPartitioner.PartitionOf(partitioner, bytesOfKey, partitions) };
        }

        if (!isForAll) _records.Add(record);
        for (var partition = 0; isForAll && partition < partitions; partition++) _records.Add(record with { Partition = partition });
    }
}
