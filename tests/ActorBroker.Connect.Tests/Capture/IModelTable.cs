namespace ActorBroker.Connect.Tests.Capture;

/// <summary>The database's side of one run of the model test: a table <c>NAME.t</c>, to which it applies random statements.</summary>
internal interface IModelTable : IAsyncDisposable
{
    /// <summary>The kind of the connector.</summary>
    string Kind { get; }

    /// <summary>The connector's settings that name the database.</summary>
    string[] Settings { get; }

    /// <summary>Creates the schema and the table, with some rows.</summary>
    Task CreateAsync(bool mayLoseKey);

    /// <summary>Runs a random statement in the open transaction.</summary>
    Task StepAsync();

    /// <summary>Runs a random statement that gives the connector no reason for an alarm or a snapshot.</summary>
    Task HarmlessStepAsync();

    Task CommitAsync();

    /// <summary>Ends the connector's sessions.</summary>
    Task DisconnectAsync();

    /// <summary>Leaves the table with a key.</summary>
    Task MakeCapturableAsync();

    /// <summary>Replaces the values that some encodings or Iceberg tables cannot hold.</summary>
    Task ReplaceOddValuesAsync();

    Task<int> CountAsync();

    /// <summary>The columns in which some row has a value.</summary>
    Task<List<string>> FilledColumnsAsync();
}

/// <param name="Name">The name of the schema and of the connector.</param>
/// <param name="Log">Receives the statements that succeeded.</param>
/// <param name="IsHarmless">Whether the run has only harmless statements and faults.</param>
internal sealed record ModelSeed(string Name, Random Random, List<string> Log, bool IsHarmless = false);
