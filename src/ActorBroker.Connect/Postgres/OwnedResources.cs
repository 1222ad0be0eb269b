using ActorBroker.Connect.Running;
using Npgsql.Replication;

namespace ActorBroker.Connect.Postgres;

/// <summary>What a connector created in a database. A replication slot cannot carry a comment that names its creator, so this record is
/// stored with the connector's offsets before the slot is created.</summary>
/// <param name="DatabaseId">The server's system identifier and the database's OID.</param>
/// <param name="Token">Marks the connector's publication.</param>
/// <param name="IsOfEarlierRelease">Whether release 1.0.0 created the connector. Such a connector writes values of domain types as text in
/// plain JSON.</param>
internal sealed record OwnedResources(string DatabaseId, string Token, bool HasSlot, bool IsOfEarlierRelease)
{
    public static readonly StateEntry<OwnedResources?> Entry = SourceResources.Entry.As(StateJson.Of<OwnedResources>());

    /// <summary>Identifies the set of offsets that says how far the connector has read the slot. Each offset reset starts a set with a new
    /// ID.</summary>
    public string? Lineage { get; init; }

    /// <summary>Reads this record from the offsets without querying the database, so the result may describe a database other than the one
    /// that the settings name now.</summary>
    public static OwnedResources Stored(ConnectorContext context, StateView state)
    {
        var hasRead = state.Has(ChangePosition.Entry);
        return state[Entry] ?? new("", context.OffsetsId, HasSlot: hasRead, IsOfEarlierRelease: hasRead);
    }

    /// <summary>Returns this record for the database that the settings name now. It claims no slot if the database has changed or another
    /// connector created the publication.</summary>
    public async Task<OwnedResources> VerifyAsync(Database database, SourceSettings settings, CancellationToken ct)
    {
        await using var replication = new LogicalReplicationConnection(settings.Address);
        await replication.Open(ct);
        var oid = (await database.QueryAsync("SELECT oid FROM pg_database WHERE datname = current_database()", ct))[0][0];
        var id = $"{(await replication.IdentifySystem(ct)).SystemId}/{oid}";
        var isTaken = await OwnPublication(database, settings).CreatorAsync(ct) == Publication.Creator.OtherConnector;
        return this with { DatabaseId = id, HasSlot = HasSlot && !isTaken && (DatabaseId.Length == 0 || DatabaseId == id) };
    }

    public Publication OwnPublication(Database database, SourceSettings settings) => new(database, settings.GeneratedName, Token);

    public Task UpgradeAsync(Database database, SourceSettings settings, CancellationToken ct) =>
        IsOfEarlierRelease && DatabaseId.Length == 0
            ? OwnPublication(database, settings).MarkIfOfEarlierReleaseAsync(ct)
            : Task.CompletedTask;

    public SourceBatch ToBatch() => new() { IsResourcesOnly = true, Changes = { [Entry] = this } };
}
