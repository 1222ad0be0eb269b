using System.Text.Json;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Follows each table that has passed the <see cref="HiddenColumns"/>, also out of the selection and through a reset.</summary>
/// <remarks>Once statements may have been missed, a table is lost unless its name still has the same stamp.</remarks>
/// <param name="hasIds">Whether the database has lasting table IDs. Otherwise the source reports the statements of its log.</param>
internal sealed class KnownTables(string offsetsId, SourceProgress progress, bool hasIds)
{
    /// <summary>Begins the part of a stamp that depends only on the table's column names. Stored stamps can lack it.</summary>
    public const char ColumnsMark = '|';
    private const string NoTable = "none", ChangeMark = " to ";

    /// <summary>By name. A single table is stored without the array.</summary>
    private static readonly StateFamily<KnownTable[]> Stored = SourceResources.Lasting.Within<KnownTable[]>("columns ", new(
        text => JsonSerializer.Deserialize<KnownTable[]>(text is ['[', ..] ? text : $"[{text}]", JsonText.Options)!,
        tables => tables is [] ? null : JsonSerializer.Serialize<object>(tables is [var only] ? only : tables, JsonText.Options)));

    private readonly List<KnownTable> _all =
        [.. progress.KeysOf(Stored).SelectMany(name => progress[Stored[name]].Select(each => each with { Name = name }))];

    public IReadOnlyList<KnownTable> All => _all;

    public IEnumerable<string> Names => _all.Select(each => each.Name).Distinct();

    /// <summary>By table name, a text from the catalog that changes whenever columns may have exchanged their numbers.</summary>
    public Dictionary<string, string?> Stamps { get; } = [];

    /// <summary>The tables with a new stamp that no statement has explained so far.</summary>
    public IEnumerable<string> Changed => _all
        .Where(each => IsFollowed(each) && !StampOf(each.Name).EndsWith(each.Expected, StringComparison.Ordinal)).Select(each => each.Name);

    public string StampOf(string name) => Stamps.GetValueOrDefault(name) ?? NoTable;

    public bool IsLost(KnownTable table) => table.Stretch != offsetsId && !HasSameStamp(table);

    public bool IsUnchanged(string name) => _all.Exists(each => each.Name == name && IsFollowed(each) && each.Expected == StampOf(name));

    /// <summary>Finds the known table that a table provably is. The stream can have rows with the ID of a dropped one.</summary>
    public KnownTable? Identify(SourceTable table) => _all
        .Where(each => (hasIds ? each.Table == table.Id : each.Name == table.ToString() && !each.IsGone) && !IsLost(each))
        .MinBy(each => each.IsGone);

    /// <summary>Replaces what is known about a table and the earlier ones of its name. A lost table stays: it can be anywhere.</summary>
    public void Store(SourceTable table, uint id, KnownColumn[] columns, bool isPlain)
    {
        var before = Identify(table);
        var name = before?.Name ?? $"{table}";
        var stamp = before is not null && HasSameStamp(before) ? before.Stamp : null;
        var expected = before?.Expected ?? Stamps.GetValueOrDefault(name) ?? "";
        _all.RemoveAll(each => each.Name == name && !IsLost(each) && (each == before || each.IsGone || !hasIds));
        Add(new(id, offsetsId, columns, stamp) { Name = name, IsPlain = isPlain, Expected = expected });
    }

    /// <summary>Records the columns that a name once had.</summary>
    public void AddGone(string name, KnownColumn[] columns) => Add(new(0, offsetsId, columns) { Name = name, IsGone = true });

    /// <summary>Follows the tables by their IDs, which are also their stamps.</summary>
    /// <param name="names">Of all known tables that exist, whether they are selected or not.</param>
    public void Locate(IReadOnlyDictionary<uint, string> names)
    {
        Stamps.Clear();
        foreach (var (id, name) in names) Stamps[name] = $"{id}";
        Prove(_ => true);
        Move(each => IsFollowed(each) ? names.GetValueOrDefault(each.Table) : each.Name);
    }

    /// <param name="to">Null if it is dropped.</param>
    public void Rename(string from, string? to)
    {
        Update(each => each.Name == from || each.Name == to, each => each with { Stamp = null, Expected = "" });

        // After a gap, the statement may be about another table.
        Move(each => each.Name == from && each.Stretch == offsetsId ? to : each.Name);
    }

