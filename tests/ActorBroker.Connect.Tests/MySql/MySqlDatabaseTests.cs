using ActorBroker.Connect.MySql;

namespace ActorBroker.Connect.Tests.MySql;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(MySqlServers))]
public sealed class MySqlDatabaseTests(MySqlServers servers)
{
    [SkippableTheory]
    [MemberData(nameof(MySqlServers.Kinds), MemberType = typeof(MySqlServers))]
    public async Task The_connection_takes_its_password_and_certificate_from_the_secrets_folder(string kind)
    {
        await servers[kind].CreateAsync("CREATE USER secure@localhost IDENTIFIED BY 'a;b=''c' REQUIRE SSL");
        using var secrets = new TemporaryFolder();
        File.Copy(servers[kind].CertificateFile, $"{secrets.Path}/ca.pem");
        await File.WriteAllTextAsync($"{secrets.Path}/password", "a;b='c\n");
        var from = $"Host=127.0.0.1;Port={servers[kind].Port};Username=secure;Password={{file:password}};SSL Mode=VerifyFull";

        await using var database = new MySqlDatabase(AddressOf($"{from};SSL CA=ca.pem", secrets));
        await using var untrusting = new MySqlDatabase(AddressOf(from, secrets));

        Assert.StartsWith("TLS", (await database.QueryAsync("SHOW STATUS LIKE 'Ssl_version'", default))[0][1], StringComparison.Ordinal);
        await Assert.ThrowsAsync<MySqlConnector.MySqlException>(() => untrusting.OpenAsync(default));
        Assert.Contains("is outside", Assert.Throws<ConnectorException>(() => AddressOf($"{from};SslCa=../ca.pem", secrets)).Message);
    }

    [SkippableTheory]
    [InlineData("")]
    [InlineData(";SSL Mode=Required")]
    public async Task A_named_authority_is_checked(string mode)
    {
        using var secrets = new TemporaryFolder();
        foreach (var kind in (string[])[MySqlServers.MariaDb, MySqlServers.MySql])
        {
            await servers[kind].CreateAsync();
            File.Copy(servers[kind].CertificateFile, $"{secrets.Path}/{kind}.pem");
        }

        var from = $"Host=127.0.0.1;Port={servers[MySqlServers.MySql].Port};Username=root{mode}";
        await using var trusting = new MySqlDatabase(AddressOf($"{from};SSL CA=mysql.pem", secrets));
        await using var unrelated = new MySqlDatabase(AddressOf($"{from};SSL CA=mariadb.pem", secrets));

        await trusting.OpenAsync(default);
        await Assert.ThrowsAsync<MySqlConnector.MySqlException>(() => unrelated.OpenAsync(default));
    }

    private static string AddressOf(string text, TemporaryFolder secrets) => MySqlDatabase.AddressOf(
        new("cdc", "first", new(ConnectHarness.Settings($"from={text}"), new() { SecretsFolder = secrets.Path }), null!, null!), "from");
}
