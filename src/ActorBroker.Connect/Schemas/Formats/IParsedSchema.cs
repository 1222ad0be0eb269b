namespace ActorBroker.Connect.Schemas.Formats;

/// <summary>A valid schema with all that it refers to. Parsing reads no file and asks no server.</summary>
internal interface IParsedSchema
{
    /// <summary>The same for schemas that differ only in how they are written. Stored fingerprints are made of it.</summary>
    string Canonical { get; }

    /// <param name="writer">Of the same type.</param>
    /// <returns>Null: a reader with this schema can read all that the other one writes.</returns>
    string? FindProblemReading(IParsedSchema writer, Effort effort);
}

/// <summary>A schema that another one refers to by this name.</summary>
internal sealed record Import(string Name, string Schema);

/// <summary>Bounds a comparison: references let small schemas stand for endless ones.</summary>
internal sealed class Effort(CancellationToken ct)
{
    private const int StepsMax = 1_000_000;
    private const int DepthMax = 300;
    private int _steps;

    public void Spend(int steps = 1, int depth = 0)
    {
        ct.ThrowIfCancellationRequested();
        _steps += steps;
        if (_steps > StepsMax || depth > DepthMax)
        {
            throw RegistryException.InvalidSchema($"comparing it takes more than {StepsMax} steps, or leads deeper than {DepthMax}. Simplify it, or set the subject's level to NONE.");
        }
    }
}
