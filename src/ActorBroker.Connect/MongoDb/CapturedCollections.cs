using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The collections that a run captures: their columns, and when their documents must be read again.</summary>
internal sealed class CapturedCollections(ChangeCapture capture, MongoSettings settings)
{
    public static readonly StateFamily<long?> PartitionCounts = new("partitions ", StateFormat.Number);
    public static readonly StateFamily<string?> Uuids = new("uuid ", StateFormat.Text);

    /// <summary>Whether a collection's running snapshot began with narrower columns, and is followed by another.</summary>
    private static readonly StateFamily<bool> Repeats = new("repeat ", StateFormat.Flag);

    /// <summary>Whether a dropped collection is known only by its topic, so that its name may be an escaped one.</summary>
    private static readonly StateFamily<bool> ByTopic = new("by-topic ", StateFormat.Flag);

    private readonly SourceProgress _progress = capture.Progress;
    private readonly Dictionary<string, CollectionLayout?> _known = [];
    private readonly TopicClaims _claims = new(capture.Records);
    private readonly Dictionary<string, TableCandidate> _candidates = [];

    /// <summary>The problems of the collections whose records cannot be published.</summary>
    private readonly Dictionary<string, string> _refused = [];
    private bool _hasDecided;

    public IEnumerable<CollectionLayout> All => _known.Values.OfType<CollectionLayout>();

    /// <summary>Whether a collection was added since <see cref="CheckPartitionsAsync"/>.</summary>
    public bool HasNew { get; private set; }

    /// <summary>The names in the offsets, including those of dropped and deselected collections.</summary>
    public IEnumerable<string> Stored => _progress.KeysOf(SnapshotPosition.All.Within($"{settings.Database}."));

    /// <summary>Returns a collection, and begins to capture it if it is new.</summary>
    /// <param name="isEmpty">It is first seen in the change stream, which therefore has all its documents.</param>
    /// <returns>Null if the settings do not select it, or it cannot be captured.</returns>
    public CollectionLayout? Find(string name, bool isEmpty = true)
    {
        if (_known.TryGetValue(name, out var known)) return known;
        if (!settings.Selects(name)) return _known[name] = null;
        var layout = LayoutOf(name);
        var (table, isNew) = (layout.Table, _progress[layout.Table].Id == 0);
        var hasReturned = TryForgetEscaped(table);
        var collision = hasReturned ? null : _claims.Claim($"{table}");
        var problem = capture.Records.ProblemWith(table) ?? (isNew ? collision : null) ?? _refused.GetValueOrDefault(name)
            ?? capture.Masks.ProblemWith(table);
        _candidates[name] = new(table, settings.Named.Any(each => settings.Matches(each, name)), problem);
        if (problem is not null)
        {
            if (_hasDecided) Decide();
            return _known[name] = null;
        }

        if (isNew)
        {
            var hasGap = hasReturned || capture.Admission.StoredProblemOf(table) is not null;
            var hasEarlierRows = capture.TakeEarlierRows(table, isRead: hasGap || settings.SnapshotsFirst);
            var isRead = hasGap || hasEarlierRows || (settings.SnapshotsFirst && !isEmpty);
            _progress[table] = new(IsDone: !isRead, Id: table.Id) { IsStale = hasReturned || hasEarlierRows };
        }

        (_known[name], HasNew) = (layout, true);
        capture.Records.Tables = [.. All.Select(each => each.Table)];
        RecordShape(layout.Table);
        return layout;
    }

    /// <summary>Tests the collections whose records could not be published, and captures those again whose problem has ended.</summary>
    public async Task CheckRefusedAsync(CancellationToken ct)
    {
        if (!_hasDecided) MatchMasks();
        var tables = capture.Admission.LeftOut.Union(capture.Admission.Failed);
        foreach (var name in tables.Select(each => each[(settings.Database.Length + 1)..]))
        {
            if (settings.Selects(name) && await capture.Admission.ProblemOfRecordsAsync(LayoutOf(name).Table, ct) is { } problem)
            {
                _refused[name] = problem;
            }
            else if (!_refused.Remove(name))
            {
                continue;
            }

            if (!_hasDecided) continue;
            _known.Remove(name);
            if (Find(name, isEmpty: false) is not null) Decide();
        }
    }

    /// <summary>Applies the <see cref="TableAdmission"/> to the collections that were found. Call it once the existing ones are.</summary>
    public void Decide()
    {
        // A collection that was dropped since can still be in the change stream.
        foreach (var name in _refused.Keys.Except(_candidates.Keys).ToList()) Find(name);
        capture.Admission.Decide([.. _candidates.Values], [], hasPosition: _hasDecided || _progress.Has(StreamPosition.Entry));
        _hasDecided = true;
    }

    /// <summary>Unlike <see cref="Find"/>, this begins no capture.</summary>
    public CollectionLayout? FindCaptured(string name) => _known.GetValueOrDefault(name);

    /// <param name="escaped">The collection's name as its topic has it.</param>
    /// <returns>Null if it exists, or is not selected.</returns>
    public SourceTable? AddDropped(string escaped)
    {
        if (_known.ContainsKey(escaped) || _known.Keys.Any(name => RouteTemplate.Escape(name) == escaped)) return null;
        var table = Find(escaped, isEmpty: false)?.Table;
        if (table is not null) _progress[ByTopic[table]] = true;
        return table;
    }

