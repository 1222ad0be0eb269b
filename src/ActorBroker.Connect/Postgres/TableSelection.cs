using ActorBroker.Connect.Capture;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>Resolves the names and patterns of the settings to tables, without their columns.</summary>
internal sealed class TableSelection(Database database, SourceSettings settings)
{
    private const string TablesSql = """
        SELECT c.oid, nspname, relname, relkind FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p')
        """;

    public async Task<SourceTable[]> FindAsync(string name, CancellationToken ct)
    {
        if (new TablePattern(name) is { HasWildcard: true } pattern)
        {
            // The changes of a partition arrive as those of its root.
            var all = await database.QueryAsync(
                $"{TablesSql} AND NOT relispartition AND nspname !~ '^(pg_|information_schema$)' ORDER BY 2, 3", ct);
            return [.. all
                .Where(row => pattern.Matches(row[1]!, row[2]!) && !settings.ExcludedPatterns.Any(each => each.Matches(row[1]!, row[2]!)))
                .Select(row => TableOf(row) with { IsMatched = true })];
        }

        try
        {
            return [.. (await database.QueryAsync($"{TablesSql} AND c.oid = to_regclass($1)", ct, name)).Select(TableOf)];
        }
        catch (PostgresException wrong) when (wrong.SqlState is PostgresErrorCodes.InvalidName or PostgresErrorCodes.SyntaxError
            or PostgresErrorCodes.FeatureNotSupported or PostgresErrorCodes.UntranslatableCharacter)
        {
            return [];
        }
    }

    /// <returns>The tables, and the names and patterns that select none.</returns>
    public async Task<(SourceTable[] Tables, List<string> Missing)> FindAllAsync(CancellationToken ct)
    {
        List<SourceTable> tables = [];
        List<string> missing = [];
        foreach (var name in settings.Tables.Prepend(settings.Outbox).OfType<string>())
        {
            var found = await FindAsync(name, ct);
            if (found is []) missing.Add(name);
            tables.AddRange(found.Select(table => table with { IsOutbox = name == settings.Outbox }));
        }

        return ([.. tables.OrderBy(table => (!table.IsOutbox, table.IsMatched)).DistinctBy(table => table.Id)], missing);
    }

    /// <summary>Finds the present names of tables, whether they are selected or not.</summary>
    public async Task<Dictionary<uint, string>> NamesAsync(IEnumerable<uint> ids, CancellationToken ct) =>
        (await database.QueryAsync($"{TablesSql} AND c.oid = ANY ($1::oid[])", ct, $"{{{string.Join(',', ids)}}}"))
            .Select(TableOf).ToDictionary(table => table.Id, table => $"{table}");

    private static SourceTable TableOf(string?[] row) => new(Database.IdOf(row[0]), row[1]!, row[2]!, IsPartitioned: row[3] == "p");
}
