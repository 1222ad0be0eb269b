using System.Text.Json;
using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Sets up a secured node and its users with the commands that an operator types.</summary>
public sealed class SecurityTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Init_does_not_need_the_client_config_that_it_creates()
    {
        var config = Path.Combine(_folder["secure"], "client.properties");

        (await CliRun.OfAsync("security", "init", _folder["secure"], "-F", config)).Ok();

        Assert.True(File.Exists(config));
    }

    [Fact]
    public async Task Node_is_secured_from_its_first_start_and_permissions_are_granted_one_by_one()
    {
        var made = (await CliRun.OfAsync("security", "init", _folder["closed"], "--json")).Ok().Json[0];
        var administrator = made.GetProperty("client").GetString()!;
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            ConfigFile = made.GetProperty("nodes")[0].GetString(),
            DataFolder = _folder["data"],
            KafkaPort = 0,
            AkkaPort = 0,
            HttpPort = -1,
        });

        Assert.Matches(
            "does it want TLS.*see --client-config", (await CliRun.OfAsync("cluster", "nodes", "-b", node.Bootstrap)).FailedWith(1).Error);
        (await RunAsync(administrator, "", "topics", "create", "orders")).Ok();
        (await RunAsync(administrator, "", "bench", "consume", "--records", "1000")).Ok();
        (await RunAsync(administrator, "open sesame\n", "users", "set", "shop")).Ok();
        Assert.Equal("shop", (await RunAsync(administrator, "", "users", "list", "--json")).Ok().Json[0].GetProperty("user").GetString());

        var shop = Write("shop", "open sesame", administrator);
        var wrong = Write("wrong", "open barley", administrator);
        Assert.Matches(
            "^error: authentication failed at .*wrong user or password", (await RunAsync(wrong, "", "topics", "list")).FailedWith(1).Error);
        await File.WriteAllTextAsync(_folder["doubtful"], "security.protocol=SSL\n");
        Assert.Contains(
            "ssl.ca.location", (await RunAsync(_folder["doubtful"], "", "topics", "list")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Empty((await RunAsync(shop, "", "topics", "list", "--json")).Ok().Json);
        Assert.Contains(
            "TOPIC_AUTHORIZATION_FAILED", (await RunAsync(shop, "1\n", "produce", "orders")).FailedWith(1).Error, StringComparison.Ordinal);

        (await RunAsync(administrator, "", "acls", "allow", "shop", "writer", "--topic", "ord*")).Ok();
        (await RunAsync(shop, "1\n", "produce", "orders")).Ok();
        (await RunAsync(administrator, "reader\n", "users", "set", "reader")).Ok();
        (await RunAsync(administrator, "", "acls", "allow", "reader", "reader", "--topic", "orders")).Ok();
        var reader = Write("reader", "reader", administrator, "reader");
        // A user who may not write fails at once, without retries.
        Assert.Contains(
            "IdempotentWrite", (await RunAsync(reader, "1\n", "produce", "orders")).FailedWith(1).Error, StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync(shop, "", "consume", "orders")).ExitCode);
        Assert.Contains("orders", (await RunAsync(reader, "", "top")).Ok().Output, StringComparison.Ordinal);
        Assert.Contains("online", (await RunAsync(reader, "", "cluster", "nodes")).Ok().Output, StringComparison.Ordinal);
        var connectors = (await RunAsync(reader, "", "connect", "status")).FailedWith(1);
        Assert.Contains("Alter on the cluster", connectors.Error, StringComparison.Ordinal);
        var doctor = await RunAsync(reader, "", "doctor");
        Assert.DoesNotContain("error: ", doctor.Error, StringComparison.Ordinal);
        Assert.Matches(@": 0 problems, .* not made$", doctor.Lines[^1]);
        Assert.Equal(1, doctor.ExitCode);
        (await RunAsync(administrator, "", "acls", "allow", "shop", "read", "--topic", "orders")).Ok();
        Assert.Equal("1", (await RunAsync(shop, "", "consume", "orders")).Ok().Output.Trim());
        Assert.Equal(2, (await RunAsync(administrator, "", "acls", "list", "--user", "shop", "--json")).Ok().Json.Count);

        (await RunAsync(administrator, "", "acls", "deny", "User:shop", "all", "--topic", "orders")).Ok();
        Assert.NotEqual(0, (await RunAsync(shop, "1\n", "produce", "orders")).ExitCode);
        (await RunAsync(administrator, "", "acls", "remove", "shop", "all", "--topic", "orders", "--denied")).Ok();
        (await RunAsync(shop, "1\n", "produce", "orders")).Ok();
        Assert.Empty((await RunAsync(administrator, "", "acls", "allow", "shop", "read", "--topic", "t")).Ok().Error);
        Assert.Matches(
            "no SCRAM user shpo", (await RunAsync(administrator, "", "acls", "deny", "shpo", "all", "--topic", "t")).Ok().Error);
        Assert.Matches("^error.*super-user", (await RunAsync(administrator, "", "acls", "deny", "admin", "all", "--topic", "t")).Error);
        (await RunAsync(administrator, "", "users", "remove", "User:shop")).Ok();
        Assert.Contains(
            "wrong user or password", (await RunAsync(shop, "", "topics", "list")).FailedWith(1).Error, StringComparison.Ordinal);

        AssertAuditedWithoutPasswords((await RunAsync(administrator, "", "consume", "__audit")).Ok().Output);

        Task<CliRun> RunAsync(string client, string input, params string[] args) =>
            CliRun.WithInputAsync(input, [.. args, "-b", node.Bootstrap, "-F", client]);
    }

    private void AssertAuditedWithoutPasswords(string entries)
    {
        Assert.Matches("\"user\":\"shop\",\"address\":\"127.0.0.1\",[^}]*Topic orders\",\"allowed\":false", entries);
        Assert.Contains(
            "\"action\":\"AlterUserScramCredentials\",\"what\":\"shop: a new password for Sha256\",\"allowed\":true", entries,
            StringComparison.Ordinal);
        Assert.Contains("wrong user or password", entries, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", entries, StringComparison.Ordinal);
        Assert.Empty(entries.Split('\n').Except(File.ReadAllText(Directory.EnumerateFiles(_folder["data/audit"]).Single()).Split('\n')));
    }

    [Fact]
    public async Task Nodes_on_this_machine_get_absolute_data_directories()
    {
        (await CliRun.OfAsync("security", "init", _folder["local"], "--node", "127.0.0.1", "--node", "127.0.0.1")).Ok();

        var settings = await File.ReadAllLinesAsync(Path.Combine(_folder["local"], "node-2", "node.hocon"));
        var quoted = settings.Single(line => line.Contains("data-dir", StringComparison.Ordinal)).Split('=', 2)[1];
        Assert.Equal(Path.GetFullPath("data/node-2"), JsonSerializer.Deserialize<string>(quoted));
    }

    [Fact]
    public async Task Invalid_input_is_rejected_and_no_file_is_overwritten()
    {
        (await CliRun.OfAsync("security", "init", _folder["closed"], "--node", "a.example.com", "--node", "b.example.com")).Ok();
        Assert.Contains(
            "is not empty", (await CliRun.OfAsync("security", "init", _folder["closed"])).FailedWith(1).Error, StringComparison.Ordinal);
        (await CliRun.OfAsync("security", "init", _folder["other"], "--node", "a.example.com:9092")).FailedWith(2);
        (await CliRun.OfAsync("acls", "allow", "shop", "writer")).FailedWith(2);
        (await CliRun.OfAsync("acls", "allow", "shop", "fly", "--topic", "t")).FailedWith(2);
        (await CliRun.OfAsync("acls", "allow", "shop", "writer", "--group", "g")).FailedWith(2);
        File.WriteAllText(_folder["bad"], "sasl.password secret\n");
        Assert.DoesNotContain(
            "secret", (await CliRun.OfAsync("topics", "list", "-F", _folder["bad"])).FailedWith(1).Error, StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(
                UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Path.Combine(_folder["closed"], "authority.key")));
        }
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Writes a copy of the administrator's client config with another user's credentials.</summary>
    private string Write(string name, string password, string administrator, string user = "shop")
    {
        var lines = File.ReadLines(administrator).Where(
            line => !line.StartsWith("sasl.username", StringComparison.Ordinal)
                && !line.StartsWith("sasl.password", StringComparison.Ordinal));
        File.WriteAllLines(_folder[name], [.. lines, $"sasl.username={user}", $"sasl.password={password}"]);
        return _folder[name];
    }
}
