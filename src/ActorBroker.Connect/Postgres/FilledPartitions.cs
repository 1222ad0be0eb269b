using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Keeps in the offsets which partitions may have rows in the copy. Only their loss matters.</summary>
/// <remarks>The catalog shows only what exists at a review. The stream also names a partition that came and went in between.</remarks>
internal sealed class FilledPartitions(CaptureContext capture)
{
    /// <summary>With a table, names the offset that lists the OIDs.</summary>
    public const string Prefix = "filled-partitions ";
    private const string None = "none";
    private readonly SourceProgress _progress = capture.Progress;

    /// <summary>When this run has last streamed the first change of a partition, by its OID.</summary>
    private readonly Dictionary<uint, long> _changedAt = [];

    /// <summary>Whether the offsets name a partition that is gone, so that a review has yet to judge its loss.</summary>
    public static bool AwaitsReview(IReadOnlyDictionary<string, string> offsets, SourceTable table, TableStorage now) =>
        offsets.GetValueOrDefault(Prefix + table) is { } list && Parse(list).Except(now.Files.Keys).Any();

    public void OnChange(SourceTable table, uint partition)
    {
        _changedAt[partition] = capture.Clock.GetTimestamp();
        Store(table, Read(table).Append(partition));
    }

    /// <summary>Takes over what a review has found.</summary>
    /// <returns>The partitions that had rows since the previous review, without those that are too new for this one.</returns>
    public HashSet<uint> Review(SourceTable table, TableStorage now)
    {
        var filled = Read(table);
        var changedSince = filled.Where(id => _changedAt.TryGetValue(id, out var at) && at >= now.ReadAt).ToList();
        var tooNew = changedSince.Except(now.Files.Keys).Except(Reviewed(table)).ToList();
        var kept = now.Partitions.Where(each => !each.Value.IsEmpty).Select(each => each.Key)
            .Concat(changedSince.Intersect(now.Files.Keys)).Concat(tooNew).ToList();
        Store(table, kept);
        foreach (var id in filled.Except(kept)) _changedAt.Remove(id);
        return [.. filled.Except(tooNew)];
    }

    private static IEnumerable<uint> Parse(string list) => list == None ? [] : list.Split(' ').Select(Database.IdOf);

    private IEnumerable<uint> Reviewed(SourceTable table) => _progress[table].Layout?.Edits?.Storage.Files.Keys.AsEnumerable() ?? [];

    /// <summary>Releases before 1.5.0 stored no list, so any partition may have rows.</summary>
    private HashSet<uint> Read(SourceTable table) => [.. _progress[Prefix + table] is { } list ? Parse(list) : Reviewed(table)];

    private void Store(SourceTable table, IEnumerable<uint> partitions) =>
        _progress[Prefix + table] = string.Join(' ', partitions.Distinct().Order()) is [_, ..] list ? list : None;
}
