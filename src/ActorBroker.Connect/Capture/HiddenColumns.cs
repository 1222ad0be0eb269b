using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Keeps a column that <c>mask</c> or <c>pick</c> hides from being published under another name.</summary>
/// <remarks>A table that the <see cref="KnownTables"/> identify must hide what it hid before. Any other table could be one that is lost,
/// so it waits for the user's confirmation while a lost table has hidden columns.</remarks>
internal sealed class HiddenColumns(
    FieldRules rules, CaptureSettings settings, SourceProgress progress, KnownTables known, MaskEntries masks)
{
    private const int ListedMax = 10;
    private IReadOnlyList<SourceTable> _selected = [];

    public bool IsActive => rules.Masked.Count + rules.Picked.Count > 0;

    private List<KnownTable> Lost => [.. known.All.Where(known.IsLost).OrderBy(each => each.Name, StringComparer.Ordinal)];

    /// <summary>Applies changed settings to the known tables, and adds those that are new or were captured without such rules.</summary>
    public void Begin(IReadOnlyList<SourceTable> tables, Func<SourceTable, PublishedColumns?> historyOf)
    {
        _selected = tables;
        if (!IsActive) known.Clear();
        AcceptLost();
        foreach (var table in tables.Where(_ => IsActive))
        {
            if (known.Identify(table) is { } before) ApplySettings(before, table);
            else if (!known.All.Any(each => each.Name == table.ToString())) Adopt(table, historyOf(table));
        }
    }

    /// <summary>Call it before rows with these columns are published.</summary>
    /// <exception cref="TableProblemException">They would reveal a hidden column.</exception>
    public void Check(SourceTable table)
    {
        if (!IsActive) return;
        AcceptLost();
        if (ProblemWith(table) is { } problem) throw new TableProblemException($"{table}", new(problem));
        Store(table, table.Id, ColumnsOf(table, isInPlace: true));
    }

    public string? ProblemWith(SourceTable table)
    {
        if (!IsActive) return null;
        if (masks.ProblemWith(table) is { } inexact) return inexact;
        if (known.Identify(table) is { } before) return Compare(before, table);
        List<string> lost =
        [
            .. from each in Lost
            where !each.IsGone || each.Name == table.ToString()
            from old in each.Columns
            where table.Columns.Any(now => Reveals(old, table, now))
            select $"{each.From ?? each.Name}.{old.Name}",
        ];
        return lost is []
            ? known.All.Where(each => each.Name == table.ToString()).Select(each => Compare(each, table))
                .FirstOrDefault(problem => problem is not null)
            : $"{table} may have been altered or renamed by statements that the connector has not seen, so it may have the values of "
                + $"{string.Join(", ", lost.Take(ListedMax))}{(lost.Count > ListedMax ? " and other hidden columns" : "")}: find the "
                + $"columns that have them now, in any table, hide those with mask or pick, and add {CodeOf(Lost)} to the setting "
                + "checked-columns";
    }

    private void AcceptLost()
    {
        if (Lost is not [_, ..] lost) return;
        var living = lost.FindAll(each => !each.IsGone);
        if (settings.CheckedColumns.Contains(CodeOf(lost))) lost.ForEach(known.Accept);
        else if (!living.Exists(each => each.Columns.Any(Hides))) living.ForEach(known.Accept);
    }

    /// <summary>It holds for no later gap or alteration. It depends neither on the settings, which the user changes along with it, nor on
    /// the new offsets, as a refused reset is undone.</summary>
    private string CodeOf(List<KnownTable> lost) => Convert.ToHexStringLower(XxHash32.Hash(Encoding.UTF8.GetBytes(string.Join(' ',
        from each in lost.Exists(each => each is { IsPlain: false, IsGone: false }) ? lost.Where(each => !each.IsPlain) : lost
        select $"{each.Name} {each.Table} {each.Stretch} {known.StampOf(each.Name)}"))));

    /// <summary>While no column has a new name, only the user can have changed what is hidden.</summary>
    private void ApplySettings(KnownTable before, SourceTable table)
    {
        var isSame = table.Id != 0 && before.Table == table.Id
            && before.Columns.Select(old => (old.Number, old.Name)).SequenceEqual(table.Columns.Select(now => (now.Number, now.Name)));
        if (!isSame) return;
        var columns = before.Columns.Zip(table.Columns, (old, now) => old with { IsExcluded = rules.IsExcluded(table, now) }).ToArray();
        if (before.IsPlain == columns.Any(Hides) || !columns.SequenceEqual(before.Columns)) Store(table, table.Id, columns);
    }

    /// <summary>Begins with the columns that were last published under the table's name, if there are any.</summary>
    private void Adopt(SourceTable table, PublishedColumns? published)
    {
        var at = progress[table];
        var columns = at.Shape.Length == 0 || at.Shape == table.Shape ? null
            : published?.Columns.Select(old => new KnownColumn(old.Name, old.Number, old.Name)).ToArray()
                ?? [.. at.ColumnNames().Select(name => new KnownColumn(name, 0, name))];
        if (table.Id != 0 && at.Id == table.Id)
        {
            Store(table, columns is null ? table.Id : published?.Table ?? 0, columns ?? ColumnsOf(table, isInPlace: false));
        }
        else if (columns?.Any(Hides) == true)
        {
            known.AddGone($"{table}", columns);
        }
        else if (table.Id != 0 && ProblemWith(table) is null)
        {
            Store(table, table.Id, ColumnsOf(table, isInPlace: false));
        }
    }

    private string? Compare(KnownTable before, SourceTable table)
    {
        var hasNumbers = table.Id != 0 && before.Table == table.Id;
        var pairs = Array.ConvertAll(before.Columns, old =>
            (Old: old, Now: Array.Find(table.Columns, now => hasNumbers ? now.Number == old.Number : now.Name == old.LatestName)));

        // Columns that have changed places without a statement may have exchanged their names.
        var unmoved = Array.FindAll(pairs, pair => !before.IsGone && pair is { Old.IsInPlace: true, Now: not null });
        var byPlace = unmoved.Select(pair => pair.Old).Zip(unmoved.Select(pair => pair.Now).OrderBy(now => table.IndexOf(now!.Name)));
        foreach (var (old, now) in pairs.Concat(byPlace))
        {
            if (now is not null && Reveals(old, table, now)) return Describe(table, [old], [now]);
        }

        // Any new column can have the values of a masked one that is gone.
        KnownColumn[] gone = [.. pairs.Where(pair => pair.Now is null).Select(pair => pair.Old)
            .Where(old => IsMasked(old.Name) && table.IndexOf(old.Name) < 0)];
        SourceColumn[] added = [.. table.Columns.Except(pairs.Select(pair => pair.Now).OfType<SourceColumn>())
            .ExceptBy(before.Columns.Select(old => old.Name), now => now.Name)];
        return added.Count(now => IsHidden(table, now)) < Math.Min(gone.Length, added.Length) ? Describe(table, gone, added) : null;
    }

    /// <summary>The settings apply to all tables, so the remedy must neither reveal another's column nor leave its copy stale.</summary>
    private string Describe(SourceTable table, KnownColumn[] lost, SourceColumn[] found)
    {
        var (from, to) = (string.Join(", ", lost.Select(old => old.Name)), string.Join(", ", found.Select(now => now.Name)));
        var (kind, hide, harmless, publish) = lost[0].IsExcluded && !IsMasked(lost[0].Name)
            ? ("excluded", $"take {to} out of the setting pick", $"the values of {from} may be published", "add it there")
            : ("masked", $"add {to} to the setting mask", table.IndexOf(from) < 0 ? $"{from} was dropped" : "they may be published",
                "take it out there");
        var other = _selected.FirstOrDefault(each => $"{each}" != $"{table}" && lost.Any(old => each.IndexOf(old.Name) >= 0));
        var change = table.IndexOf(from) < 0 ? $"column {from}, and has {to} now" : $"values of {from} to the column {to} by a rename";
        return $"{table} has lost the {kind} {change}: {hide}, and run `connect snapshot` for each table with "
            + $"{to}; if {harmless}, "
            + (other is null ? $"{publish} instead" : $"undo that afterwards and repeat the snapshots ({other} must still hide {from})");
    }

    private bool Reveals(KnownColumn old, SourceTable table, SourceColumn now) => !IsHidden(table, now)
        && (IsMasked(old.Name) || (old.IsExcluded && !rules.IsPicked(old.Name))
            || (rules.IsFlattened(now) && MaskedMembersOf(old.Name).Except(MaskedMembersOf(now.Name)).Any()));

    private bool IsHidden(SourceTable table, SourceColumn column) => IsMasked(column.Name) || rules.IsExcluded(table, column);

    private bool Hides(KnownColumn column) => column.IsExcluded || IsMasked(column.Name) || MaskedMembersOf(column.Name).Any();

    private bool IsMasked(string name) => rules.Masked.Contains(name);

    private IEnumerable<string> MaskedMembersOf(string column) =>
        rules.Masked.Where(name => rules.CanBeMember(name, column)).Select(name => name[column.Length..].ToUpperInvariant());

    private KnownColumn[] ColumnsOf(SourceTable table, bool isInPlace) =>
        Array.ConvertAll(table.Columns, now => new KnownColumn(now.Name, now.Number, now.Name, rules.IsExcluded(table, now), isInPlace));

    private void Store(SourceTable table, uint id, KnownColumn[] columns) => known.Store(table, id, columns, isPlain: !columns.Any(Hides));
}