    /// <param name="edits">The columns that a statement names, each with its new name, or with null if it is dropped.</param>
    public void Follow(string name, IReadOnlyDictionary<string, string?> edits) => Update(each => each.Name == name, each => each with
    {
        Columns = Array.ConvertAll(each.Columns, old =>
            edits.TryGetValue(old.LatestName ?? "", out var to) ? old with { LatestName = to, IsInPlace = false } : old),
        Stamp = null,
        Expected = "",
    });

    /// <summary>Records a statement that can renew a table's stamp.</summary>
    public void Touch(string name) => Update(each => each.Name == name, each => each with { Expected = "" });

    /// <summary>Records that all stamps may be new without a statement, though not their column names.</summary>
    public void TouchAll() =>
        Update(_ => true, each => each with { Expected = each.Expected[Math.Max(0, each.Expected.LastIndexOf(ColumnsMark))..] });

    /// <summary>Records that the log may lack statements about some tables.</summary>
    /// <param name="gap">Tells this gap from others.</param>
    public void Miss(Func<string, bool> isAffected, string gap) =>
        Update(each => each.Stretch == offsetsId && isAffected(each.Name), each => each with { Stretch = gap });

    /// <summary>Expects the present stamps from now on.</summary>
    /// <param name="unlogged">The <see cref="Changed"/> tables about which the unread part of the log has no statement either.</param>
    public void Observe(List<string> unlogged)
    {
        Update(
            each => IsFollowed(each) && unlogged.Contains(each.Name),
            each => each with { Stretch = $"unlogged {each.Expected}{ChangeMark}{StampOf(each.Name)}" });
        Update(each => !each.IsGone, each => each with { Expected = StampOf(each.Name) });
    }

    /// <summary>Follows a table again if the change that it was lost by has turned out to be harmless.</summary>
    /// <param name="isHarmless">Takes the stamps before and after that change.</param>
    public void Explain(string name, Func<string, string, bool> isHarmless) => Update(each => each.Name == name, each =>
        each.Stretch.Split(ChangeMark) is [var before, var after] && after == StampOf(name) && isHarmless(before, after)
            ? each with { Stretch = offsetsId, Expected = after }
            : each);

    /// <summary>Stores the present stamps as evidence for a later gap.</summary>
    /// <param name="isRead">Whether the log is read up to where a table got its stamp.</param>
    public void Prove(Func<string, bool> isRead) => Update(
        each => !each.IsGone && !IsLost(each) && isRead(each.Name),
        each => each with { Stretch = offsetsId, Stamp = hasIds ? null : Stamps.GetValueOrDefault(each.Name) });

    /// <summary>Takes a lost table for the one that has its name now, or else for dropped.</summary>
    public void Accept(KnownTable lost) => Update(each => each == lost, each => each with
    {
        Table = 0,
        Stretch = offsetsId,
        Columns = Array.ConvertAll(each.Columns, old => old with { IsInPlace = false }),
        Stamp = null,
        Expected = StampOf(each.Name),
        IsGone = each.IsGone || hasIds || StampOf(each.Name) == NoTable,
    });

    public void Clear() => Update(_ => true, _ => null);

    private bool IsFollowed(KnownTable table) => table.Stretch == offsetsId && !table.IsGone;

    private bool HasSameStamp(KnownTable table) =>
        $"{StampOf(table.Name)}{ColumnsMark}".StartsWith($"{table.Stamp ?? $"{table.Table}"}{ColumnsMark}", StringComparison.Ordinal);

    /// <summary>Hidden columns also stay at the name under which they passed, for the table that may take it.</summary>
    private void Move(Func<KnownTable, string?> newNameOf)
    {
        foreach (var (table, to) in _all.Select(each => (Table: each, To: newNameOf(each))).ToList())
        {
            if (to == table.Name) continue;
            var stays = !table.IsPlain && (table.From is null || (hasIds && to is null));
            Update(each => each == table, each => stays ? each with { Table = to is null ? each.Table : 0, IsGone = true } : null);
            if (to is not null) Add(table with { Name = to, From = table.From ?? table.Name });
        }
    }

    private void Update(Predicate<KnownTable> isWanted, Func<KnownTable, KnownTable?> change)
    {
        foreach (var before in _all.FindAll(isWanted))
        {
            var after = change(before);
            if (after == before) continue;
            if (after is null) _all.Remove(before);
            else _all[_all.IndexOf(before)] = after;
            Save(before.Name);
        }
    }

    private void Add(KnownTable table)
    {
        _all.Insert(0, table);
        Save(table.Name);
    }

    private void Save(string name) => progress[Stored[name]] = [.. _all.Where(each => each.Name == name)];
}
