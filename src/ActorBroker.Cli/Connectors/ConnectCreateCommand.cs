using System.CommandLine;
using ActorBroker.Cli.Commands;
using ActorBroker.Client.Connectors;
using ActorBroker.Configuration;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorBroker.Cli.Connectors;

/// <summary><c>connect create FILE</c>, and <c>connect KIND</c> for the kinds that are built in.</summary>
internal static class ConnectCreateCommand
{
    private static readonly Option<bool> Replace = Opt.Flag("--replace", "A connector of that name gets these settings, and keeps its positions.");
    private static readonly (string, string) Topics = ("topics", "Topics to read, with commas between them; * stands for any letters.");
    private static readonly (string, string) TopicsOrAll = ("topics", "Topics to copy, with commas between them; * stands for any letters. Else all.");
    private static readonly (string, string) Topic = ("topic", "Topic to write to.");
    private static readonly (string, string) Server = ("to", "Address of the server, like http://localhost:9200.");

    public static Command[] All(CliIo io) =>
    [
        Kind(io, "postgres", "Rows of PostgreSQL's tables, then their changes, into the topics NAME.SCHEMA.TABLE.",
            ("from", "The database: 'Host=db;Database=shop;Username=me;Password={env:CONNECT_PASSWORD}'."), ("tables", "Like public.orders,public.users.")),
        Kind(io, "files", "CSV, JSON lines and logs into a topic.", ("from", "A file, folder or pattern in the worker's folder `connect`."), Topic),
        Kind(io, "http-poll", "What an address answers into a topic.", ("from", "The address."), Topic),
        Kind(io, "mirror", "Topics, their settings and groups' positions from another cluster.", ("from", "Its brokers, HOST:PORT."), TopicsOrAll),
        Kind(io, "sql", "Topics into tables of PostgreSQL, with full-text search if wanted, or of SQLite.", Topics, ("to", "sqlite:FILE, or 'Host=db;Database=search;Username=me'.")),
        Kind(io, "elasticsearch", "Topics into indexes of Elasticsearch.", Topics, Server),
        Kind(io, "opensearch", "Topics into indexes of OpenSearch.", Topics, Server),
        Kind(io, "lake", "Topics into files of Parquet or JSON lines.", Topics, ("to", "A folder in the worker's folder `connect`, or s3://BUCKET/PREFIX.")),
        Kind(io, "http", "Records to an address, with retries and signatures.", Topics, ("to", "The address.")),
        FromFile(io),
    ];

    private static Command Kind(CliIo io, string kind, string help, params (string Name, string Help)[] settings)
    {
        var name = Opt.Text("--name", $"Name of the connector; else {kind}.", "NAME");
        var options = settings.ToDictionary(each => each.Name, each => new Option<string>($"--{each.Name}") { Description = each.Help, Required = each != TopicsOrAll });
        var command = new Command(kind, help);
        foreach (var option in (Option[])[.. options.Values, name, ConnectorDesk.Set, Replace]) command.Add(option);
        return command.Does(io, async context => await (await ConnectorDesk.OpenAsync(context)).CreateAsync(
            new(context.Get(name) ?? kind, kind, options.Where(each => context.Get(each.Value) is not null).ToDictionary(each => each.Key, each => context.Get(each.Value))),
            context.Get(Replace)));
    }

    private static Command FromFile(CliIo io)
    {
        var file = new Argument<string>("FILE") { Description = "HOCON, with a section for each connector: NAME { kind = …, its settings }." };
        return new Command("create", "Create the connectors that a file describes.") { file, Replace }.Does(io, async context =>
        {
            var connectors = Read(context.Get(file));
            var desk = await ConnectorDesk.OpenAsync(context);
            foreach (var connector in connectors) await desk.CreateAsync(connector, context.Get(Replace));
        });
    }

    private static ConnectorDescription[] Read(string file)
    {
        var sections = new HoconDocument(HoconSource.Read(file, file), Config.Empty).Config.Root.GetObject().Items
            .ToDictionary(each => each.Key, each => Flat("", each.Value).GroupBy(setting => setting.Key).ToDictionary(same => same.Key, same => same.Last().Value));
        return sections.Count == 0 ? throw new CliException($"{file} describes no connector") : [.. sections.Select(section => section.Value.Remove("kind", out var kind)
            ? new ConnectorDescription(section.Key, kind, section.Value)
            : throw new CliException($"{file}: {section.Key} is no section with a kind, like {section.Key} {{ kind = postgres, … }}"))];
    }

    private static IEnumerable<KeyValuePair<string, string>> Flat(string path, HoconValue value) => value.GetObject() is { } section
        ? section.Items.SelectMany(item => Flat(path.Length == 0 ? item.Key : $"{path}.{item.Key}", item.Value))
        : [new(path, value.IsString() ? value.GetString() ?? "" : string.Join(',', value.GetStringList()))];
}
