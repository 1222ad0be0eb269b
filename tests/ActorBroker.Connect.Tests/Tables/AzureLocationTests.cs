using ActorBroker.Objects;
using ActorBroker.Tables;

namespace ActorBroker.Connect.Tests.Tables;

public sealed class AzureLocationTests : IDisposable
{
    private const string StoreUrl = "az://lake/shop", AbfssLocation = "abfss://lake@acme.dfs.core.windows.net/shop";
    private readonly MemoryObjectStore _store = new() { Location = StoreUrl, EngineLocation = AbfssLocation };

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("https://acme.blob.core.windows.net", null, AbfssLocation)]
    [InlineData(null, "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=a2V5==", AbfssLocation)]
    [InlineData(null, "BlobEndpoint=https://acme.privatelink.blob.core.windows.net/;SharedAccessSignature=sv=1&sig=x", AbfssLocation)]
    [InlineData(null, "accountname=acme;AccountKey=a2V5;BlobEndpoint=https://files.example.com", AbfssLocation)]
    [InlineData(null, "BlobEndpoint=http://127.0.0.1:1/acme;SharedAccessSignature=sig=x", AbfssLocation)]
    [InlineData(null, "AccountName=acme;EndpointSuffix=core.chinacloudapi.cn", "abfss://lake@acme.dfs.core.chinacloudapi.cn/shop")]
    [InlineData(null, "BlobEndpoint=https://files.example.com;SharedAccessSignature=sig=x", null)]
    public void Location_names_the_account_however_it_is_reached(string? endpoint, string? connectionString, string? expected) =>
        Assert.Equal(expected, AzureLocations.ForEngines(new($"{StoreUrl}/") { Endpoint = endpoint, ConnectionString = connectionString }));

    [Theory]
    [InlineData(AbfssLocation, StoreUrl)]
    [InlineData("abfss://lake@acme.dfs.core.windows.net", "az://lake")]
    [InlineData(StoreUrl, StoreUrl)]
    public void Location_leads_back_to_its_store(string location, string url) => Assert.Equal(url, AzureLocations.StoreUrlOf(location));

    [Theory]
    [InlineData(AbfssLocation)]
    [InlineData(StoreUrl)]    // as tables have it that were created before format 6
    public async Task Table_keeps_its_form_and_its_files_through_commits_cleaning_and_a_restore(string root)
    {
        using var founding = new MemoryObjectStore { Location = StoreUrl, EngineLocation = root };
        var first = new TableDriver(founding);
        await first.WriteAsync("""{"n":1}""");
        foreach (var (name, bytes) in founding.Objects) await _store.PutAsync(name, new MemoryStream(bytes), default);
        var table = new TableDriver(_store) { Url = first.Url };

        await table.WriteAsync("""{"n":2}""");
        await table.CleanAsync();

        Assert.Equal(["1", "2"], await table.RowsAsync());
        Assert.DoesNotContain(_store.NameOf(first.Url!), _store.Objects.Keys);
        var stored = new StoredTables(_store, _store.NameOf(table.Url!)!.Split('/')[1]);
        using var restored = await RestoredTables.OpenAsync(
            table.TableContext, stored, [new("old", [])], new("items", Guid.Empty, new()), TimeProvider.System, default);
        Assert.Equal(table.Url, restored!.Version!.MetadataUrl);
        Assert.All(restored.Files, file => Assert.StartsWith($"{root}/tables/", file.Path, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Table_of_another_account_is_refused()
    {
        var table = new TableDriver(_store);
        await table.WriteAsync("""{"n":1}""");

        table.Url = table.Url!.Replace("@acme", "@other", StringComparison.Ordinal);

        Assert.Contains("@other", (await Assert.ThrowsAsync<ConnectorException>(table.OpenAsync)).Message, StringComparison.Ordinal);
    }
}
