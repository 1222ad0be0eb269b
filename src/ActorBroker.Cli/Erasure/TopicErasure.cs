using ActorBroker.Client;

namespace ActorBroker.Cli.Erasure;

/// <summary>Sends the erasures for what a search has found in a topic.</summary>
internal sealed class TopicErasure(BrokerAdmin admin, TopicSearch search)
{
    private readonly KeyEraser _eraser = new(admin, search.Target.Name);

    public TopicSearch Search => search;

    public List<KeyErasure> Committed { get; } = [];

    /// <summary>The highest erased version of each given key, as in <see cref="KeyErasure.Versions"/>.</summary>
    public long[] Versions { get; private set; } = [];

    /// <summary>Null unless the broker has refused an erasure.</summary>
    public string? Failure { get; private set; }

    public bool HasErased => Failure is null && (search.HasFound || Versions.Any(version => version > 0));

    /// <summary>A given key is erased even where it was not found, such as before the log start. A pattern's other topics are spared the
    /// rewrite.</summary>
    private bool SendsGivenKeys => search.Encodings.Count > 0 && (search.Target.IsNamed || search.HasFound || search.Unsearched.Count > 0);

    /// <param name="reaches">Whether to go on to a deleted topic that this one was restored from.</param>
    public async Task RunAsync(Func<string, bool> reaches, CancellationToken ct)
    {
        try
        {
            var covered = SendsGivenKeys ? await EraseGivenKeysAsync(reaches, ct) : [];

            // An index vouches for one partition, but the table may have rows from before it.
            var rest = search.FoundKeys.GroupBy(each => Convert.ToHexString(each.Key))
                .Where(same => covered.GetValueOrDefault(same.Key) is var version && (version == 0 || (version > 0 && same.Count() > 1)))
                .SelectMany(same => same).ToList();
            if (rest.Count + search.FoundRecords.Count == 0) return;

            var records = search.FoundRecords.DistinctBy(record => (record.Partition, record.Offset, record.Place));
            Committed.Add(await _eraser.EraseFoundAsync(rest, records, ct));
        }
        catch (BrokerException refused)
        {
            Failure = refused.Message;
        }
    }

    /// <returns>The version of each encoding, by its hexadecimal text.</returns>
    private async Task<Dictionary<string, long>> EraseGivenKeysAsync(Func<string, bool> reaches, CancellationToken ct)
    {
        byte[][] keys = [.. search.Encodings.SelectMany(same => same).DistinctBy(Convert.ToHexString)];
        var erasure = await _eraser.EraseAsync([.. keys.Select(key => (ReadOnlyMemory<byte>)key)], long.MaxValue, reaches, ct);
        Committed.Add(erasure);
        var versions = keys.Select(Convert.ToHexString).Zip(erasure.Versions).ToDictionary();
        Versions = [.. search.Encodings.Select(same => same.Max(key => versions[Convert.ToHexString(key)]))];
        return versions;
    }
}
