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

    /// <summary>The partitions that had rows since the previous review, without those that are too new for this one.</summary>
    public HashSet<uint> Before(SourceTable table, TableStorage now) =>
        [.. Read(table).Where(id => !ChangedSince(id, now) || now.Files.ContainsKey(id) || Reviewed(table).Contains(id))];

    /// <summary>Takes over what a review has found, once it has reported the losses.</summary>
    public void OnReviewed(SourceTable table, TableStorage now)
    {
        var (all, gone) = (Read(table), Before(table, now).Except(now.Files.Keys));
        var kept = now.Partitions.Where(each => !each.Value.IsEmpty).Select(each => each.Key)
            .Concat(all.Where(id => ChangedSince(id, now)).Except(gone)).ToList();
        Store(table, kept);
        foreach (var id in all.Except(kept)) _changedAt.Remove(id);
    }

    private static IEnumerable<uint> Parse(string list) => list == None ? [] : list.Split(' ').Select(Database.IdOf);

    private bool ChangedSince(uint partition, TableStorage now) => _changedAt.TryGetValue(partition, out var at) && at >= now.ReadAt;

    private IEnumerable<uint> Reviewed(SourceTable table) => _progress[table].Layout?.Edits?.Storage.Files.Keys.AsEnumerable() ?? [];

    /// <summary>Releases before 1.5.0 stored no list, so any partition may have rows.</summary>
    private HashSet<uint> Read(SourceTable table) => [.. _progress[Prefix + table] is { } list ? Parse(list) : Reviewed(table)];

    private void Store(SourceTable table, IEnumerable<uint> partitions) =>
        _progress[Prefix + table] = string.Join(' ', partitions.Distinct().Order()) is [_, ..] list ? list : None;
}
