using System.Text.Json;
using ActorBroker.Connect.Running;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>What a connector created in a database. A slot cannot be marked, so the cluster stores this before the slot exists.</summary>
/// <param name="DatabaseId">The server's system identifier and the database's OID.</param>
/// <param name="Token">Marks the connector's publication.</param>
/// <param name="IsOfEarlierRelease">Release 1.0.0 created the connector, whose plain JSON has domains as text.</param>
internal sealed record Ownership(string DatabaseId, string Token, bool HasSlot, bool IsOfEarlierRelease)
{
    /// <summary>The lineage whose offsets say how far the connector has read the slot.</summary>
    public string? Lineage { get; init; }

    /// <summary>Reads the entry without the database, so it may describe another one.</summary>
    public static Ownership Stored(ConnectorContext context, IReadOnlyDictionary<string, string> positions)
    {
        var hasRead = positions.ContainsKey(ChangePosition.Name);
        return positions.GetValueOrDefault(SourceResources.Name) is { } stored
            ? JsonSerializer.Deserialize<Ownership>(stored, JsonText.Options)!
            : new("", context.Lineage, HasSlot: hasRead, IsOfEarlierRelease: hasRead);
    }

    /// <summary>Narrows the entry to what holds for the database that the settings name now.</summary>
    public async Task<Ownership> VerifyAsync(Database database, SourceSettings settings, CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(settings.Address);
        await replication.Open(ct);
        var oid = (await database.QueryAsync("SELECT oid FROM pg_database WHERE datname = current_database()", ct))[0][0];
        var id = $"{(await replication.IdentifySystem(ct)).SystemId}/{oid}";
        var isTaken = await OwnPublication(database, settings).CreatorAsync(ct) == Publication.Creator.OtherConnector;
        return this with { DatabaseId = id, HasSlot = HasSlot && !isTaken && (DatabaseId.Length == 0 || DatabaseId == id) };
    }

    public Publication OwnPublication(Database database, SourceSettings settings) => new(database, settings.OwnName, Token);

    public Task UpgradeAsync(Database database, SourceSettings settings, CancellationToken ct) =>
        IsOfEarlierRelease && DatabaseId.Length == 0
            ? OwnPublication(database, settings).MarkIfOfEarlierReleaseAsync(ct)
            : Task.CompletedTask;

    public SourceBatch ToBatch() => new() { IsResourcesOnly = true, Positions = { [SourceResources.Name] = ToString() } };

    public override string ToString() => JsonSerializer.Serialize(this, JsonText.Options);
}
