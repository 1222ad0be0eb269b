using ActorBroker.Cli;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Objects;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Finds tables through the connectors' topics, and reads their files with the credentials in the environment.</summary>
internal sealed class BucketSource(CommandContext context) : ITableSource
{
    private const string Hint = "To read through a node, give --catalog http://HOST:9644/iceberg";
    private readonly List<IObjectStore> _stores = [];

    public string? RegistryUrl => null;

    public async Task<StoredTable?> FindAsync(TopicDescription topic, CancellationToken ct)
    {
        try
        {
            if (await new TableLocator(await context.ClientAsync()).FindAsync(topic.Name, topic.Id, ct) is not { } url) return null;
            var location = StoredTable.LocationOf(url, topic);
            var options = StoreUrl.OptionsOf(AzureLocations.StoreUrlOf(location), context.Io);
            var store = ObjectStores.Open(options);
            _stores.Add(store);
            return await store.StatAsync(url[(location.Length + 1)..], ct) is null
                ? throw new CliException($"the table {topic.Name} is in {location}, and was not found from this machine. {Hint}")
                : new StoredTable(url, location, store.ReadAsync, options.Folder) { Store = store };
        }
        catch (Exception failed)
            when (failed is ObjectStoreException or ArgumentException or BrokerException { Error: SessionError.NotAllowed })
        {
            throw new CliException($"the table {topic.Name} cannot be read: {failed.Message.TrimEnd('.')}. {Hint}", failed);
        }
    }

    public async Task<string?> LossesAsync(TopicDescription topic, CancellationToken ct) =>
        await new TableLocator(await context.ClientAsync()).LossesAsync(topic.Name, topic.Id, ct);

    public void Dispose() => _stores.ForEach(store => store.Dispose());
}
