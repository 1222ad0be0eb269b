namespace ActorBroker.Connect.Capture;

/// <summary>How a generated column that the database's changes lack is computed from other columns.</summary>
/// <param name="Sql">The expression, cast to the column's type.</param>
/// <param name="Casts">By number, each column that it reads, with its name in the expression and the cast from text to its type.</param>
internal sealed record Generation(string Sql, IReadOnlyDictionary<int, (string Name, string Cast)> Casts)
{
    public IEnumerable<int> Inputs => Casts.Keys;
}
