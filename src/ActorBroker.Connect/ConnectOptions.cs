using System.Collections.Immutable;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect;

/// <summary>Options of a connector worker.</summary>
public sealed record ConnectOptions
{
    /// <summary>Workers of one group share its connectors, and should have the same kinds, folders and secrets.</summary>
    public string Group { get; init; } = ConnectorCatalog.DefaultGroup;

    /// <summary>The worker's name in connector status.</summary>
    public string Worker { get; init; } = $"{Environment.MachineName}/{Environment.ProcessId}";

    /// <summary>The only folders in which connectors may read and write files. Relative paths resolve against the first.</summary>
    public IReadOnlyList<string> Folders { get; init; } = ["connect"];

    /// <summary>The folder in which <c>{file:NAME}</c> is resolved.</summary>
    public string SecretsFolder { get; init; } = "connect-secrets";

    /// <summary>Time between lag measurements.</summary>
    public TimeSpan MeasureInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Initial delay before a failed connector restarts. Doubles up to <see cref="BackoffMax"/>.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(20);

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    internal ImmutableDictionary<string, Func<ConnectorContext, Connector>> Kinds { get; private init; } =
        new Dictionary<string, Func<ConnectorContext, Connector>>
        {
            ["postgres"] = context => new Postgres.PostgresSource(context),
            ["mysql"] = context => new MySql.MySqlSource(context),
            [Scan.ScanSource.Kind] = context => new Scan.ScanSource(context, ImmutableDictionary<string, ScanDriver>.Empty),
            ["sql"] = context => new Sql.SqlSink(context),
            ["mongodb"] = context => new MongoDb.MongoSource(context),
            ["mongodb-sink"] = context => new Stores.StoreSink(new MongoDb.MongoStore(context), context.Clock),
            ["redis"] = context => new Stores.StoreSink(new Redis.RedisStore(context), context.Clock),
            ["lake"] = context => new Lake.LakeSink(context),
            ["files"] = context => new Files.FileSource(context),
            ["http-poll"] = context => new Http.PollSource(context),
            ["http"] = context => new Http.WebhookSink(context),
            ["elasticsearch"] = context => new Search.SearchSink(context),
            ["opensearch"] = context => new Search.SearchSink(context),
            ["link"] = context => new Mirror.LinkSource(context),
            ["mirror"] = context => new Mirror.MirrorSource(context),
            [Verification.VerifyJob.Kind] = context => new Verification.VerifyJob(context),
        }.ToImmutableDictionary();

    /// <summary>Opens the version of a table that a metadata URL names. Null if the worker has no object store.</summary>
    internal Func<string, CancellationToken, Task<ITableContent>>? OpenTable { get; init; }

    private ImmutableDictionary<string, ScanDriver> ScanDrivers { get; init; } = [];

    /// <summary>Registers a custom connector kind.</summary>
    public ConnectOptions WithKind(string kind, Func<ConnectorContext, Connector> create) =>
        this with { Kinds = Kinds.SetItem(kind, create) };

    /// <summary>Lets connectors of the kind <c>scan</c> read another database. Their setting <c>from</c> is the prefix, a colon and the
    /// driver's connection string.</summary>
    /// <param name="prefix">From 1 to 40 lower-case letters, digits and hyphens, like <c>oracle</c>.</param>
    /// <exception cref="ArgumentException">The prefix is invalid.</exception>
    public ConnectOptions WithScanDriver(string prefix, ScanDriver driver)
    {
        ArgumentNullException.ThrowIfNull(driver);
        if (!Scan.ScanEngines.IsPrefix(prefix))
        {
            throw new ArgumentException($"the prefix {prefix} is not 1 to 40 lower-case letters, digits and hyphens", nameof(prefix));
        }

        var drivers = ScanDrivers.SetItem(prefix, driver);
        return (this with { ScanDrivers = drivers }).WithKind(Scan.ScanSource.Kind, context => new Scan.ScanSource(context, drivers));
    }
}
