using ActorBroker.Client.Connectors;
using ActorBroker.Clients.Acceptance.Programs;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.MongoDb;

/// <summary>Tests that need a server with other settings than the shared one.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class MongoServerTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private readonly ConnectHarness _harness = shared.Harness;

    [SkippableFact]
    public async Task A_lost_oplog_position_is_an_alarm_and_its_remedy_restores_the_topic()
    {
        await using var server = new MongoServer("--oplogSize=1", "--syncdelay=1");
        var database = await server.CreateAsync();
        await database.InsertAsync("t", "{ _id: 1 }", "{ _id: 2 }");
        var connector = await _harness.CreateAsync("lost", "mongodb", $"from={server.UrlOf("db1")}", "tables=t");
        await _harness.ReadAsync("lost.db1.t", 2);
        await _harness.PauseAsync(connector);
        await database.Of("t").DeleteOneAsync("{ _id: 1 }");

        await Eventually.TrueAsync(async () =>
        {
            await database.Of("noise").InsertOneAsync(new("text", new string('x', 400_000)));
            return (await _harness.Catalog.ReadStatusesAsync())["lost"]?.Lag?.Alarm?.Contains("oplog", StringComparison.Ordinal) == true;
        }, ConnectHarness.TimeLimit);

        var error = await _harness.ErrorAsync(await _harness.Catalog.PutAsync(connector));
        var remedy = error.Split('`')[1].Split(' ')[1..];
        (await Cli.Tests.Support.CliRun.OfAsync([.. remedy, "--bootstrap", _harness.Node.Bootstrap])).Ok();
        Assert.True(await _harness.VerifyAsync("lost", default) is [{ Equal: 1, Different: 0 }]);
        await _harness.PauseAsync((await _harness.Catalog.ListAsync())["lost"]);
    }

    [SkippableTheory]
    [InlineData("never", "lacks a change that was read")]
    [InlineData("resume", "lacks a change that was read")]
    [InlineData("creation", "may have been restored")]
    public async Task A_restore_before_the_first_change_is_reported_even_if_the_oplog_is_slow_to_search(string slowAt, string report)
    {
        await using var server = new MongoServer("--setParameter=enableTestCommands=1");
        var (database, name, backup) = (await server.CreateAsync(), $"restored-{slowAt}", $"{server.Folder}/backup");
        await database.InsertAsync("t", "{ _id: 1 }");
        await server.ShutDownAsync();
        await ChildProcess.RunAsync("cp", ["-a", server.DataFolder, backup], ConnectHarness.TimeLimit);
        await server.StartAsync();
        await database.InsertAsync("t", "{ _id: 2 }");
        await database.InsertAsync("other", "{ _id: 1 }");
        await TimeOutSearchesAsync(slowAt == "creation");
        await _harness.CreateAsync(name, "mongodb", $"from={server.UrlOf("db1")}", "tables=t");
        await using var user = new RemedyDriver(_harness, name);
        await _harness.ReadAsync($"{name}.db1.t", 2);
        await TimeOutSearchesAsync(false);
        await user.RunAsync("restart");
        await user.ExpectEqualAsync(2);
        await user.RunAsync("pause");

        await server.KillAsync();
        Directory.Delete(server.DataFolder, recursive: true);
        Directory.Move(backup, server.DataFolder);
        await server.LaunchAsync($"--setParameter=failpoint.maxTimeAlwaysTimeOut={{ {ModeOf(slowAt == "resume")} }}");
        await Eventually.TrueAsync(server.IsPrimaryAsync, ConnectHarness.TimeLimit);
        await user.TryAsync("resume");

        await user.ExpectAsync(report);
        await TimeOutSearchesAsync(false);
        await user.FollowAsync(report);
        await user.ExpectEqualAsync(1);

        Task TimeOutSearchesAsync(bool isOn) => server.AdminAsync($"{{ configureFailPoint: 'maxTimeAlwaysTimeOut', {ModeOf(isOn)} }}");

        static string ModeOf(bool isOn) => isOn ? "mode: 'alwaysOn'" : "mode: 'off'";
    }

    [SkippableFact]
    public async Task Tls_and_a_secret_work_and_a_missing_role_is_named_with_its_grant()
    {
        const string Password = "p@ss/w:rd%";
        var folder = _harness.Folder;
        StoreServers.WriteCertificate(folder);
        await File.WriteAllTextAsync($"{folder}/password", Password);
        await File.WriteAllTextAsync($"{folder}/members", "sharedbythemembers");
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode($"{folder}/members", UnixFileMode.UserRead);
        await using var server = new MongoServer(
            $"--keyFile={folder}/members", "--tlsMode=allowTLS", $"--tlsCertificateKeyFile={folder}/both.pem",
                $"--tlsCAFile={folder}/certificate.pem");
        await server.StartAsync();
        await server.AdminAsync("""{ createUser: "root", pwd: "root", roles: ["root"] }""");
        using var root = new MongoClient($"mongodb://root:root@127.0.0.1:{server.Port}/?directConnection=true");
        await root.GetDatabase("admin").RunAsync($$"""{ createUser: "me", pwd: "{{Password}}", roles: [] }""");
        await root.GetDatabase("shop").InsertAsync("t", "{ _id: 1 }");
        var from = $"from=mongodb://me:{{file:password}}@127.0.0.1:{server.Port}/shop?authSource=admin&tls=true";
        string[] settings = ["tables=t", "authorities=certificate.pem", "certificate=both.pem"];

        var connector = await _harness.CreateAsync("secure", "mongodb", [from, .. settings]);

        Assert.EndsWith(
            """db.getSiblingDB("admin").grantRolesToUser("me", [{ role: "read", db: "shop" }])""", await _harness.ErrorAsync(connector),
            StringComparison.Ordinal);
        await root.GetDatabase("admin").RunAsync("""{ grantRolesToUser: "me", roles: [{ role: "read", db: "shop" }] }""");
        await _harness.ReadAsync("secure.shop.t", 1);
        await _harness.StatusAsync(connector, status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null } });
        await _harness.PauseAsync(connector);
        Assert.Contains("check the password",
            await ErrorAsync([from.Replace("{file:password}", "no", StringComparison.Ordinal), .. settings]), StringComparison.Ordinal);
        Assert.Contains("certificate", await ErrorAsync($"{from}&serverSelectionTimeoutMS=3000", "tables=t"), StringComparison.Ordinal);
        Assert.Contains("authMechanism", await ErrorAsync($"{from}&authMechanism=GSSAPI", "tables=t"), StringComparison.Ordinal);

        Task<string> ErrorAsync(params string[] all) => new SourceDriver("mongodb", _harness.Options, all).ErrorAsync();
    }
}
