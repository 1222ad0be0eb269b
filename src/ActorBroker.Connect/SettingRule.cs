namespace ActorBroker.Connect;

/// <summary>What one read of a connector's setting accepts.</summary>
/// <param name="Default">A text, a flag, a count as <see cref="int"/>, a size as <see cref="long"/>, or a duration.</param>
internal sealed record SettingRule(string Name, object? Default = null)
{
    public bool IsRequired { get; init; }

    public bool IsList { get; init; }

    public IReadOnlyList<string> Choices { get; init; } = [];

    public (IComparable Min, IComparable Max)? Range { get; init; }
}