    /// <summary>Extends a collection's columns so that they hold a document.</summary>
    public void Fit(CollectionLayout layout, RawDocument? document)
    {
        var isChanged = layout.Fit(document);
        if (layout.OmitsFields)
        {
            capture.Alarms.Raise(layout.Table, LossCause.Fields, $"its documents have more than {CollectionLayout.ColumnsMax} different "
                + "fields, and the others are left out (first choose some with the setting pick, or set documents=extended-json)");
        }

        if (!isChanged) return;
        layout.StoreIn(_progress);
        MatchMasks();
        if (capture.Masks.ProblemWith(layout.Table) is { } problem) throw new TableProblemException($"{layout.Table}", new(problem));
        RecordShape(layout.Table);
    }

    /// <summary>Starts a snapshot from the first key.</summary>
    public void Reread(SourceTable table)
    {
        _progress[table] = _progress[table] with { IsDone = false, IsRepeated = true, After = null };
        _progress[Repeats[table]] = false;
    }

    public void CompleteSnapshot(SourceTable table)
    {
        if (_progress[Repeats[table]]) Reread(table);
        else _progress[table] = _progress[table] with { IsDone = true, After = null };
    }

    /// <summary>Publishes that a collection was dropped or replaced.</summary>
    public void Empty(SourceTable table, in ChangeOrigin origin)
    {
        capture.Truncate(table, origin);
        _progress[table] = _progress[table] with { IsDone = true, IsStale = false, After = null };
        (_progress[Repeats[table]], _progress[Uuids[table]]) = (false, null);
    }

    /// <summary>Raises an alarm for a document that cannot be published as it is.</summary>
    public void RejectMalformed(SourceTable table, BsonValue id) => Reject(
        table, id,
        "the document with this _id has a field twice, or text that is not UTF-8. It is published with the last of such fields, and with "
            + "replacement characters",
        $"{table} has a malformed document, see the dead letters: correct it, and run {capture.Alarms.Command(table)}");

    /// <summary>Raises an alarm for a change that is published without its old document.</summary>
    public void ReportOmittedBefore(SourceTable table, BsonValue id) => Reject(
        table, id,
        "the old and the new document with this _id exceed 15 MB together, which is more than a change event holds. The change is "
            + "published without the old one",
        $"a change of {table} lacks its old document, see the dead letters. {capture.Alarms.Command(table)} ends this alarm");

    /// <summary>Added partitions move keys, and leave their earlier records behind.</summary>
    public async Task CheckPartitionsAsync(CancellationToken ct)
    {
        HasNew = false;
        foreach (var table in All.Select(layout => layout.Table))
        {
            var count = await capture.Records.PartitionsAsync(table, ct);
            if (_progress[PartitionCounts[table]] is { } before && before != count) capture.Invalidate(table);
            _progress[PartitionCounts[table]] = count;
        }
    }

    private void MatchMasks() => capture.Guards.MatchMasks(settings.Masked is [] ? [] :
    [
        .. from name in _progress.KeysOf(CollectionLayout.All.Within($"{settings.Database}."))
        where settings.Selects(name)
        select (FindCaptured(name) ?? LayoutOf(name)).Table,
    ]);

    private CollectionLayout LayoutOf(string name)
    {
        // Columns are numbered as they appear, so after an offset reset the collection counts as another table.
        var table = new SourceTable(1, settings.Database, name);
        var id = _progress[table].Id is not 0 and var known ? known
            : XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{capture.Context.OffsetsId} {table}")) | 1;
        return new(settings, table with { Id = id }, capture.Records.TopicOf(table), _progress);
    }

    /// <summary>Hands the topic of a collection from <see cref="AddDropped"/> to the one that has returned under its real name.</summary>
    private bool TryForgetEscaped(SourceTable table)
    {
        var escaped = RouteTemplate.Escape(table.Name);
        if (FindCaptured(escaped)?.Table is not { } dropped) return false;
        if (!_progress[ByTopic[dropped]] || _progress.Has(Uuids[dropped])) return false;
        capture.Alarms.Clear(dropped);
        _progress.Remove(SnapshotPosition.All[dropped]);
        _progress[ByTopic[dropped]] = false;
        return _known.Remove(escaped);
    }

    /// <summary>The dead letter has only the document's key. Its origin has that too, because a mask leaves nothing else.</summary>
    private void Reject(SourceTable table, BsonValue id, string reason, string alarm)
    {
        var topic = capture.Records.TopicOf(table);
        var key = BsonText.Canonical(id);
        _progress.Batch.Reject(Encoding.UTF8.GetBytes(key), $"{topic}, _id {key}", reason);
        _progress.Batch.Changes[SourceRun.RejectionAlarmOf(topic)] = alarm;
    }

    /// <summary>A new column needs no snapshot, because no earlier document had the field. A widened one does.</summary>
    private void RecordShape(SourceTable table)
    {
        var at = _progress[table];
        var isWidened = at.Shape.Length > 0 && !$"{table.Shape} ".StartsWith($"{at.Shape} ", StringComparison.Ordinal);
        _progress[table] = at with { Shape = table.Shape };
        if (!isWidened || !settings.RepeatsSnapshots || capture.History.Of(table) is null) return;
        if (at.IsDone) Reread(table);
        else if (at.After is not null) _progress[Repeats[table]] = true;
    }
}
