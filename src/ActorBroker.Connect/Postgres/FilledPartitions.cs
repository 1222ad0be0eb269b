using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Keeps in the offsets which partitions may have rows in the copy. Only their loss matters.</summary>
/// <remarks>The catalog shows only what exists at a review. The stream also names a partition that came and went in between.</remarks>
internal sealed class FilledPartitions(CaptureContext capture)
{
    private const string None = "none";

    /// <summary>By table, the OIDs, each with its bounds if those are known.</summary>
    public static readonly StateFamily<Dictionary<uint, string>?> All = new("filled-partitions ", StateFormat.Optional(Parse, TextOf));
    private readonly SourceProgress _progress = capture.Progress;

    /// <summary>When this run has last streamed the first change of a partition, by its OID.</summary>
    private readonly Dictionary<uint, long> _changedAt = [];

    /// <summary>Whether the offsets name a partition that is gone, so that a review has yet to judge its loss.</summary>
    public static bool AwaitsReview(StateView state, SourceTable table, TableStorage now) =>
        state[All[table]]?.Keys.Except(now.Files.Keys).Any() == true;

    public void OnChange(SourceTable table, uint partition)
    {
        _changedAt[partition] = capture.Clock.GetTimestamp();
        var filled = Read(table);
        filled.TryAdd(partition, Reviewed(table)?.Partitions.GetValueOrDefault(partition).Bounds ?? "");
        _progress[All[table]] = filled;
    }

    /// <summary>The partitions that had rows since the previous review, without those that are too new for this one.</summary>
    /// <returns>Their bounds by OID.</returns>
    public Dictionary<uint, string> Before(SourceTable table, TableStorage now)
    {
        var known = now.Files.Keys.Concat(Reviewed(table)?.Files.Keys.AsEnumerable() ?? []).ToHashSet();
        return Read(table).Where(each => known.Contains(each.Key) || !ChangedSince(each.Key, now)).ToDictionary();
    }

    /// <summary>Takes over what a review has found, once it has reported the losses.</summary>
    public void OnReviewed(SourceTable table, TableStorage now)
    {
        var (all, gone) = (Read(table), Before(table, now).Keys.Except(now.Files.Keys));
        var kept = now.Partitions.Where(each => !each.Value.IsEmpty).Select(each => each.Key)
            .Union(all.Keys.Where(id => ChangedSince(id, now)).Except(gone)).ToList();
        _progress[All[table]] = kept.ToDictionary(id => id, id => now.Partitions.GetValueOrDefault(id).Bounds ?? "");
        foreach (var id in all.Keys.Except(kept)) _changedAt.Remove(id);
    }

    private static Dictionary<uint, string> Parse(string list) => list == None ? []
        : list.Split(' ').Select(entry => entry.Split(':')).ToDictionary(parts => Database.IdOf(parts[0]), parts => parts[1]);

    private static string TextOf(Dictionary<uint, string> partitions) => partitions.Count == 0 ? None
        : string.Join(' ', partitions.OrderBy(each => each.Key).Select(each => $"{each.Key}:{each.Value}"));

    private bool ChangedSince(uint partition, TableStorage now) => _changedAt.TryGetValue(partition, out var at) && at >= now.ReadAt;

    private TableStorage? Reviewed(SourceTable table) => _progress[table].Layout?.Edits?.Storage;

    /// <summary>Releases before 1.5.0 stored no list, so any partition may have rows.</summary>
    private Dictionary<uint, string> Read(SourceTable table) =>
        _progress[All[table]] ?? Reviewed(table)?.Files.ToDictionary(each => each.Key, _ => "") ?? [];
}
