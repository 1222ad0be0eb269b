using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class StoredSecretTests
{
    private const string Password = "S3kr1tPw", LagSetting = "max.compaction.lag.ms";

    [Theory]
    [InlineData(true, "Host=db;Password=pw")]
    [InlineData(true, "Host=db;Pasword=pw")]
    [InlineData(true, "Host=db;Passwrod=pw")]
    [InlineData(true, "mongodb://me:p%40w@a:1,b:2/shop")]
    [InlineData(true, "https://me:p/w@search:9200")]
    [InlineData(true, "redis://:pw@cache")]
    [InlineData(true, "redis://pw@cache")]
    [InlineData(true, "redis:/me:pw@cache")]
    [InlineData(true, "me:pw@cache:6379")]
    [InlineData(true, "AccountName=a;AccountKey=a2V5")]
    [InlineData(true, "https://api/items?api_key=abc&user={env:CONNECT_USER}")]
    [InlineData(true, "https://api/items?token=abc")]
    [InlineData(false, "https://api/items?page_token=abc&api_key={env:CONNECT_KEY}")]
    [InlineData(false, "Host=db;Password=;Username=me")]
    [InlineData(false, "sqlite:me@home.db")]
    [InlineData(false, "mariadb:Host=db;Username=me@x;Password={env:CONNECT_PASSWORD}")]
    [InlineData(false, "redis://me:{env:CONNECT_PASSWORD}@cache:6379/0")]
    [InlineData(false, "redis://{file:password}@cache")]
    [InlineData(false, "mongodb://me@db:27017")]
    [InlineData(false, "https://api:8443/users/@me")]
    public void A_literal_password_is_recognized_in_connection_strings_and_URLs(bool isLiteral, string value) =>
        Assert.Equal(isLiteral, LiteralSecrets.IsIn(new("to", value)));

    [Theory]
    [InlineData(true, "headers.Authorization", "Bearer abc")]
    [InlineData(true, "headers.X-Api-Key", "abc")]
    [InlineData(true, "headers.Cookie", "id=abc")]
    [InlineData(true, "sasl.oauthbearer.client.secret", "abc")]
    [InlineData(true, "session-token", "abc")]
    [InlineData(true, "secret", "{file:new},old")]
    [InlineData(false, "secret", "{file:new},{file:old}")]
    [InlineData(false, "headers.Authorization", "Digest a=b, response={env:CONNECT_TOKEN}")]
    [InlineData(false, "headers.Accept", "application/json")]
    [InlineData(false, "access-key", "id")]
    [InlineData(false, "certificate-key", "key.pem")]
    [InlineData(false, "sasl.oauthbearer.token.endpoint.url", "https://login/token")]
    [InlineData(false, "mask", "password,secret")]
    [InlineData(false, "rename.password", "hash")]
    [InlineData(false, "filter", "secret = false")]
    [InlineData(false, "query.open", "SELECT id FROM users WHERE password = ''")]
    public void A_setting_is_a_secret_by_its_name_unless_that_names_data(bool isLiteral, string name, string value) =>
        Assert.Equal(isLiteral, LiteralSecrets.IsIn(new(name, value)));

    [Fact]
    public async Task A_literal_secret_is_refused_before_anything_is_stored_and_a_reference_works()
    {
        await using var harness = await ConnectHarness.StartAsync();
        await using var server = await Http.WebServer.StartAsync(_ => new(200, "[]"));
        var file = Path.Combine(harness.Folder, "hook.hocon");
        await File.WriteAllTextAsync(file, $$"""hook { kind = http, topics = a, to = "{{server.Address}}", password = {{Password}} }""");
        string[] hook = ["connect", "http", "--topics", "items", "--to", server.Address, "--set"];
        string[][] commands =
        [
            ["connect", "mysql", "--tables", "shop.*", "--from", $"Host={harness.Node.Bootstrap};Password={Password}"],
            ["connect", "create", file],
            ["migrate", "start", "--from", harness.Node.Bootstrap, "--set", $"sasl.password={Password}"],
            [.. hook, $"headers.Authorization=Bearer {Password}"],
        ];
        foreach (var words in commands) AssertRefused((await ToolAsync(harness, words)).FailedWith(1).Error);
        AssertRefused((await Assert.ThrowsAsync<ArgumentException>(() => harness.CreateAsync("a", "http", $"secret={Password}"))).Message);

        await File.WriteAllTextAsync(Path.Combine(harness.Folder, "token"), Password);
        (await ToolAsync(harness, [.. hook, "headers.Authorization=Bearer {file:token}"])).Ok();
        AssertRefused((await ToolAsync(harness, "connect", "restart", "http", "--set", $"password={Password}")).FailedWith(1).Error);

        var stored = Assert.Single(await harness.ReadAsync(harness.Catalog.Descriptions.Name, 1));
        Assert.DoesNotContain(Password, stored.Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connector_that_is_stored_with_a_secret_can_be_operated_and_its_correction_erases_the_secret()
    {
        await using var harness = await ConnectHarness.StartAsync();
        await using var server = await Http.WebServer.StartAsync(_ => new(200, "[]"));
        var topic = harness.Catalog.Descriptions.Name;
        var settings = ConnectHarness.Settings("topics=items", $"to={server.Address}", "user=me", $"password={Password}");
        await harness.PauseAsync(await harness.Catalog.PutBackAsync(new("old", "http", settings), default));
        var user = new RemedyDriver(harness, "old");

        await user.RunAsync("resume");
        await user.RunAsync("restart", "--set", "retries=3");
        Assert.Equal("60000", await LagAsync());
        Assert.Contains("is left as it was", (await user.TryAsync("restart", "--set", "password={file:pw}")).Error);
        Assert.Equal(Password, (await harness.Catalog.ListAsync())["old"].Settings["password"]);

        await harness.Client.Admin.AlterConfigsAsync(topic, new Dictionary<string, string> { [LagSetting] = "1" });
        await File.WriteAllTextAsync(Path.Combine(harness.Folder, "pw"), Password);
        await user.RunAsync("restart", "--set", "password={file:pw}");

        await Eventually.TrueAsync(
            async () => (await harness.ReadAsync(topic, 1)).TrueForAll(record => !record.Value!.Contains(Password)),
            ConnectHarness.TimeLimit);
        Assert.Equal("1", await LagAsync());

        async Task<string?> LagAsync() =>
            (await harness.Client.Admin.DescribeConfigsAsync(topic)).Single(each => each.Name == LagSetting).Value;
    }

    private static Task<CliRun> ToolAsync(ConnectHarness harness, params string[] words) =>
        CliRun.OfAsync([.. words, "-b", harness.Node.Bootstrap, "--timeout", "90"]);

    private static void AssertRefused(string error)
    {
        Assert.Contains("has a secret", error, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, error, StringComparison.Ordinal);
    }
}
