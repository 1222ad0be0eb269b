using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages.Configuration;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect create FILE</c>, and <c>connect KIND</c> for the kinds that are built in.</summary>
internal static class ConnectCreateCommand
{
    private const string MongoUrl = "The database: 'mongodb://me:{env:CONNECT_PASSWORD}@db:27017/shop?authSource=admin'.";
    private static readonly Option<bool> Replace = OptionFactory.Flag(
        "--replace", "Replace the settings of an existing connector, keeping its offsets.");
    private static readonly (string, string) Topics = ("topics", "Comma-separated topics to read; * is a wildcard.");
    private static readonly (string, string) TopicsOrAll = ("topics", "Comma-separated topics to copy; * is a wildcard. Default: all.");
    private static readonly (string, string) Topic = ("topic", "Topic to write to.");
    private static readonly (string, string) Server = ("to", "Address of the server, like http://localhost:9200.");
    private static readonly (string, string) Encoding =
        ("encoding", "avro, protobuf or json-schema, through the schema registry; typed-json; or json, the default.");
    private static readonly (string, string) Database =
        ("from", "The database: 'Host=db;Database=shop;Username=me;Password={env:CONNECT_PASSWORD}'.");
    private static readonly (string, string) Outbox = ("outbox", "An outbox table, whose inserted rows become events.");
    private static readonly (string, string)[] MySqlOptions =
    [
        ("tables", "Tables, such as shop.orders,shop.users or 'shop.*'. Required without --outbox."),
        Encoding,
        ("snapshot", "initial, the default, or never."),
        Outbox,
    ];

    private static readonly (string, string)[] PostgresOptions =
    [
        ("tables", "Tables, such as public.orders,public.users or 'public.*'. Required without --outbox."),
        Encoding,
        ("snapshot", "initial or never. Default: initial, or never with --slot."),
        ("slot", "An existing replication slot to continue from. It is never dropped."),
        ("publication", "An existing publication. It is never altered or dropped."),
        Outbox,
    ];

    private static readonly (string, string)[] ScanOptions =
    [
        ("tables", "Tables and views, such as orders,sales.items or 'sales.*'. Required without --set query.NAME=SQL."),
        ("key", "The unique columns of views, queries and tables without a primary key."),
        ("cursor", "An indexed column that grows with each change, such as updated_at. It finds changes between full scans."),
        Encoding,
    ];

    public static Command[] All(CliIo io) =>
    [
        Kind(io, "postgres", "Capture changes (CDC) from PostgreSQL into the topics NAME.SCHEMA.TABLE.", [Database, .. PostgresOptions]),
        Kind(io, "mysql", "Capture changes (CDC) from MariaDB or MySQL into the topics NAME.DATABASE.TABLE.", [Database, .. MySqlOptions]),
        Kind(io, "scan", "Capture changes from any SQL database into the topics NAME.TABLE, by comparing its rows with plain SELECT.",
        [
            ("from", "sqlite:FILE; PostgreSQL's 'Host=db;Database=shop;Username=me'; or a connection string after mariadb:, mysql: or the "
                + "prefix of your own worker, such as oracle: or sqlserver:."),
            .. ScanOptions,
        ]),
        Kind(
            io, "files", "Read CSV, JSON lines or logs into a topic.",
            ("from", "A file, folder or pattern in the worker's folder `connect`."), Topic),
        Kind(io, "http-poll", "Poll a JSON API into a topic.", ("from", "The URL."), Topic),
        Kind(
            io, "mirror", "Mirror topics, settings and committed offsets from another cluster.", ("from", "Its bootstrap servers."),
            TopicsOrAll),
        Kind(
            io, "sql", "Write topics to PostgreSQL, MariaDB, MySQL or SQLite tables.", Topics,
            ("to", "sqlite:FILE; PostgreSQL's 'Host=db;Database=search;Username=me'; or the same after mariadb: or mysql:.")),
        Kind(io, "mongodb", "Capture changes (CDC) from MongoDB into the topics NAME.DATABASE.COLLECTION.",
            ("from", MongoUrl), ("tables", "Collections, such as orders,users or '*'."), Encoding),
        Kind(io, "mongodb-sink", "Write topics to MongoDB collections, with a document for each event or row.", Topics, ("to", MongoUrl)),
        Kind(io, "redis", "Keep each event, or the current value of each row, in Redis, as a string or a hash.", Topics,
            ("to", "The server: 'redis://USER:{env:CONNECT_PASSWORD}@cache:6379/0', or rediss:// for TLS.")),
        Kind(io, "elasticsearch", "Index topics in Elasticsearch.", Topics, Server),
        Kind(io, "opensearch", "Index topics in OpenSearch.", Topics, Server),
        Kind(io, "lake", "Write topics to Parquet or JSON lines files.", Topics,
            ("to", "A folder in the worker's folder `connect`, s3://BUCKET/PREFIX or az://CONTAINER/PREFIX.")),
        Kind(io, "http", "Send records as webhooks, with retries and signatures.", Topics, ("to", "The URL.")),
        FromFile(io),
    ];

