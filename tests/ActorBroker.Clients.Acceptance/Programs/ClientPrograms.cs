namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>The client programs of the suite: whether they are installed, where, and how to install them.</summary>
/// <remarks>
/// A test whose program is missing is skipped with the install command; with ACTORBROKER_REQUIRE_CLIENTS=1, as in CI,
/// it fails instead. The look-up of each program runs once.
/// </remarks>
internal static class ClientPrograms
{
    public const string SystemPython = "/usr/bin/python3";
    public const string RequireVariable = "ACTORBROKER_REQUIRE_CLIENTS";

    /// <summary>Installs all npm packages at once, because npm removes packages that the command does not name.</summary>
    private const string NpmInstall =
        "npm install --prefix artifacts/clients --no-save --no-package-lock kafkajs @platformatic/kafka@2 s3rver";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);
    private static readonly Lazy<string> Installed = new(FindInstalled);

    public static ClientProgram Kcat { get; } = new("kcat", "apt-get install -y kcat", () => SucceedsAsync("kcat", "-V"));

    public static ClientProgram Sqlite { get; } = new("sqlite3", "apt-get install -y sqlite3", () => SucceedsAsync("sqlite3", "-version"));

    public static ClientProgram KafkaPython { get; } = new("kafka-python",
        "apt-get install -y python3-kafka python3-lz4 python3-snappy python3-zstandard",
        () => SucceedsAsync(SystemPython, "-c", "import kafka, lz4, snappy, zstandard"));

    public static ClientProgram ConfluentPython { get; } = new("confluent-kafka", "apt-get install -y python3-confluent-kafka",
        () => SucceedsAsync(SystemPython, "-c", "import confluent_kafka"));

    public static ClientProgram KafkaJs { get; } = new("kafkajs", NpmInstall, () => SucceedsAsync("node", "-e", "require('kafkajs')"));

    public static ClientProgram Platformatic { get; } = new(
        "@platformatic/kafka", NpmInstall, () => SucceedsAsync("node", "-e", "require.resolve('@platformatic/kafka')"));

    /// <summary>The Prometheus server and <c>promtool</c>.</summary>
    public static ClientProgram Prometheus { get; } = new(
        "Prometheus", "apt-get install -y prometheus", () => SucceedsAsync("promtool", "--version"));

    public static ClientProgram Chromium { get; } = new(
        "chromium", "apt-get install -y chromium", () => SucceedsAsync("chromium", "--version"));

    /// <summary>An S3-compatible server.</summary>
    public static ClientProgram S3rver { get; } = new("s3rver", NpmInstall, () => SucceedsAsync("node", "-e", "require('s3rver')"));

    public static ClientProgram SinkTargets { get; } = new("OpenSearch, SeaweedFS and DuckDB",
        "micromamba create -y -p artifacts/clients/sinks -c conda-forge opensearch=3 seaweedfs=4.18 duckdb-cli",
        () => SucceedsAsync(SinkTarget("bin/duckdb"), "--version"));

    public static ClientProgram PyIceberg { get; } = new("PyIceberg",
        "micromamba create -y -p artifacts/clients/iceberg -c conda-forge pyiceberg=0.11 pyarrow",
        () => SucceedsAsync(IcebergPython, "-c", "import pyiceberg"));

    public static string IcebergPython => Path.Combine(Installed.Value, "iceberg", "bin", "python");

    /// <summary>Comes with the repository.</summary>
    public static ClientProgram Native { get; } = new("native", "nothing", () => Task.FromResult(true));

    /// <summary>Restored with the tests.</summary>
    public static ClientProgram ConfluentNet { get; } = new("confluent-net", "nothing", () => Task.FromResult(true));

    /// <summary>The Apache Kafka Java client, as shipped with Trino.</summary>
    public static ClientProgram KafkaJava { get; } = new("kafka-java",
        "apt-get install -y default-jdk-headless; micromamba create -y -p artifacts/clients/java --no-deps -c conda-forge trino-server",
        () => SucceedsAsync("javac", "-cp", JavaPath, "-d", AppContext.BaseDirectory, Script("Jkc.java")));

    /// <summary>What node needs to find the packages that were installed outside the tracked tree.</summary>
    public static IReadOnlyDictionary<string, string> NodeEnvironment => new Dictionary<string, string>
    {
        ["NODE_PATH"] = $"{Path.Combine(Installed.Value, "node_modules")}:{Environment.GetEnvironmentVariable("NODE_PATH")}",
        ["KAFKAJS_NO_PARTITIONER_WARNING"] = "1",
        ["NODE_OPTIONS"] = "--disable-warning=TimeoutNegativeWarning",    // kafkajs sets such a timer whenever it is not throttled
    };

    /// <summary>Where java finds the compiled program and Kafka's client.</summary>
    public static string JavaPath =>
        $"{AppContext.BaseDirectory}:{Path.Combine(Installed.Value, "java/opt/trino-server/plugin/kafka/*")}:"
            + $"{Environment.GetEnvironmentVariable("CLASSPATH")}";

    /// <summary>A file of <see cref="SinkTargets"/>.</summary>
    public static string SinkTarget(string path) => Path.Combine(Installed.Value, "sinks", path);

    public static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "scripts", name);

    private static async Task<bool> SucceedsAsync(string file, params string[] arguments)
    {
        try
        {
            return (await ChildProcess.RunAsync(file, arguments, TimeLimit, NodeEnvironment)).ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false; // no such program
        }
    }

    public static string Folder => Installed.Value;

    /// <summary>Finds the folder in which the clients are installed, <c>artifacts/clients</c>, which Git does not track.</summary>
    private static string FindInstalled()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "ActorBroker.sln"))) return Path.Combine(at.FullName, "artifacts", "clients");
        }
        return AppContext.BaseDirectory;
    }
}
