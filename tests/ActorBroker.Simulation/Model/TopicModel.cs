using System.Globalization;
using ActorBroker.Messages;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;

namespace ActorBroker.Simulation.Model;

/// <summary>What a topic with one partition must hold, going by what its clients were told. It uses none of the broker's logic.</summary>
internal sealed class TopicModel
{
    private readonly Dictionary<string, SentRecord> _sent = [];

    /// <summary>The settings that may be in force. There are several after a change that not every node may know.</summary>
    private List<Dictionary<string, string>> _settings = [[]];
    private List<Dictionary<string, string>> _formerSettings = [];

    public TopicModel(string name, Dictionary<string, string> settings)
    {
        (Name, HasAllVersions) = (name, true);
        Alter(settings, isCertain: true);
    }

    public string Name { get; }

    public TopicPartition Partition => new(Name, 0);

    public SimulatedCluster Cluster { get; set; } = null!;

    /// <summary>Whether checks also read it through a share group and a backup.</summary>
    public bool IsReadEveryWay { get; init; }

    public bool WasCompacted { get; private set; }

    /// <summary>Whether its key index has counted every record.</summary>
    public bool HasAllVersions { get; private set; }

    public bool HasAcceptedLoss { get; private set; }

    /// <summary>The highest offset at which an accepted loss begins.</summary>
    public long LastLossFrom { get; private set; }

    /// <summary>The highest offset that an acknowledged DeleteRecords has named.</summary>
    public long DeletedBefore { get; set; }

    /// <summary>The keys for which a request to erase may still be on its way.</summary>
    public HashSet<string> KeysInErasure { get; } = [];

    public IEnumerable<SentRecord> Sent => _sent.Values;

    public IEnumerable<SentRecord> Acknowledged => Sent.Where(record => record.Outcome == Outcome.Committed);

    public int BatchBytesMax => _settings.Min(BatchBytesMaxOf);

    public bool Has(string setting, string value) => _settings.TrueForAll(each => each.GetValueOrDefault(setting) == value);

    public bool MayHave(string setting, string value) => _settings.Exists(each => each.GetValueOrDefault(setting) == value);

    public bool MayDelay => _settings.Exists(each => Number(each, "delivery.delay.ms", 0) > 0);

    public void Alter(Dictionary<string, string> changes, bool isCertain)
    {
        var wasTiered = MayHave("remote.storage.enable", "true");
        var changed = _settings.ConvertAll(before => changes.UnionBy(before, each => each.Key).ToDictionary());
        _settings = isCertain ? changed : [.. _settings, .. changed];
        WasCompacted |= _settings.Exists(Compacts);
        if (MayHave("message.timestamp.type", "LogAppendTime"))
        {
            // A record without a response may still be on its way.
            foreach (var record in Sent.Where(each => each.Offset is null)) record.Timestamp = null;
        }

        HasAllVersions &= Has("key.index", "true");
        AllowDeletion(record => MayExpire(record) || (wasTiered && MayHave("remote.storage.enable", "false")));
    }

    public void Add(SentRecord record)
    {
        _sent.Add(record.Content.Id, record);
        record.MayBeDeleted |= MayExpire(record);
        record.MayBeErased |= KeysInErasure.Contains(record.Content.KeyText);
    }

    /// <summary>Takes the name of a deleted topic during faults. Sends to that one may still be on their way, and a node that has missed
    /// the deletion refuses records by its settings.</summary>
    public void Succeed(TopicModel deleted)
    {
        KeysInErasure.UnionWith(deleted.KeysInErasure);
        _formerSettings = [.. deleted._settings, .. deleted._formerSettings];
        foreach (var late in deleted.Sent.Where(each => each.Outcome != Outcome.Committed))
        {
            Add(new(late.Content, late.Shape, late.SentTimestamp) { MayRepeat = late.MayRepeat });
        }
    }

    public void AllowDeletion(Func<SentRecord, bool> selects)
    {
        foreach (var record in Sent.Where(selects)) record.MayBeDeleted = true;
    }

    public void AcceptLoss(long from)
    {
        AllowDeletion(record => !(record.Offset < from));
        (HasAllVersions, HasAcceptedLoss, DeletedBefore) = (false, true, 0);
        LastLossFrom = Math.Max(LastLossFrom, from);
    }

    /// <returns>Null if either response is right.</returns>
    public bool? MustRefuse(Shape shape, bool isCompressed) => _settings.Concat(_formerSettings)
        .Select(each => MustRefuse(each, shape, isCompressed)).Distinct().ToArray() is [var only] ? only : null;

