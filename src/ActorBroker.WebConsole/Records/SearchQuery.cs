using System.ComponentModel;

namespace ActorBroker.WebConsole.Records;

internal enum SearchOrder
{
    Newest,
    Oldest,
}

/// <summary>Which records are wanted: those that fit all that is given.</summary>
internal sealed record SearchQuery
{
    public const long WorkBytesMax = 2L * ByteSizes.GiB;

    [Description("The whole key, as UTF-8 or as decoded.")]
    public string? Key { get; init; }

    [Description("A part of the key or the value, as stored or as decoded. Ignores ASCII case, and whitespace around JSON punctuation.")]
    public string? Text { get; init; }

    [Description("Conditions on decoded fields, such as: status = placed and $key.id > 7. Operators: = != < <= > >= ~ (contains).")]
    public string? Where { get; init; }

    public DecoderChoice KeyDecoder { get; init; }

    public DecoderChoice ValueDecoder { get; init; }

    [Description("Return up to 8 MiB of each key and value, instead of 2 KiB.")]
    public bool IsExport { get; init; }

    [Description("NAME: it has this header. NAME=TEXT: and that is a part of its value.")]
    public string? Header { get; init; }

    [Description("Not older. The search of each partition begins at its first record of that time.")]
    public DateTimeOffset? Since { get; init; }

    [Description("Older. The search of each partition ends before its first record of that time.")]
    public DateTimeOffset? Until { get; init; }

    public int? Partition { get; init; }

    [Description("The first one that is looked at in each partition, in the order of the search.")]
    public long? Offset { get; init; }

    public SearchOrder Order { get; init; }

    [Description("At most so many records.")]
    public int Limit { get; init; } = 50;

    [Description("It ends when it has read about so much, or after ten seconds. 2 GiB at most, and where it is not given.")]
    public long WorkBytes { get; init; } = WorkBytesMax;

    [Description("By partition: the first offset that is wanted. With the `ends` of a search before, only what has come since is found.")]
    public IReadOnlyDictionary<int, long>? From { get; init; }

    [Description("By partition: the first offset that is not wanted any more.")]
    public IReadOnlyDictionary<int, long>? To { get; init; }
}

/// <param name="Records">Have been looked at.</param>
/// <param name="Total">Offsets that there are to look at.</param>
/// <param name="Bytes">Have been read.</param>
internal sealed record SearchProgress(long Records, long Total, long Bytes, int Found);

/// <summary>Why a search has ended.</summary>
internal enum SearchStop
{
    /// <summary>All is looked at.</summary>
    End,

    /// <summary>As many are found as were wanted.</summary>
    Limit,

    /// <summary>It has had its share of the node.</summary>
    Work,
}

internal sealed record SearchEnd(
    SearchStop Stop,
    SearchProgress Progress,
    [property: Description("The query that continues from here; missing at the end.")] SearchQuery? Next,
    [property: Description("By partition: the offset behind the last record that there was to look at.")] IReadOnlyDictionary<int, long> Ends,
    [property: Description("Partitions without a leader, which are left out.")] IReadOnlyList<int> Offline);
