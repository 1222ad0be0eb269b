using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Running;

/// <summary>Why a source cannot publish a table.</summary>
/// <param name="Cause">Says how to test whether the problem lasts. Null if the checks of the database's catalog find it.</param>
/// <param name="Names">The topic of <see cref="Schema"/>.</param>
internal sealed record TableProblem(string Text, string? Cause = null, string[]? Names = null)
{
    public const string Schema = "schema", Lock = "lock";

    /// <summary>By table, the problem that ended a source's last attempt. It is not stored.</summary>
    public static readonly StateFamily<TableProblem?> OfLastAttempt = new("problem ", StateJson.Of<TableProblem>());

    /// <returns>Null if the registry has failed, which is no problem of one table.</returns>
    public static TableProblem? OfRefusal(ConnectorException failure, string topic) => failure.InnerException
        is RegistryException { Error: RegistryError.Incompatible or RegistryError.InvalidSchema or RegistryError.InvalidSubject }
        ? new(failure.Message, Schema, [topic])
        : null;
}

/// <summary>A problem that shows only while a table is being published. The framework discards the batch, and starts the source again
/// from its stored offsets with that knowledge.</summary>
internal sealed class TableProblemException(string table, TableProblem problem) : Exception(problem.Text)
{
    public string Table => table;

    public TableProblem Problem => problem;
}
