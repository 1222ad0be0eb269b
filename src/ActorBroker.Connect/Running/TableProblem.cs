using System.Text.Json;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Running;

/// <summary>Why a source cannot publish a table.</summary>
/// <param name="Cause">Says how to test whether the problem lasts. Null if the checks of the database's catalog find it.</param>
/// <param name="Names">The topic of <see cref="Schema"/>.</param>
internal sealed record TableProblem(string Text, string? Cause = null, string[]? Names = null)
{
    public const string Schema = "schema", Lock = "lock";

    /// <summary>With a table, names the entry among its offsets in which a source finds the problem that ended its last attempt. It is
    /// not stored.</summary>
    public const string Prefix = "problem ";

    public static TableProblem? Parse(string? text) =>
        text is null ? null : JsonSerializer.Deserialize<TableProblem>(text, JsonText.Options);

    /// <returns>Null if the registry has failed, which is no problem of one table.</returns>
    public static TableProblem? OfRefusal(ConnectorException failure, string topic) => failure.InnerException
        is RegistryException { Error: RegistryError.Incompatible or RegistryError.InvalidSchema or RegistryError.InvalidSubject }
        ? new(failure.Message, Schema, [topic])
        : null;

    public override string ToString() => JsonSerializer.Serialize(this, JsonText.Options);
}

/// <summary>A problem that shows only while a table is being published. The framework discards the batch, and starts the source again
/// from its stored offsets with that knowledge.</summary>
internal sealed class TableProblemException(string table, TableProblem problem) : Exception(problem.Text)
{
    public string Table => table;

    public TableProblem Problem => problem;
}
