using System.ComponentModel;

namespace ActorBroker.WebConsole.Records;

internal enum SearchOrder
{
    Newest,
    Oldest,
}

/// <summary>A record search. A record must match all given conditions.</summary>
internal sealed record SearchQuery
{
    public const long WorkBytesMax = 2L * ByteSizes.GiB;

    [Description("The whole key, as UTF-8 or as decoded.")]
    public string? Key { get; init; }

    [Description("A part of the key or the value, as stored or as decoded. Ignores case, and how JSON is escaped and indented.")]
    public string? Text { get; init; }

    [Description("Conditions on decoded fields, such as: status = placed and $key.id > 7. Operators: = != < <= > >= ~ (contains).")]
    public string? Where { get; init; }

    public DecoderChoice KeyDecoder { get; init; }

    public DecoderChoice ValueDecoder { get; init; }

    [Description("Return up to 8 MiB of each key and value, instead of 2 KiB.")]
    public bool IsExport { get; init; }

    [Description("Return no records, and only count them in the progress. The limit does not apply.")]
    public bool IsCount { get; init; }

    [Description("NAME requires the header. NAME=TEXT also requires its value to contain the text.")]
    public string? Header { get; init; }

    [Description("Only records of this time or later.")]
    public DateTimeOffset? Since { get; init; }

    [Description("Only records before this time.")]
    public DateTimeOffset? Until { get; init; }

    public int? Partition { get; init; }

    [Description("The first offset to scan in each partition, in the order of the search.")]
    public long? Offset { get; init; }

    public SearchOrder Order { get; init; }

    [Description("The maximum number of records.")]
    public int Limit { get; init; } = 50;

    [Description("The search stops after about this many bytes, or ten seconds. The default and maximum is 2 GiB.")]
    public long WorkBytes { get; init; } = WorkBytesMax;

    [Description("By partition: the start offset. Pass the `ends` of an earlier search to find only newer records.")]
    public IReadOnlyDictionary<int, long>? From { get; init; }

    [Description("By partition: the end offset, exclusive.")]
    public IReadOnlyDictionary<int, long>? To { get; init; }

    [Description("Set in a continuation: the offsets to search after these, which can match only if timestamps are out of order.")]
    public SearchRanges? Deferred { get; init; }
}

/// <summary>By partition: the start offset, and the end offset, exclusive.</summary>
internal sealed record SearchRanges(IReadOnlyDictionary<int, long> From, IReadOnlyDictionary<int, long> To);

/// <param name="Records">The number of offsets scanned.</param>
/// <param name="Total">The number of offsets to scan.</param>
/// <param name="Bytes">The number of bytes read.</param>
internal sealed record SearchProgress(long Records, long Total, long Bytes, int Found);

/// <summary>Why a search has ended.</summary>
internal enum SearchStop
{
    /// <summary>The whole range was scanned.</summary>
    End,

    /// <summary>The limit on matches was reached.</summary>
    Limit,

    /// <summary>The time or byte limit was reached.</summary>
    Work,
}

internal sealed record SearchEnd(
    SearchStop Stop,
    SearchProgress Progress,
    [property: Description("The query that continues from here; missing at the end.")] SearchQuery? Next,
    [property: Description("By partition: the end offset when the search began.")] IReadOnlyDictionary<int, long> Ends,
    [property: Description("Partitions without a leader, which are left out.")] IReadOnlyList<int> Offline);
