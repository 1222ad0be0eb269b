using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Scan;

/// <summary>Keeps one table's topic, its hashes and its <see cref="ScanPosition"/> in step: each change goes into one batch with all
/// three.</summary>
internal sealed class RowPublisher
{
    private readonly ChangeCapture _capture;
    private readonly ScanSettings _settings;
    private readonly HashTopic _topic;
    private readonly string _name;
    private readonly byte[] _nameBytes;
    private RowHasher? _hasher;
    private ScanPosition _stored;

    /// <param name="number">The table's number in the file.</param>
    public RowPublisher(ChangeCapture capture, ScanSettings settings, HashTopic topic, HashFile file, int number, string name)
    {
        (_capture, _settings, _topic, _name, _nameBytes) = (capture, settings, topic, name, Encoding.UTF8.GetBytes(name));
        Position = _stored = capture.Progress[ScanPosition.All[name]];
        Rows = new(file, number, GenerationOf(Position));
    }

    public PublishedRows Rows { get; }

    public ScanPosition Position { get; set; }

    /// <summary>Null until <see cref="Adopt"/>.</summary>
    public ScannedTable? Table { get; private set; }

    public RowHasher Hasher => _hasher!;

    /// <summary>Takes the table's present definition. Call it once the hashes are loaded, before each scan.</summary>
    /// <param name="partitions">Of its topic.</param>
    public void Adopt(ScannedTable table, int partitions)
    {
        var (source, progress) = (table.Source, _capture.Progress);
        if (Table is null && Rows.Count != Position.Rows)
        {
            _capture.Alarms.Raise(source, LossCause.Hashes,
                $"the topic {_topic.Name} has the hashes of {Rows.Count} of its {Position.Rows} rows, so deletes may be missed");
        }

        if (!ReferenceEquals(Table, table)) (Table, _hasher) = (table, new(table, _settings, _capture.Records.TopicOf(source)));

        // Other columns change every hash. Even in the first snapshot, the rows that it has published are then read again, not updated.
        if (_capture.RecordShape(source, source.Shape) && Rows.Count > 0) progress[source] = progress[source] with { IsRepeated = true };

        // Added partitions move keys, and leave their earlier records behind.
        if (!_capture.History.KeepsKeys(source) || (Position.Partitions ?? partitions) != partitions) _capture.Invalidate(source);
        Position = Position with { Partitions = partitions };
        if (!progress[source].IsStale) return;
        _capture.Truncate(source, OriginOf(isSnapshot: true));
        progress[source] = progress[source] with { IsStale = false, IsDone = false, IsRepeated = false };
        Position = Position with { Truncates = Position.Truncates + 1, Held = 0, HeldOf = 0 };
        Rows.Truncate(GenerationOf(Position));
    }

    /// <summary>Publishes a row if it is new or has changed.</summary>
    /// <param name="key">From <see cref="Hasher"/>.</param>
    /// <inheritdoc cref="PublishedRows.Compare"/>
    public RowVerdict Publish(string?[] row, ReadOnlySpan<byte> key, bool isScan)
    {
        var hash = Hasher.HashOf(row, Position.Snapshots);
        var verdict = Rows.Compare(key, hash, isScan);
        if (verdict is RowVerdict.Same or RowVerdict.Repeated) return verdict;
        var at = _capture.Progress[Table!.Source];

        // A row that changes during the first snapshot is an update, because it may have to leave a filter's result.
        var isSnapshot = !at.IsDone && (verdict == RowVerdict.New || at.IsRepeated);
        _capture.Add(new(Table.Source, OriginOf(isSnapshot), isSnapshot ? "r" : verdict == RowVerdict.New ? "c" : "u", After: row));
        _capture.Progress.Batch.StateRecords.Add(_topic.RecordOf(_nameBytes, key, hash, Rows.Generation));
        return verdict;
    }

    /// <summary>Publishes a row from a cursor or a lookup, and so marks it as seen. A scan reports the rows whose key is NULL.</summary>
    public void PublishFound(string?[] row)
    {
        if (Hasher.KeyOf(row) is [_, ..] key) Publish(row, key, isScan: false);
    }

    /// <summary>Publishes a key's deletion, unless the key has been seen.</summary>
    /// <param name="isObsolete">The row is from before a truncate event or a reset, so only its hash is deleted.</param>
    public void DeleteUnseen(byte[] key, bool isObsolete)
    {
        if (!Rows.RemoveUnseen(key)) return;
        if (!isObsolete) _capture.Add(new(Table!.Source, OriginOf(isSnapshot: false), "d", Hasher.RowOf(key, Table.Columns.Length)));
        _capture.Progress.Batch.StateRecords.Add(_topic.TombstoneOf(_nameBytes, key));
    }

    /// <summary>Makes every row differ from its hash.</summary>
    public void PublishAllAgain() => Position = Position with { Snapshots = Position.Snapshots + 1 };

    /// <summary>Adds the position to the batch, if it has changed.</summary>
    public void StorePosition()
    {
        if (Table is not null && Position.Rows != Rows.Count) Position = Position with { Rows = Rows.Count };
        if (Position == _stored) return;
        _capture.Progress[ScanPosition.All[_name]] = _stored = Position;
        if (Position.Held == 0) _capture.Progress[KnownLosses.AcceptedDeletes[_name]] = null;
    }

    private ChangeOrigin OriginOf(bool isSnapshot) => new(0, 0, isSnapshot ? null : 0, _capture.Clock.GetUtcNow().ToUnixTimeMilliseconds());

    private int GenerationOf(ScanPosition position) =>
        (int)XxHash32.HashToUInt32(Encoding.UTF8.GetBytes($"{_capture.Context.OffsetsId} {position.Truncates}"));
}
