namespace ActorBroker.Connect.Running;

/// <summary>Holds a connector's records back until each name in <c>mask</c>, <c>pick</c> and <c>filter</c> has matched a field. A
/// misspelled name would otherwise publish what it should hide, or drop what it should keep.</summary>
/// <remarks>A match is stored for the connector's lifetime, so that a rare field, or one that was dropped since, stops nothing. Once all
/// names have matched, no record is looked at.</remarks>
internal sealed class NameCheck
{
    /// <summary>Those whose names are checked.</summary>
    public static readonly string[] Settings = ["mask", "pick", RecordFilter.Setting];

    private const int ListedMax = 40, NameLengthMax = 60;
    private static readonly StateFormat<bool> Found = new(text => text == "found", isFound => isFound ? "found" : null);
    private static readonly StateFamily<bool> Masks = SourceResources.Lasting.Within("mask ", Found),
        Picks = SourceResources.Lasting.Within("pick ", Found), Filters = SourceResources.Lasting.Within("filter ", Found);

    private readonly Rule[] _rules;
    private readonly List<(Rule Rule, string Name)> _open;
    private readonly List<StateEntry<bool>> _unstored = [];
    private bool _hasRows;

    /// <param name="filtered">The paths of the filter that are not optional.</param>
    public NameCheck(FieldRules rules, IEnumerable<string> filtered)
    {
        _rules =
        [
            new("mask", Masks, rules.Masked.Required, StringComparer.OrdinalIgnoreCase,
                field => [field.Name, rules.Flattens ? field.Flat : null]),
            new("pick", Picks, rules.Picked.Required, StringComparer.Ordinal, field => [PickedNameOf(field)]),
            new(RecordFilter.Setting, Filters, [.. filtered], StringComparer.Ordinal, field => [field.Path]),
        ];
        _open = [.. from rule in _rules from name in rule.Names select (rule, name)];

        string? PickedNameOf(RowField field) => !rules.Flattens ? (field.IsTopLevel ? field.Name : null)
            : field.HasMembers && !rules.Masked.Contains(field.Name) && !rules.Masked.Contains(field.Flat ?? "") ? null
            : field.Flat;
    }

    /// <summary>Where the matches are stored. Null outside a run, where nothing is held back.</summary>
    public SourceResources? Resources { get; set; }

    public bool IsOpen => _open.Count > 0;

    /// <summary>Whether the observed records must wait, unless an earlier run or other records have the names.</summary>
    public bool MayHold => _hasRows && IsOpen;

    /// <summary>Why rows with the fields that were seen must wait; null if all names have matched.</summary>
    public string? Problem => !IsOpen ? null : "no record is passed on, because " + string.Join("; and ", _open.GroupBy(each => each.Rule)
        .Select(open => $"the setting {open.Key.Setting} names {string.Join(", ", open.Select(each => each.Name))}, but the fields are "
            + $"{open.Key.ListSeen()}: correct the name, or write {open.First().Name}{FieldList.OptionalMark} if the field may be absent"
            + (open.Key.Matches == Masks ? ", and mask each of those fields that has its values under another name" : "")));

    /// <summary>Takes note of a record that is about to be passed on.</summary>
    public void Observe(RecordFields record)
    {
        _hasRows |= record.HasValues;
        Observe(record.All());
    }

    /// <param name="isHeader">They become headers of an outbox event, which only a mask applies to.</param>
    public void Observe(IEnumerable<RowField> fields, bool isHeader = false)
    {
        foreach (var field in fields.TakeWhile(_ => IsOpen))
        {
            foreach (var rule in _rules.Where(rule => rule.Names.Count > 0 && (!isHeader || rule.Matches == Masks))) Match(rule, field);
        }
    }

    /// <summary>Takes the matches of earlier runs and other tasks.</summary>
    public void Recall(StateView state)
    {
        _open.RemoveAll(each => state[each.Rule.Matches[each.Name]]);
        _unstored.RemoveAll(entry => state[entry]);
    }

    /// <summary>Stores the matches in a database source's state, and forgets those of names that the settings no longer have.</summary>
    public void StoreIn(StateEditor state)
    {
        foreach (var rule in _rules) state.Retain(rule.Matches, rule.Names);
        foreach (var entry in _unstored) state[entry] = true;
        _unstored.Clear();
    }

    /// <summary>Call it before the observed records leave.</summary>
    /// <param name="offsets">Also gets the matches. Null unless the source keeps its lasting entries there.</param>
    /// <exception cref="ConnectorException">They have values, and a name has not matched.</exception>
    public async ValueTask RequireAsync(StateChanges? offsets, CancellationToken ct)
    {
        var mayHold = MayHold;
        _hasRows = false;
        if (Resources is null || (!mayHold && _unstored.Count == 0)) return;
        foreach (var entry in _unstored.Where(_ => offsets is not null)) offsets![entry] = true;
        Recall(Resources.LastingIn(await Resources.ReadAllAsync(ct)));
        StateChanges matches = [];
        foreach (var entry in _unstored) matches[entry] = true;
        await Resources.CopyLastingAsync(matches, ct);
        _unstored.Clear();
        if (mayHold && Problem is { } problem) throw new ConnectorException(problem);
    }

    private void Match(Rule rule, RowField field)
    {
        foreach (var name in rule.NamesOf(field).OfType<string>())
        {
            if (rule.Seen.Count <= ListedMax && name != RowChange.UnchangedField && !rule.Seen.Contains(name)) rule.Seen.Add(name);
            if (_open.FindIndex(each => each.Rule == rule && rule.Comparer.Equals(each.Name, name)) is not (>= 0 and var at)) continue;
            _unstored.Add(rule.Matches[_open[at].Name]);
            _open.RemoveAt(at);
        }
    }

    /// <param name="NamesOf">The names by which the setting reaches a field; null for none.</param>
    private sealed record Rule(
        string Setting, StateFamily<bool> Matches, IReadOnlyList<string> Names, StringComparer Comparer, Func<RowField, string?[]> NamesOf)
    {
        public List<string> Seen { get; } = [];

        public string ListSeen() => Seen is [] ? "none"
            : string.Join(", ", Seen.Take(ListedMax).Select(name => MessageFormat.Shorten(name, NameLengthMax)))
                + (Seen.Count > ListedMax ? " and more" : "");
    }
}
