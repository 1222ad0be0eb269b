namespace ActorBroker.Messages.Configuration;

/// <summary>Keys and their assignments in source order. The last value wins, and sections are merged.</summary>
internal sealed class HoconSection
{
    public Dictionary<string, HoconKey> Keys { get; } = [];

    public void Assign(ReadOnlySpan<string> path, HoconAssignment given)
    {
        if (!Keys.TryGetValue(path[0], out var key))
        {
            Keys.Add(path[0], key = new HoconKey());
        }

        if (path.Length > 1)
        {
            var section = new HoconSection();
            section.Assign(path[1..], given);
            given = given with { Parts = [section] };
        }

        if (given.Section is { } added && key.AssignedValues is [.., { Section: { } known }])
        {
            foreach (var (name, more) in added.Keys)
            {
                more.AssignedValues.ForEach(value => known.Assign([name], value));
            }
        }
        else
        {
            key.AssignedValues.Add(given);
        }
    }
}

/// <summary>One key of a section.</summary>
internal sealed class HoconKey
{
    private int? _visibleCount;

    public List<HoconAssignment> AssignedValues { get; } = [];

    /// <summary>How many of <see cref="AssignedValues"/> are visible during resolution: a self-reference sees only earlier
    /// assignments.</summary>
    public int Count { get => _visibleCount ?? AssignedValues.Count; set => _visibleCount = value; }
}

/// <summary>What follows a key, or an item of a list.</summary>
/// <param name="Parts">Each a <see cref="string"/>, a <see cref="HoconSection"/>, a list of <see cref="HoconAssignment"/> or a
/// <see cref="HoconReference"/>.</param>
/// <param name="At">Where it begins in its source.</param>
internal sealed record HoconAssignment(IReadOnlyList<object> Parts, HoconSource Source, int At)
{
    public HoconSection? Section => Parts is [HoconSection section] ? section : null;

    public string Location => Source.LocationOf(At);
}

/// <summary><c>${path}</c>, or <c>${?path}</c>, which may be missing.</summary>
/// <param name="Scope">The section that its file was included in.</param>
internal sealed record HoconReference(string[] Path, bool IsOptional, string[] Scope);
