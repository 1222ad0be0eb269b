using System.Text.Json.Nodes;

namespace ActorBroker.Connect.Sql;

/// <summary>What differs between the databases that rows are written to. One connection.</summary>
internal interface ISqlTarget : IAsyncDisposable
{
    /// <summary>Runs a statement that all of them understand, with arguments <c>$1</c> and on; results are text.</summary>
    Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments);

    /// <summary>Begins a transaction beside which no other run of this connector has one.</summary>
    Task BeginAsync(CancellationToken ct);

    /// <summary>The columns of the primary key; null: there is no such table.</summary>
    Task<string[]?> KeyOfAsync(string table, CancellationToken ct);

    Task CreateAsync(string table, IReadOnlyDictionary<string, FieldType> key, CancellationToken ct);

    /// <summary>Adds the columns that are missing, and widens those that are too narrow.</summary>
    Task WidenAsync(string table, IReadOnlyDictionary<string, FieldType> columns, CancellationToken ct);

    Task DeleteAsync(string table, string[] key, IReadOnlyList<JsonObject> keys, CancellationToken ct);

    /// <param name="rows">All with the same fields, each with another key. Other columns stay as they are.</param>
    Task UpsertAsync(string table, string[] key, IReadOnlyList<Dictionary<string, JsonNode?>> rows, CancellationToken ct);

    /// <summary>Whether it was a row's fault, and not the database's.</summary>
    bool IsRefusal(Exception failure);
}