    private static Command Kind(CliIo io, string kind, string help, params (string Name, string Help)[] settings)
    {
        var name = OptionFactory.Text("--name", $"Name of the connector. Default: {kind}.", "NAME");
        var options = settings.ToDictionary(each => each.Name, each => new Option<string>($"--{each.Name}")
        {
            Description = each.Help,
            Required = each != TopicsOrAll && !PostgresOptions.Concat(MySqlOptions).Concat(ScanOptions).Contains(each),
        });
        if (kind == "mongodb") options["tables"].Aliases.Add("--collections");
        var command = new Command(kind, help);
        foreach (var option in (Option[])[.. options.Values, name, ConnectorAdmin.Set, Replace]) command.Add(option);
        command.Validators.Add(result =>
        {
            if (!options.TryGetValue("outbox", out var outbox) || result.GetResult(outbox) is not null) return;
            if (result.GetResult(options["tables"]) is null) result.AddError("Option '--tables' is required.");
        });
        return command.WithAction(io, async context => await (await ConnectorAdmin.OpenAsync(context)).CreateAsync(
            new(context.Get(name) ?? kind, kind,
                options.Where(each => context.Get(each.Value) is not null).ToDictionary(each => each.Key, each => context.Get(each.Value))),
            context.Get(Replace)));
    }

    private static Command FromFile(CliIo io)
    {
        var file = new Argument<string>(
            "FILE")
        { Description = "HOCON, with a section for each connector: NAME { kind = …, its settings }." };
        return new Command("create", "Create the connectors that a file describes.") { file, Replace }.WithAction(io, async context =>
        {
            var connectors = Read(context.Get(file));
            var admin = await ConnectorAdmin.OpenAsync(context);
            foreach (var connector in connectors) await admin.CreateAsync(connector, context.Get(Replace));
        });
    }

    private static ConnectorDescription[] Read(string file)
    {
        var sections = new HoconDocument(HoconSource.Read(file, file), Config.Empty).Config.Root.GetObject().Items
            .ToDictionary(
                each => each.Key,
                each => Flat("", each.Value).GroupBy(setting => setting.Key).ToDictionary(same => same.Key, same => same.Last().Value));
        return sections.Count == 0
            ? throw new CliException($"{file} describes no connector")
            : [.. sections.Select(section => section.Value.Remove("kind", out var kind)
            ? new ConnectorDescription(section.Key, kind, section.Value)
            : throw new CliException($"{file}: {section.Key} is not a section with a kind, like {section.Key} {{ kind = postgres, … }}"))];
    }

    private static IEnumerable<KeyValuePair<string, string>> Flat(string path, HoconValue value) => value.GetObject() is { } section
        ? section.Items.SelectMany(item => Flat(path.Length == 0 ? item.Key : $"{path}.{item.Key}", item.Value))
        : [new(path, value.IsString() ? value.GetString() ?? "" : string.Join(',', value.GetStringList()))];
}
