using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client.Connectors;
using ActorBroker.Registry;
using ActorBroker.Registry.Schemas;
using ActorBroker.Tables;
using ActorBroker.Tests.Formats;

namespace ActorBroker.Connect.Tests.Formats;

/// <summary>What the schema registry, connectors and tables store.</summary>
public sealed class HeldFormatConnectTests
{
    private readonly JsonSamples _samples = new(JsonSerializerOptions.Web);

    [Fact]
    public void Schema_records_keep_their_json()
    {
        var golden = new GoldenFile("schemas");
        golden.Add(RegistryState.TextKeyOf("token"), RegistryJson.Write(_samples.Of<SchemaText>()));
        foreach (var type in JsonSamples.KindsOf<RegistryChange>())
        {
            golden.Add(RegistryState.ChangeKey + "token", RegistryJson.Write((RegistryChange)_samples.Of(type)));
        }

        golden.AddConstants(typeof(RegistryState), "Key");
        golden.AddConstants(typeof(RegistryState), "Token");
        golden.Verify();
    }

    [Fact]
    public void Connector_records_and_positions_keep_their_json()
    {
        var golden = new GoldenFile("connectors");

        // The catalog writes only to a cluster, and its serializer is internal to the client.
        var catalog = (JsonSerializerContext)typeof(ConnectorCatalog).Assembly
            .GetType("ActorBroker.Client.Connectors.ConnectorJson", throwOnError: true)!.GetProperty("Default")!.GetValue(null)!;
        Add(catalog.Options, typeof(ConnectorDescription), typeof(ConnectorStatus));
        Add(
            JsonText.Options,
            typeof(Connect.Capture.SnapshotPosition), typeof(Connect.Capture.PublishedColumns), typeof(Connect.Files.FileCheckpoint),
            typeof(Connect.MongoDb.StreamPosition), typeof(Connect.MySql.BinlogPosition), typeof(Connect.MySql.TableDefinition),
            typeof(Connect.Postgres.OwnedResources), typeof(Connect.Verification.VerifyResult),
            typeof(Connect.Stores.PartitionWriter).GetNestedType("Position", BindingFlags.NonPublic)!);
        golden.AddMembers(_samples.Enums);
        golden.Verify();

        void Add(JsonSerializerOptions options, params Type[] types)
        {
            foreach (var type in types) golden.Add(type.Name, JsonSerializer.Serialize(_samples.Of(type), type, options));
        }
    }

    [Fact]
    public void Table_properties_and_positions_keep_their_names_and_json()
    {
        var golden = new GoldenFile("tables");
        var metadata = TableMetadata.Create(JsonSamples.Id, "memory://bucket/t", new("t", JsonSamples.Id, new(Columns: "a:int")));
        metadata.SetState(_samples.Of<TableState>());
        metadata.AddSnapshot(1, "list.avro", new() { [TableMetadata.OffsetsProperty] = "2,3" });
        golden.Add("metadata", metadata.ToBytes());
        golden.AddConstants(typeof(TableMetadata), "Property");
        golden.AddConstants(typeof(ManifestFormat), "Property");
        golden.AddConstants(typeof(TableNames), "Entry");
        golden.AddMembers([typeof(TableMode), .. _samples.Enums]);
        golden.Verify();
    }
}
