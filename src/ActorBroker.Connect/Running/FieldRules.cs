namespace ActorBroker.Connect.Running;

/// <summary>The settings that change a row's fields: flatten, pick, mask and rename, applied in this order.</summary>
internal sealed class FieldRules(ConnectorSettings settings)
{
    public const string MaskText = "***";

    public bool Flattens { get; } = settings.Flag("flatten");

    public IReadOnlyList<string> Picked { get; } = settings.List("pick");

    public IReadOnlyList<string> Masked { get; } = settings.List("mask");

    public IReadOnlyDictionary<string, string> Renames { get; } = settings.Section("rename");

    public bool IsEmpty => !Flattens && Picked.Count + Masked.Count + Renames.Count == 0;

    public bool IsPicked(string name) => Picked.Count == 0 || Picked.Contains(name);

    public string Renamed(string name) => Renames.GetValueOrDefault(name, name);

    public void RefuseMaskedKey(Func<string, bool> isInKey)
    {
        if (Masked.FirstOrDefault(isInKey) is not { } name) return;
        throw settings.Wrong("mask", $"names {name}, which is in the records' keys: masked, all would be the same");
    }
}
