namespace ActorBroker.Cli;

/// <summary>The folder in which <c>query</c> keeps copies of table files, under their names in the object store.</summary>
internal static class QueryCache
{
    /// <summary>A subdirectory, because everything in it is subject to deletion.</summary>
    /// <param name="parent">Null: the default directory.</param>
    public static string RootOf(string? parent) => Path.GetFullPath(Path.Combine(
        parent ?? Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
        "actorbroker-query-cache"));

    /// <summary>Deletes this user's copies of a topic's tables, including those of earlier topics with its name.</summary>
    /// <remarks>A folder's name has only the start of its topic's, so a similar topic may have to be downloaded again.</remarks>
    /// <inheritdoc cref="RootOf"/>
    public static void Forget(string topic, string? parent = null)
    {
        var tables = Path.Combine(RootOf(parent), "tables");
        if (!Directory.Exists(tables)) return;
        var wanted = WithoutHash(TableNames.ConnectorOf(topic, Guid.Empty));
        foreach (var folder in Directory.GetDirectories(tables).Where(each => WithoutHash(Path.GetFileName(each)) == wanted))
        {
            Directory.Delete(folder, recursive: true);
        }

        static string WithoutHash(string connector) => connector[..(connector.LastIndexOf('-') + 1)];
    }
}