    /// <summary>Compares what one way out has returned, and learns the offsets and timestamps that were unknown.</summary>
    /// <param name="covers">The records that this way returns.</param>
    public List<Symptom> Compare(string way, IReadOnlyList<ReadRecord> read, Func<SentRecord, bool>? covers = null)
    {
        List<(SymptomKind Kind, string Text, Origin Origin)> found = [];
        foreach (var copies in read.GroupBy(record => record.Content.Id))
        {
            var (record, sent) = (copies.Last(), _sent.GetValueOrDefault(copies.Key));
            if (sent is null or { Outcome: Outcome.Refused or Outcome.Aborted })
            {
                var text = $"has {record.Content} at offset {record.Offset} ({sent?.Outcome.ToString() ?? "unsent"})";
                found.Add((SymptomKind.Wrong, text, OriginOf(sent, record.Offset)));
                continue;
            }

            // A record that shares its batch with a delayed one is acknowledged without an offset.
            if (sent.Offset == -1 && Sent.Any(other => other.MayBeDelayed)) sent.Offset = null;
            (sent.Outcome, sent.Offset, sent.Timestamp) =
                (Outcome.Committed, sent.Offset ?? record.Offset, sent.Timestamp ?? record.Timestamp);
            // The lost batch may be the one that recorded a delayed record's delivery.
            var mayRepeat = sent.MayRepeat || (HasAcceptedLoss && sent.MayBeDelayed);
            if (!mayRepeat && (copies.Count() > 1 || record.Offset != sent.Offset))
            {
                var text = $"has {sent}, found at {string.Join(" and ", copies.Select(each => each.Offset))}";
                found.Add((SymptomKind.Duplicate, text, OriginOf(sent, sent.Offset)));
            }
            else if (record.Offset == sent.Offset && record.Timestamp != sent.Timestamp)
            {
                var text = $"has {sent} with timestamp {record.Timestamp} instead of {sent.Timestamp}";
                found.Add((SymptomKind.Wrong, text, OriginOf(sent, sent.Offset)));
            }
        }

        var missing = MissingFrom(read).Where(covers ?? (_ => true)).ToList();
        var lack = $"lacks {missing.Count} of {Acknowledged.Count()} records, first {missing.FirstOrDefault()}";
        found.AddRange(missing.Select(record => (SymptomKind.Loss, lack, OriginOf(record, record.Offset))));
        found.AddRange(Undeleted(read)
            .Select(record => (SymptomKind.Wrong, $"has {record.Content} without its tombstone", new Origin(record.Offset, null))));
        return
        [
            .. found.GroupBy(each => each.Kind).Select(
                alike => new Symptom(alike.Key, Name, $"{way} {alike.First().Text}") { Origins = [.. alike.Select(each => each.Origin)] }),
        ];
    }

    /// <summary>The committed records whose absence neither a deletion nor compaction explains.</summary>
    public IEnumerable<SentRecord> MissingFrom(IEnumerable<ReadRecord> read)
    {
        var present = read.Select(record => record.Content.Id).ToHashSet();
        var successors = Sent.Where(each => each.Outcome is Outcome.Committed or Outcome.Unknown
                && (present.Contains(each.Content.Id) || each.MayBeGone || each.IsTakenByFault || each.Content.Value is null))
            .ToLookup(each => each.Content.KeyText);
        return Acknowledged.Where(each => !present.Contains(each.Content.Id) && !each.MayBeGone && !MayBeCompacted(each));

        bool MayBeCompacted(SentRecord record) => WasCompacted && (record.Content.Key is null || record.Content.Value is null
            || successors[record.Content.KeyText].Any(other => other.MayRepeat || !(other.Offset <= record.Offset)));
    }

    private static bool Compacts(Dictionary<string, string> settings) =>
        settings.GetValueOrDefault("cleanup.policy", "").Contains("compact", StringComparison.Ordinal);

    private static long Number(Dictionary<string, string> settings, string name, long otherwise) =>
        settings.TryGetValue(name, out var text) ? long.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static int BatchBytesMaxOf(Dictionary<string, string> settings) => (int)Number(settings, "max.message.bytes", 1_048_588);

    private bool? MustRefuse(Dictionary<string, string> settings, Shape shape, bool isCompressed) => shape switch
    {
        Shape.Keyless => Compacts(settings),
        Shape.Empty or Shape.Binary => settings.GetValueOrDefault("schema.validation.value") == "full"
            && settings.GetValueOrDefault("schema.validation.action") != "warn",
        Shape.Old => Number(settings, "message.timestamp.before.max.ms", long.MaxValue) < Writers.OldAge.TotalMilliseconds
            && settings.GetValueOrDefault("message.timestamp.type") != "LogAppendTime",
        Shape.Delayed => Number(settings, "delivery.delay.max.ms", 1) == 0,
        Shape.Oversized when !isCompressed && BatchBytesMaxOf(settings) == BatchBytesMax => true,

        // Codecs, versions and delays change a batch's size.
        Shape.Limit or Shape.Oversized => null,
        _ => false,
    };

    /// <summary>A record's fate can depend on other offsets: its transaction's marker and its key's next record come after it, and the
    /// batch that held it during a delay comes before it.</summary>
    private Origin OriginOf(SentRecord? record, long? offset)
    {
        var isTransactional = record?.IsTransactional == true;
        if (offset is not (>= 0 and var at) || record?.MayBeDelayed == true) return new(0, null, isTransactional);
        return new(at, isTransactional || WasCompacted ? null : at + 1, isTransactional);
    }

    /// <summary>A run lasts far less than an hour.</summary>
    private bool MayExpire(SentRecord record) => _settings.Exists(each => each.GetValueOrDefault("cleanup.policy") != "compact"
        && (Number(each, "retention.bytes", -1) >= 0 || (Number(each, "retention.ms", -1) is >= 0 and var ms
            && TimeSpan.FromMilliseconds(ms) < (record.Shape == Shape.Old ? Writers.OldAge : TimeSpan.FromHours(1)))));

    /// <summary>The last records of keys that a later tombstone has deleted.</summary>
    private IEnumerable<ReadRecord> Undeleted(IReadOnlyList<ReadRecord> read)
    {
        var tombstones = Acknowledged.Where(each => WasCompacted && each is { Content.Value: null, MayBeGone: false })
            .ToLookup(each => each.Content.KeyText);
        return read.GroupBy(record => record.Content.KeyText, (_, records) => records.MaxBy(record => record.Offset)!)
            .Where(last => last.Content.Value is not null && tombstones[last.Content.KeyText].Any(each => each.Offset > last.Offset));
    }
}
