namespace ActorBroker.Connect.Running;

/// <summary>The settings that change a row's fields: flatten, pick, mask and rename, applied in this order.</summary>
internal sealed class FieldRules(ConnectorSettings settings)
{
    public const string MaskText = "***";
    private readonly bool[] _matched = new bool[settings.List("mask").Count];

    public bool Flattens { get; } = settings.Flag("flatten");

    public IReadOnlyList<string> Picked { get; } = settings.List("pick");

    public IReadOnlyList<string> Masked { get; } = settings.List("mask");

    public IReadOnlyDictionary<string, string> Renames { get; } = settings.Section("rename");

    public bool IsEmpty => !Flattens && Picked.Count + Masked.Count + Renames.Count == 0;

    /// <summary>Whether the rules were applied to a whole row, so that <see cref="HasMatched"/> means something.</summary>
    public bool HasSeenRow { get; set; }

    public bool IsPicked(string name) => Picked.Count == 0 || Picked.Contains(name);

    /// <summary>Whether flattening can give a member of the field this name.</summary>
    public bool CanBeMember(string name, string field) => Flattens && name.StartsWith($"{field}_", StringComparison.Ordinal);

    /// <summary>Tests whether a field that a record has is masked, and remembers that for <see cref="HasMatched"/>.</summary>
    public bool Match(string name) => IndexOfMask(name) is >= 0 and var at && (_matched[at] = true);

    public bool HasMatched(string entry) => _matched[IndexOfMask(entry)];

    public string Renamed(string name) => Renames.GetValueOrDefault(name, name);

    public void RefuseMaskedKey(Func<string, bool> isInKey)
    {
        if (Masked.FirstOrDefault(isInKey) is not { } name) return;
        throw settings.Wrong("mask", $"names {name}, which is in the records' keys: masked, all would be the same");
    }

    private int IndexOfMask(string name)
    {
        var at = Masked.Count - 1;
        while (at >= 0 && Masked[at] != name) at--;
        return at;
    }
}
