namespace ActorBroker.Connect.Running;

/// <summary>The settings that change a row's fields: flatten, pick, mask and rename, applied in this order.</summary>
internal sealed class FieldRules(ConnectorSettings settings)
{
    public const string MaskText = "***";

    public bool Flattens { get; } = settings.Flag("flatten");

    public FieldList Picked { get; } = FieldList.Picked(settings);

    /// <summary>They hide a field at any depth, and one that flattening gives such a name.</summary>
    public FieldList Masked { get; } = FieldList.Masked(settings);

    public IReadOnlyDictionary<string, string> Renames { get; } = settings.Section("rename");

    public bool Hides => Picked.Count + Masked.Count > 0;

    public bool IsEmpty => !Flattens && !Hides && Renames.Count == 0;

    public bool IsPicked(string name) => Picked.Count == 0 || Picked.Contains(name);

    /// <summary>Whether flattening can give a member of the field this name.</summary>
    public bool CanBeMember(string name, string field) => Flattens && name.StartsWith($"{field}_", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the field with this dotted path is masked, or is part of one that is.</summary>
    public bool MasksPath(string path)
    {
        var steps = path.Split('.');
        return Masked.Contains(path) || steps.Any(Masked.Contains)
            || (Flattens && Enumerable.Range(1, steps.Length).Any(count => Masked.Contains(string.Join('_', steps[..count]))));
    }

    public string Renamed(string name) => Renames.GetValueOrDefault(name, name);

    /// <param name="masked">A masked field of a key; null if it has none.</param>
    public void RefuseMaskedKey(string? masked)
    {
        if (masked is null) return;
        throw settings.Wrong("mask", $"names {masked}, which is in the records' keys: masked, all would be the same");
    }
}
