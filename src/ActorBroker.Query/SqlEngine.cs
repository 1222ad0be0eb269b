using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli;
using ActorBroker.Cli.Output;
using DuckDB.NET.Data;

namespace ActorBroker.Query;

/// <summary>An in-memory DuckDB database that never downloads or loads an extension.</summary>
internal sealed class SqlEngine : IDisposable
{
    /// <summary>DuckDB allows expressions 1,000 deep, and each takes a few levels of JSON.</summary>
    public static readonly JsonDocumentOptions DeepTree = new() { MaxDepth = 8000 };

    private readonly DuckDBConnection _connection =
        new("Data Source=:memory:;autoinstall_known_extensions=false;autoload_known_extensions=false");

    private readonly CancellationToken _ct;

    /// <param name="spillFolder">For intermediate results that do not fit into memory.</param>
    public SqlEngine(string spillFolder, CancellationToken ct)
    {
        _ct = ct;
        _connection.Open();
        Execute($"SET temp_directory = {Literal(spillFolder)}; SET TimeZone = 'UTC'; SET lock_configuration = true");
    }

    public static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    public static string Identifier(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>One line, without the excerpt of the statement, which would show the SQL that is wrapped around the user's.</summary>
    public static string MessageOf(Exception failure) =>
        TextTable.Printable(failure.Message.Split("\nLINE ")[0].Trim().ReplaceLineEndings(" "));

    /// <summary>Whether a statement failed because a table of this name, its schema or its database is unknown.</summary>
    public static bool IsNotFoundError(DuckDBException failure, string[] name) =>
        ((string[])[$"Table with name {name[^1]}", $"Table with name \"{string.Join('.', name)}\"", $"Catalog \"{name[0]}\""])
        .Any(subject => failure.Message.Contains($"{subject} does not exist", StringComparison.Ordinal));

    /// <summary>The names of the tables in a statement, each split at its unquoted dots.</summary>
    /// <exception cref="CliException">It is not one valid SELECT statement.</exception>
    public List<string[]> TablesIn(string sql)
    {
        var tree = JsonNode.Parse(Read($"SELECT json_serialize_sql({Literal(sql)})::VARCHAR").Last()[0]!, documentOptions: DeepTree)!;
        if ((string?)tree["error_type"] == "parser") throw new CliException(TextTable.Printable($"{tree["error_message"]}"));
        if (tree["statements"] is not JsonArray { Count: 1 }) throw new UsageException("a query must be one SELECT, DESCRIBE or SUMMARIZE");

        List<string[]> names = [];
        for (var open = new Stack<JsonNode?>([tree]); open.TryPop(out var node);)
        {
            if (node is JsonObject && node["type"] is JsonValue type && type.ToString() == "BASE_TABLE")
            {
                string[] parts = [$"{node["catalog_name"]}", $"{node["schema_name"]}", $"{node["table_name"]}"];
                names.Add(Array.FindAll(parts, part => part.Length > 0));
            }

            foreach (var child in node as JsonArray ?? (node as JsonObject)?.Select(member => member.Value) ?? []) open.Push(child);
        }

        return names;
    }

    /// <summary>Creates the database and schema too, so that a topic such as shop.public.orders needs no quotes.</summary>
    public void CreateViews(IEnumerable<string[]> names, string select)
    {
        foreach (var name in names.DistinctBy(Qualified, StringComparer.OrdinalIgnoreCase))
        {
            if (name.Length > 2) Execute($"ATTACH IF NOT EXISTS ':memory:' AS {Identifier(name[0])}");
            if (name.Length > 1) Execute($"CREATE SCHEMA IF NOT EXISTS {Qualified(name[..^1])}");
            Execute($"CREATE VIEW {Qualified(name)} AS {select}");
        }

        static string Qualified(string[] name) => string.Join('.', name.Select(Identifier));
    }

    /// <summary>Runs a statement whose columns are all text. The first row has their names.</summary>
    public IEnumerable<string?[]> Read(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        using var interrupt = _ct.Register(command.Cancel);
        using var reader = command.ExecuteReader();
        yield return [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetName)];
        while (reader.Read())
        {
            _ct.ThrowIfCancellationRequested();
            yield return [.. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : reader.GetString(i))];
        }
    }

    public void Execute(string sql)
    {
        using var command = _connection.CreateCommand();
        command.CommandText = sql;
        using var interrupt = _ct.Register(command.Cancel);
        _ct.ThrowIfCancellationRequested();
        command.ExecuteNonQuery();
    }

    public void Dispose() => _connection.Dispose();
}
