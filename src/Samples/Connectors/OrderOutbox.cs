using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using Npgsql;

namespace ActorBroker.Samples.Connectors;

/// <summary>The transactional outbox: an order and its event commit together, and a connector publishes the event.</summary>
internal static class OrderOutbox
{
    public const string Schema = """
        CREATE SCHEMA IF NOT EXISTS sample;
        CREATE TABLE IF NOT EXISTS sample.orders (id bigserial PRIMARY KEY, customer text NOT NULL, total numeric(12,2) NOT NULL);
        CREATE TABLE IF NOT EXISTS sample.outbox (
            id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregatetype text NOT NULL, aggregateid text NOT NULL, type text, payload jsonb)
        """;

    public static async Task PlaceAsync(NpgsqlDataSource database, string customer, decimal total, CancellationToken ct)
    {
        await using var connection = await database.OpenConnectionAsync(ct);
        await using var transaction = await connection.BeginTransactionAsync(ct);
        var order = await ExecuteAsync("INSERT INTO sample.orders (customer, total) VALUES ($1, $2) RETURNING id", customer, total);
        var added = await ExecuteAsync("""
            INSERT INTO sample.outbox (aggregatetype, aggregateid, type, payload)
            VALUES ('order', $1, 'OrderPlaced', $2::jsonb) RETURNING id
            """, $"{order}", JsonSerializer.Serialize(new { order, customer, total }));

        // The connector reads the insert from the WAL, so the table can stay empty.
        await ExecuteAsync("DELETE FROM sample.outbox WHERE id = $1", added);
        await transaction.CommitAsync(ct);

        async Task<object?> ExecuteAsync(string sql, params object?[] values)
        {
            await using var command = new NpgsqlCommand(sql, connection, transaction);
            foreach (var value in values) command.Parameters.Add(new() { Value = value });
            return await command.ExecuteScalarAsync(ct);
        }
    }

    /// <summary>Sets up the tables and the connector, places an order, and prints its event.</summary>
    /// <param name="address">The connection string of a database with <c>wal_level = logical</c>.</param>
    public static async Task RunAsync(BrokerClient client, string address, TextWriter output, CancellationToken ct)
    {
        await using var database = NpgsqlDataSource.Create(address);
        await using (var create = database.CreateCommand(Schema)) await create.ExecuteNonQueryAsync(ct);
        var topic = await client.Admin.EnsureTopicAsync(new("outbox.event.order", 1), ct);
        await using var consumer = client.CreateConsumer<string, string>();
        var ends = await consumer.EndOffsetsAsync(topic.Partitions.Select(each => new TopicPartition(topic.Name, each.Number)), ct);
        consumer.Assign(ends.Select(end => new TopicPartitionStart(end.Key, Start.At(end.Value))));

        var catalog = new ConnectorCatalog(client);

        // Settings are stored in a topic, so the worker takes the password from its own environment.
        var from = new NpgsqlConnectionStringBuilder(address);
        if (from.Password is not null) from.Password = "{env:CONNECT_PASSWORD}";
        var settings = new Dictionary<string, string> { ["from"] = from.ConnectionString, ["outbox"] = "sample.outbox" };
        var connector = await catalog.PutAsync(new("outbox-sample", "postgres", settings), ct);
        try
        {
            await AwaitRunningAsync(catalog, connector, ct);
            await PlaceAsync(database, "ada", 12.50m, ct);
            var placed = await consumer.FirstAsync(ct);
            await output.WriteLineAsync($"{topic.Name} {placed.Key} {placed.Value}", ct);
        }
        finally
        {
            // A forgotten replication slot would fill the database's disk.
            await catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete }, CancellationToken.None);
        }
    }

    private static async Task AwaitRunningAsync(ConnectorCatalog catalog, ConnectorDescription connector, CancellationToken ct)
    {
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        while (await poll.WaitForNextTickAsync(ct))
        {
            var status = (await catalog.ReadStatusesAsync(ct)).GetValueOrDefault(connector.Name);
            if (status?.Revision != connector.Revision) continue;
            if (status.State == ConnectorState.Failing) throw new InvalidOperationException(status.Error);
            if (status.State == ConnectorState.Running) return;
        }
    }
}
