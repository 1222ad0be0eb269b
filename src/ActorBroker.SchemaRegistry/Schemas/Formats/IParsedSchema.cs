namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>A valid schema with its resolved references. Parsing does no file or network I/O.</summary>
internal interface IParsedSchema
{
    /// <summary>A normalized form, equal for schemas that differ only in formatting. Stored fingerprints are derived from it.</summary>
    string Canonical { get; }

    /// <summary>Violations of the format's specification that parsing tolerates, because stored schemas may have them.</summary>
    IEnumerable<string> Flaws => [];

    /// <param name="writer">The writer's schema, of the same schema type.</param>
    /// <returns>Null if a reader with this schema can read all data of the writer's schema; otherwise the reason.</returns>
    string? FindProblemReading(IParsedSchema writer, ComparisonBudget effort);
}

/// <summary>A referenced schema, with the name under which it is imported.</summary>
internal sealed record Import(string Name, string Schema);

/// <summary>Bounds the work of a comparison, because references let small schemas expand without limit.</summary>
internal sealed class ComparisonBudget(CancellationToken ct)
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
            throw RegistryException.InvalidSchema(
                $"comparing it takes more than {StepsMax} steps, or leads deeper than {DepthMax}. Simplify it, or set the subject's level "
                    + "to NONE.");
        }
    }
}
