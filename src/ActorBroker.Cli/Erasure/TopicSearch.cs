using System.Text;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Client;
using ActorBroker.Connect;

namespace ActorBroker.Cli.Erasure;

/// <summary>Finds the selected records in one topic's log, trash entries and table.</summary>
/// <remarks>The fields are searched first, because a match can select its whole key, whose other records a second reading finds.</remarks>
internal sealed class TopicSearch(CommandContext context, ErasureTarget target, ErasureSelection selection, RecordDecoder decoder)
{
    private readonly KeySelector _keys = new(decoder);
    private readonly HashSet<(int Partition, long Offset, int Place)> _records = [];
    private readonly Dictionary<(int Partition, long Offset), long> _rowTimes = [];
    private readonly Dictionary<(int Partition, string Bytes), byte[]> _foundKeys = [];
    private readonly Dictionary<string, (long TimestampMs, bool LeavesRow)> _lastChanges = [];
    private readonly Dictionary<int, long> _firstOffsets = [];
    private readonly List<StoredRecord> _matches = [];
    private long _indexedRecords;
    private long _unreadable;
    private bool _hasChangeEvents;

    public ErasureTarget Target => target;

    /// <summary>For each given key: its own bytes, and those under each version of the topic's key schema.</summary>
    public List<byte[][]> Encodings { get; } = [];

    /// <summary>The given keys and fields that have selected something.</summary>
    public HashSet<string> Matched { get; } = [];

    public IEnumerable<(int Partition, byte[] Key)> FoundKeys => _foundKeys.Select(each => (each.Key.Partition, each.Value));

    /// <summary>The records to erase without their keys.</summary>
    public List<FoundRecord> FoundRecords { get; } = [];

    public long RecordCount => _records.Count + _indexedRecords;

    /// <summary>Null if the table was not searched.</summary>
    public long? RowCount { get; private set; }

    /// <summary>The found keys whose last change event is no delete.</summary>
    public int LiveRowCount => _lastChanges.Count(last => last.Value.LeavesRow);

    /// <summary>Describes what may have selected records, but was not searched.</summary>
    public List<string> Unsearched { get; } = [];

    /// <summary>Whether the key index has answered, so that nothing has to be read.</summary>
    public bool IsDone { get; private set; }

    public bool HasFound => Matched.Count > 0;

    public async Task AskIndexAsync(KeyLookup lookup)
    {
        foreach (var (text, bytes) in selection.Keys.Zip(selection.KeyBytes))
        {
            Encodings.Add([bytes, .. selection.IsHex ? [] : await lookup.EncodingsAsync(TrashNames.OwnNameOf(target.Name), bytes)]);
            _keys.AddGiven(text, bytes, isText: !selection.IsHex);
        }

        if (selection.Fields is not [] || !target.MayBeIndexed || target.IsDeleted) return;
        try
        {
            var store = context.Admin.Keys(target.Name);
            var pages = await Task.WhenAll(
                Encodings.Select(same => Task.WhenAll(same.Select(key => store.GetLatestAsync(key, context.Cancellation)))));
            IsDone = Array.TrueForAll(pages, same => Array.Exists(same, page => page.Version > 0));
            if (!IsDone) return;
            foreach (var (text, same) in selection.Keys.Zip(pages).DistinctBy(each => each.First)) await TakeAsync(text, same);
        }
        catch (BrokerException refused) when (refused.Error is SessionError.NotAllowed or SessionError.InvalidConfig)
        {
            // The search reports a missing permission, and needs no index.
        }
    }

    /// <exception cref="CliException">Something cannot be searched for a field. A key can be erased without being found.</exception>
    public async Task SearchAsync(TableReader tables)
    {
        if (IsDone) return;
        if (selection.Fields is not []) await SearchFieldsAsync(tables);
        if (_keys.IsEmpty) return;

        await TryAsync("log", () => ReadLogAsync(VisitForKeyAsync));
        await TryAsync("table", () => ReadTableAsync(tables, withValues: false, VisitForKeyAsync));
    }

    private async Task TakeAsync(string key, KeyPage[] pages)
    {
        Matched.Add(key);
        _indexedRecords += pages.Sum(page => page.Version - page.ErasedVersion);
        foreach (var latest in pages.SelectMany(page => page.Records))
        {
            await NoteChangeAsync(key, new(
                StoredIn.Log, latest.Partition, latest.Offset, latest.Timestamp.ToUnixTimeMilliseconds(), null, latest.Value?.ToArray(),
                [.. latest.Headers.Select(header => new Log.RecordHeader(header.Name, header.Value?.ToArray()))]));
        }
    }

    private async Task SearchFieldsAsync(TableReader tables)
    {
        if (target.Settings is null) throw new CliException($"--field needs DescribeConfigs on topic {target.Name}: nothing is erased");

        // In this order, because a record reaches the table before it leaves the log.
        await ReadLogAsync(VisitForFieldAsync);
        await ReadTableAsync(tables, withValues: true, VisitForFieldAsync);
        if (_unreadable > 0)
        {
            Unsearched.Add($"{MessageFormat.Count(_unreadable, "value")} in {target.Name} that `consume --decode` does not print as JSON");
        }

        foreach (var match in _matches)
        {
            // Erasing only the matches of such a key would make an earlier record its current one.
            if (match.Key is not null && (target.IsCompacted || _hasChangeEvents || match.Store == StoredIn.CurrentStateTable))
            {
                await _keys.AddKeyOfAsync(match);
                AddKey(match);
            }
            else
            {
                FoundRecords.Add(new(match.Partition, match.Offset, match.Place, match.Key));
            }
        }

        await RefuseReusedOffsetsAsync();
    }

