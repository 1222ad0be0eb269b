namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>One seed's tables <c>t</c> and <c>u</c>, and the copies that their user creates for the sink.</summary>
/// <remarks>It keeps no state of the tables, because a restore would make that wrong.</remarks>
internal interface ICopiedTables
{
    /// <summary>A text that only rows of rolled-back transactions have.</summary>
    const string RolledBack = "rolled back";

    /// <summary>The settings that name the current source server and the tables.</summary>
    string[] SourceSettings { get; }

    string[] SinkSettings { get; }

    /// <summary>Whether the manual promises an equal copy in an encoding.</summary>
    bool Allows(string encoding);

    /// <summary>Creates the tables at both ends.</summary>
    Task CreateAsync();

    /// <summary>Runs random statements, and inserts a row with a new key, whose loss later writes are unlikely to hide.</summary>
    Task WriteAsync(int statements);

    /// <summary>Drops the source's <c>u</c>, if it exists.</summary>
    Task DropAsync();

    /// <summary>Creates the source's <c>u</c>, unless it exists.</summary>
    Task RecreateAsync();

    Task EmptyCopiesAsync();

    /// <summary>The oracle: a line for each row of both tables, read without any of the product's code.</summary>
    Task<string[]> ReadAsync(bool isCopy);
}