    private async Task TryAsync(string part, Func<Task> read)
    {
        try
        {
            await read();
        }
        catch (Exception failure) when (failure is CliException or BrokerException && selection.Fields is [])
        {
            Unsearched.Add($"other encodings of the keys in the {part} of {target.Name}, whose search has failed: {failure.Message}");
        }
    }

    private async Task ReadLogAsync(Func<StoredRecord, ValueTask> visit)
    {
        var reader = new LogReader(context, target, visit);
        await reader.ReadAsync();

        // The erasure of a key covers them without a search.
        if (selection.Fields is not []) Unsearched.AddRange(reader.Unread.Except(Unsearched).ToList());
    }

    private async Task ReadTableAsync(TableReader tables, bool withValues, Func<StoredRecord, ValueTask> visit)
    {
        if (!target.MayHaveTable) return;
        await tables(context, target.Topic with { Name = TrashNames.OwnNameOf(target.Name) }, withValues, visit);
        RowCount = _rowTimes.Count;
    }

    private async ValueTask VisitForFieldAsync(StoredRecord record)
    {
        var (key, value) = (await ContentAsync(record, isKey: true), await ContentAsync(record, isKey: false));
        _hasChangeEvents |= value?.IsChangeEvent == true || (record.Headers.Count > 0 && RowChange.IsPlainRow(record.Headers));
        if (value is null && record.Value is [_, ..]) _unreadable++;
        if (record.Store == StoredIn.Log) _firstOffsets.TryAdd(record.Partition, record.Offset);

        var isMatch = false;
        foreach (var field in selection.Fields)
        {
            if (key?.Matches(field) != true && !Matches(value, record, field)) continue;
            Matched.Add($"{field}");
            isMatch = true;
        }

        if (!isMatch) return;

        Count(record);
        _matches.Add(record with { Value = null });
    }

    private bool Matches(RecordContent? value, StoredRecord record, FieldSelector field) => value is null
        ? record.Value is [(byte)'{', ..] && field.MatchesStart(record.Value)
        : value.Matches(field) || (IsOfSamples && value.SampleMatches(field));

    private bool IsOfSamples => TrashNames.OwnNameOf(target.Name).EndsWith(InternalNames.RejectedSuffix, StringComparison.Ordinal);

    /// <summary>After a restore or a loss, a table's row and the log's record at its offset can be about different people.</summary>
    private async Task RefuseReusedOffsetsAsync()
    {
        var onlyInTable = FoundRecords.Where(each => !_records.Contains((each.Partition, each.Offset, each.Place)))
            .Where(each => each.Offset >= _firstOffsets.GetValueOrDefault(each.Partition, long.MaxValue))
            .Select(each => (each.Partition, each.Offset)).ToHashSet();
        if (onlyInTable.Count == 0) return;

        await ReadLogAsync(record => onlyInTable.Contains((record.Partition, record.Offset))
            && _rowTimes[(record.Partition, record.Offset)] is var time && time >= 0 && time != record.TimestampMs
            ? throw new CliException($"the table of {target.Name} has a selected row at offset {record.Offset} of partition "
                + $"{record.Partition}, where the log now has another record, so nothing is erased: erase by the row's key")
            : default);
    }

    private async ValueTask VisitForKeyAsync(StoredRecord record)
    {
        if (await _keys.FindAsync(record) is not { } name) return;
        Matched.Add(name);
        Count(record);
        AddKey(record);
        if (record is { Store: StoredIn.Log, Place: 0 }) await NoteChangeAsync(name, record);
    }

    private void AddKey(StoredRecord record) => _foundKeys.TryAdd((record.Partition, Encoding.Latin1.GetString(record.Key!)), record.Key!);

    private void Count(StoredRecord record)
    {
        if (record.IsRow) _rowTimes[(record.Partition, record.Offset)] = record.TimestampMs;
        else _records.Add((record.Partition, record.Offset, record.Place));
    }

    private async ValueTask NoteChangeAsync(string key, StoredRecord record)
    {
        if (_lastChanges.TryGetValue(key, out var last) && last.TimestampMs > record.TimestampMs) return;
        try
        {
            _lastChanges[key] = (record.TimestampMs, RecordContent.LeavesRow(await ContentAsync(record, isKey: false), record));
        }
        catch (CliException)
        {
            // Erasing a key needs no registry.
        }
    }

    private async ValueTask<RecordContent?> ContentAsync(StoredRecord record, bool isKey)
    {
        var bytes = isKey ? record.Key : record.Value;
        return RecordContent.Parse(await decoder.TryDecodeAsync(bytes, record.Headers, isKey) ?? bytes);
    }
}
